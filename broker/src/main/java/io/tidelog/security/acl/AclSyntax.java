package io.tidelog.security.acl;

import static org.apache.kafka.common.acl.AclOperation.ALL;
import static org.apache.kafka.common.acl.AclOperation.CREATE;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE;
import static org.apache.kafka.common.acl.AclOperation.READ;
import static org.apache.kafka.common.acl.AclOperation.WRITE;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.security.authorizer.AclEntry;

/**
 * What the command line and the console accept in a new ACL. Like Kafka, the broker also stores an
 * ACL that can never match, such as Write on a group.
 */
public final class AclSyntax {
  public static final String ANY = "*";
  private static final String OCTET = "(25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])";

  private AclSyntax() {}

  /** Whether it has the form TYPE:NAME. The type of users is case-sensitive. */
  public static boolean isPrincipal(String text) {
    return text.matches("[^:]+:.+") && !text.startsWith("user:");
  }

  /** The operations that apply to this type of resource. */
  public static Set<AclOperation> operationsOn(ResourceType type) {
    Set<AclOperation> valid = EnumSet.of(ALL);
    valid.addAll(AclEntry.supportedOperations(type));
    return valid;
  }

  /** What a producer needs on this type of resource. */
  public static List<AclOperation> ofProducer(ResourceType type) {
    return switch (type) {
      case TOPIC -> List.of(WRITE, DESCRIBE, CREATE);
      case TRANSACTIONAL_ID -> List.of(WRITE, DESCRIBE);
      default -> List.of();
    };
  }

  /** What a consumer needs on this type of resource. */
  public static List<AclOperation> ofConsumer(ResourceType type) {
    return switch (type) {
      case TOPIC -> List.of(READ, DESCRIBE);
      case GROUP -> List.of(READ);
      default -> List.of();
    };
  }

  /**
   * The host of an ACL; empty unless the text is an IP address, a subnet, * or null. The broker
   * compares addresses as text, so a host name or a short IPv6 form would never match.
   */
  public static Optional<String> host(String text) {
    if (text == null || text.equals(ANY)) {
      return Optional.of(ANY);
    }
    if (text.matches("(" + OCTET + "\\.){3}" + OCTET) || text.matches("[0-9A-Fa-f:.]+/[0-9]+")) {
      return Optional.of(text);
    }
    if (!text.matches("[0-9A-Fa-f]*:[0-9A-Fa-f:.]+")) {
      return Optional.empty();
    }
    try {
      return Optional.of(InetAddress.getByName("[" + text + "]").getHostAddress());
    } catch (UnknownHostException invalid) {
      return Optional.empty();
    }
  }
}
