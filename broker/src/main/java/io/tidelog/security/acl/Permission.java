package io.tidelog.security.acl;

import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;

/** An operation on a type of resource, as some API requires it. */
public enum Permission {
  READ_TOPIC(AclOperation.READ, ResourceType.TOPIC),
  WRITE_TOPIC(AclOperation.WRITE, ResourceType.TOPIC),
  CREATE_TOPIC(AclOperation.CREATE, ResourceType.TOPIC),
  DELETE_TOPIC(AclOperation.DELETE, ResourceType.TOPIC),
  ALTER_TOPIC(AclOperation.ALTER, ResourceType.TOPIC),
  DESCRIBE_TOPIC(AclOperation.DESCRIBE, ResourceType.TOPIC),
  DESCRIBE_TOPIC_CONFIGS(AclOperation.DESCRIBE_CONFIGS, ResourceType.TOPIC),
  ALTER_TOPIC_CONFIGS(AclOperation.ALTER_CONFIGS, ResourceType.TOPIC),

  READ_GROUP(AclOperation.READ, ResourceType.GROUP),
  DELETE_GROUP(AclOperation.DELETE, ResourceType.GROUP),
  DESCRIBE_GROUP(AclOperation.DESCRIBE, ResourceType.GROUP),
  DESCRIBE_GROUP_CONFIGS(AclOperation.DESCRIBE_CONFIGS, ResourceType.GROUP),
  ALTER_GROUP_CONFIGS(AclOperation.ALTER_CONFIGS, ResourceType.GROUP),

  WRITE_TRANSACTIONAL_ID(AclOperation.WRITE, ResourceType.TRANSACTIONAL_ID),
  DESCRIBE_TRANSACTIONAL_ID(AclOperation.DESCRIBE, ResourceType.TRANSACTIONAL_ID),
  TWO_PHASE_COMMIT(AclOperation.TWO_PHASE_COMMIT, ResourceType.TRANSACTIONAL_ID),

  CREATE_IN_CLUSTER(AclOperation.CREATE, ResourceType.CLUSTER),
  DELETE_IN_CLUSTER(AclOperation.DELETE, ResourceType.CLUSTER),
  ALTER_CLUSTER(AclOperation.ALTER, ResourceType.CLUSTER),
  DESCRIBE_CLUSTER(AclOperation.DESCRIBE, ResourceType.CLUSTER),
  CLUSTER_ACTION(AclOperation.CLUSTER_ACTION, ResourceType.CLUSTER),
  DESCRIBE_CLUSTER_CONFIGS(AclOperation.DESCRIBE_CONFIGS, ResourceType.CLUSTER),
  ALTER_CLUSTER_CONFIGS(AclOperation.ALTER_CONFIGS, ResourceType.CLUSTER),
  IDEMPOTENT_WRITE(AclOperation.IDEMPOTENT_WRITE, ResourceType.CLUSTER),

  /** The resource's name is the token id. */
  DESCRIBE_TOKEN(AclOperation.DESCRIBE, ResourceType.DELEGATION_TOKEN),
  /** The resource's name is the owner's principal, such as {@code User:alice}. */
  CREATE_USER_TOKENS(AclOperation.CREATE_TOKENS, ResourceType.USER),
  /** The resource's name is the owner's principal. */
  DESCRIBE_USER_TOKENS(AclOperation.DESCRIBE_TOKENS, ResourceType.USER);

  private final AclOperation operation;
  private final ResourceType resourceType;

  Permission(AclOperation operation, ResourceType resourceType) {
    this.operation = operation;
    this.resourceType = resourceType;
  }

  public AclOperation operation() {
    return operation;
  }

  public ResourceType resourceType() {
    return resourceType;
  }

  /** The error that most APIs return to a client without this permission. */
  public Errors error() {
    return switch (resourceType) {
      case TOPIC -> Errors.TOPIC_AUTHORIZATION_FAILED;
      case GROUP -> Errors.GROUP_AUTHORIZATION_FAILED;
      case TRANSACTIONAL_ID -> Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
      case DELEGATION_TOKEN, USER -> Errors.DELEGATION_TOKEN_AUTHORIZATION_FAILED;
      default -> Errors.CLUSTER_AUTHORIZATION_FAILED;
    };
  }
}
