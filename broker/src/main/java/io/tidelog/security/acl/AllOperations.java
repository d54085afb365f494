package io.tidelog.security.acl;

import java.util.List;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.ResourceType;

/** The authorized operations without an authorizer: all of them, as the protocol's bit sets. */
public final class AllOperations {

  public static final int ON_TOPIC =
      bits(
          List.of(
              AclOperation.READ,
              AclOperation.WRITE,
              AclOperation.CREATE,
              AclOperation.DELETE,
              AclOperation.ALTER,
              AclOperation.DESCRIBE,
              AclOperation.DESCRIBE_CONFIGS,
              AclOperation.ALTER_CONFIGS));

  public static final int ON_CLUSTER =
      bits(
          List.of(
              AclOperation.CREATE,
              AclOperation.ALTER,
              AclOperation.DESCRIBE,
              AclOperation.CLUSTER_ACTION,
              AclOperation.DESCRIBE_CONFIGS,
              AclOperation.ALTER_CONFIGS,
              AclOperation.IDEMPOTENT_WRITE));

  public static final int ON_GROUP =
      bits(
          List.of(
              AclOperation.READ,
              AclOperation.DELETE,
              AclOperation.DESCRIBE,
              AclOperation.DESCRIBE_CONFIGS,
              AclOperation.ALTER_CONFIGS));

  private AllOperations() {}

  static int on(ResourceType type) {
    return switch (type) {
      case TOPIC -> ON_TOPIC;
      case GROUP -> ON_GROUP;
      case CLUSTER -> ON_CLUSTER;
      default -> throw new IllegalArgumentException("No response lists operations on " + type);
    };
  }

  private static int bits(List<AclOperation> operations) {
    return operations.stream().mapToInt(operation -> 1 << operation.code()).sum();
  }
}
