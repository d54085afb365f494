package io.tidelog.security.acl;

import io.tidelog.protocol.Request;
import io.tidelog.text.Escape;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.server.authorizer.AuthorizableRequestContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes decisions to Kafka's audit logger, in the format of Kafka's lines: denials at INFO and
 * grants at DEBUG. Unlike Kafka, it escapes the names that clients choose.
 */
final class AuditLog {
  private static final Logger LOG = LoggerFactory.getLogger("kafka.authorizer.logger");
  private static final int MAX_NAME_CHARS = 500;

  private AuditLog() {}

  static void denied(AuthorizableRequestContext request, Permission permission, String resource) {
    if (LOG.isInfoEnabled()) {
      LOG.info(line(request, "Denied", permission, resource));
    }
  }

  static void allowed(AuthorizableRequestContext request, Permission permission, String resource) {
    if (LOG.isDebugEnabled()) {
      LOG.debug(line(request, "Allowed", permission, resource));
    }
  }

  private static String line(
      AuthorizableRequestContext request, String result, Permission permission, String resource) {
    KafkaPrincipal principal = request.principal();
    return "Principal = %s is %s operation = %s from host = %s on resource = %s:LITERAL:%s for request = %s"
        .formatted(
            escape(principal.getPrincipalType() + ":" + principal.getName()),
            result,
            permission.operation(),
            request.clientAddress().getHostAddress(),
            typeName(permission.resourceType()),
            escape(resource),
            request instanceof Request kafka ? kafka.apiKey().name : "Console");
  }

  private static String typeName(ResourceType type) {
    return switch (type) {
      case TOPIC -> "Topic";
      case GROUP -> "Group";
      case CLUSTER -> "Cluster";
      case TRANSACTIONAL_ID -> "TransactionalId";
      case DELEGATION_TOKEN -> "DelegationToken";
      case USER -> "User";
      default -> type.name();
    };
  }

  /** Escapes what could end the line, control a terminal, or pass for another field of the line. */
  static String escape(String name) {
    return Escape.of(name, MAX_NAME_CHARS, at -> name.charAt(at) == '\\' || startsField(name, at));
  }

  private static boolean startsField(String name, int at) {
    return name.charAt(at) == '=' && (at == 0 || name.charAt(at - 1) == ' ');
  }
}
