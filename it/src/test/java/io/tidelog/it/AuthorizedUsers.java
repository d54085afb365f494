package io.tidelog.it;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.security.authorizer.AclEntry;

/** Users with no, some and all rights. The resources that they share start with "app-". */
final class AuthorizedUsers {
  static final String SUPER_USER = "admin";

  private static final List<ResourceType> NAMED =
      List.of(ResourceType.TOPIC, ResourceType.GROUP, ResourceType.TRANSACTIONAL_ID);
  private static final List<AclOperation> OPERATIONS =
      List.of(
          AclOperation.READ,
          AclOperation.WRITE,
          AclOperation.CREATE,
          AclOperation.DELETE,
          AclOperation.ALTER,
          AclOperation.DESCRIBE,
          AclOperation.DESCRIBE_CONFIGS,
          AclOperation.ALTER_CONFIGS);

  private final Map<String, List<AclBinding>> acls = new LinkedHashMap<>();

  AuthorizedUsers() {
    acls.put("nobody", List.of());
    for (ResourceType type : NAMED) {
      add(
          "prefixed",
          type,
          "app-",
          PatternType.PREFIXED,
          "*",
          AclOperation.ALL,
          AclPermissionType.ALLOW);
    }
    allow("literal", ResourceType.TOPIC, "app-a", AclOperation.ALL);
    allow("literal", ResourceType.GROUP, "app-group", AclOperation.ALL);
    allow("literal", ResourceType.TRANSACTIONAL_ID, "app-txn", AclOperation.ALL);
    allowEverything("denied", "*");
    for (ResourceType type : NAMED) {
      add(
          "denied",
          type,
          "secret-",
          PatternType.PREFIXED,
          "*",
          AclOperation.ALL,
          AclPermissionType.DENY);
    }
    // A denial of DESCRIBE leaves the other operations, which the APIs treat in different ways.
    add(
        "denied",
        ResourceType.TOPIC,
        "app-",
        PatternType.PREFIXED,
        "*",
        AclOperation.DESCRIBE,
        AclPermissionType.DENY);
    add(
        "denied",
        ResourceType.CLUSTER,
        "*",
        PatternType.LITERAL,
        "*",
        AclOperation.DELETE,
        AclPermissionType.DENY);
    allowEverything("other-host", "192.0.2.1");
    allowEverything("other-subnet", "192.0.2.0/24");
    oneOperationEach();
    allow("token-creator", ResourceType.USER, "User:other", AclOperation.CREATE_TOKENS);
    allow("token-viewer", ResourceType.USER, "User:prefixed", AclOperation.DESCRIBE_TOKENS);
    allow("token-auditor", ResourceType.DELEGATION_TOKEN, "*", AclOperation.DESCRIBE);
    allowEverything("this-host", "127.0.0.1");
    allowEverything("this-subnet", "127.0.0.0/8");
    allowEverything("wildcard", "*");
    acls.put(SUPER_USER, List.of());
  }

  /** These users tell apart the operations that an API could check. */
  private void oneOperationEach() {
    for (ResourceType limited : NAMED) {
      for (AclOperation operation : OPERATIONS) {
        if (AclEntry.supportedOperations(limited).contains(operation)) {
          for (ResourceType type : NAMED) {
            allow(
                limited + "-" + operation,
                type,
                "*",
                type == limited ? operation : AclOperation.ALL);
          }
        }
      }
    }
    for (AclOperation operation :
        List.of(
            AclOperation.CREATE,
            AclOperation.DELETE,
            AclOperation.ALTER,
            AclOperation.DESCRIBE,
            AclOperation.DESCRIBE_CONFIGS,
            AclOperation.ALTER_CONFIGS,
            AclOperation.CLUSTER_ACTION,
            AclOperation.IDEMPOTENT_WRITE)) {
      allow("CLUSTER-" + operation, ResourceType.CLUSTER, Resource.CLUSTER_NAME, operation);
    }
    allow("cluster-creator", ResourceType.CLUSTER, Resource.CLUSTER_NAME, AclOperation.CREATE);
    allow("cluster-creator", ResourceType.TOPIC, "*", AclOperation.DESCRIBE);
  }

  private void allowEverything(String user, String host) {
    for (ResourceType type :
        List.of(
            ResourceType.TOPIC,
            ResourceType.GROUP,
            ResourceType.TRANSACTIONAL_ID,
            ResourceType.CLUSTER,
            ResourceType.USER,
            ResourceType.DELEGATION_TOKEN)) {
      add(user, type, "*", PatternType.LITERAL, host, AclOperation.ALL, AclPermissionType.ALLOW);
    }
  }

  private void allow(String user, ResourceType type, String name, AclOperation operation) {
    add(user, type, name, PatternType.LITERAL, "*", operation, AclPermissionType.ALLOW);
  }

  private void add(
      String user,
      ResourceType type,
      String name,
      PatternType pattern,
      String host,
      AclOperation operation,
      AclPermissionType permission) {
    boolean isCluster = type == ResourceType.CLUSTER;
    acls.computeIfAbsent(user, key -> new ArrayList<>())
        .add(
            new AclBinding(
                new ResourcePattern(type, isCluster ? Resource.CLUSTER_NAME : name, pattern),
                new AccessControlEntry("User:" + user, host, operation, permission)));
  }

  /** Those with few rights come first. */
  List<String> names() {
    return List.copyOf(acls.keySet());
  }

  List<AclBinding> acls() {
    return acls.values().stream().flatMap(List::stream).toList();
  }
}
