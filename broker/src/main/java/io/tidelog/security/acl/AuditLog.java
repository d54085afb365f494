package io.tidelog.security.acl;

import io.tidelog.protocol.ClientName;
import io.tidelog.protocol.EventLoop;
import io.tidelog.protocol.PeerFaults;
import io.tidelog.protocol.Request;
import io.tidelog.storage.text.Escape;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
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
  /** For each principal in ten seconds. One request can be denied thousands of names. */
  static final int MAX_DENIALS = 100;

  private static final Logger LOG = LoggerFactory.getLogger("kafka.authorizer.logger");
  private static final int MAX_NAME_CHARS = 500;

  private final PeerFaults denials = new PeerFaults(LOG::info, System::nanoTime, MAX_DENIALS);

  /** A node that is denied repeats its request many times a second. */
  private final PeerFaults ofNodes = new PeerFaults(LOG::info, System::nanoTime);

  private final AtomicBoolean isCountDue = new AtomicBoolean();

  void denied(AuthorizableRequestContext request, Permission permission, String resource) {
    if (!LOG.isInfoEnabled()) {
      return;
    }
    long suppressed =
        permission == Permission.CLUSTER_ACTION
            ? ofNodes.admit(ClientName.of(request), "ClusterAction denials")
            : denials.admit(ClientName.of(request), "denials");
    if (suppressed >= 0) {
      LOG.info(line(request, "Denied", permission, resource) + PeerFaults.suffix(suppressed));
    } else if (request instanceof Request kafka && isCountDue.compareAndSet(false, true)) {
      logSuppressedLater(kafka.loop());
    }
  }

  private void logSuppressedLater(EventLoop loop) {
    try {
      loop.execute(() -> loop.schedule(this::logSuppressed, PeerFaults.INTERVAL_MS));
    } catch (RejectedExecutionException loopEnded) {
      isCountDue.set(false);
    }
  }

  /** Logs how many denials of each principal were left out since its last line. */
  void logSuppressed() {
    isCountDue.set(false);
    denials.logSuppressed();
    ofNodes.logSuppressed();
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
