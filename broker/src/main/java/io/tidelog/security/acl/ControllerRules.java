package io.tidelog.security.acl;

import static io.tidelog.security.acl.AccessRule.requires;
import static io.tidelog.security.acl.Permission.ALTER_CLUSTER;
import static io.tidelog.security.acl.Permission.CLUSTER_ACTION;

import org.apache.kafka.common.message.ApiMessageType.ListenerType;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * The permissions of every API on a controller listener, as Kafka checks them. An API without a
 * rule cannot be served.
 */
public final class ControllerRules {
  private ControllerRules() {}

  /**
   * The rule of an API. Most admin APIs have the same as on a broker.
   *
   * @throws IllegalArgumentException if it has none
   */
  public static AccessRule of(ApiKeys api) {
    if (!api.inScope(ListenerType.CONTROLLER)) {
      throw new IllegalArgumentException(api.name + " is not an API of controllers");
    }
    return switch (api) {
      case FETCH,
          FETCH_SNAPSHOT,
          VOTE,
          BEGIN_QUORUM_EPOCH,
          END_QUORUM_EPOCH,
          UPDATE_RAFT_VOTER,
          BROKER_REGISTRATION,
          BROKER_HEARTBEAT,
          CONTROLLER_REGISTRATION,
          ALTER_PARTITION,
          ALLOCATE_PRODUCER_IDS,
          ASSIGN_REPLICAS_TO_DIRS,
          ENVELOPE ->
          requires(CLUSTER_ACTION);
      case DESCRIBE_CLUSTER ->
          requires(ALTER_CLUSTER).andHandlerChecks(Permission.DESCRIBE_CLUSTER);
      case INCREMENTAL_ALTER_CONFIGS -> ApiRules.of(api).andHandlerChecks(CLUSTER_ACTION);
      default -> ApiRules.of(api);
    };
  }

  /** Whether the API depends on the permission, on a controller or on a broker. */
  static boolean declaresAnywhere(ApiKeys api, Permission permission) {
    return (api.inScope(ListenerType.CONTROLLER) && of(api).declares(permission))
        || ApiRules.of(api).declares(permission);
  }
}
