package io.tidelog.protocol;

import org.apache.kafka.common.protocol.ApiKeys;

/**
 * The highest API versions and feature levels that Tidelog implements. Newer jars of Kafka raise
 * none of them: a handler would ignore the new fields, and earlier releases could not open a new
 * directory.
 */
public final class PinnedVersions {
  private PinnedVersions() {}

  /** Kafka's features. A new directory has the highest level of each feature that it enables. */
  public enum Feature {
    METADATA("metadata.version", 33),
    GROUP("group.version", 1),
    SHARE("share.version", 2),
    STREAMS("streams.version", 1),
    TRANSACTION("transaction.version", 2),
    ELIGIBLE_LEADER_REPLICAS("eligible.leader.replicas.version", 1),
    KRAFT("kraft.version", 1);

    public final String featureName;
    public final short highest;

    Feature(String featureName, int highest) {
      this.featureName = featureName;
      this.highest = (short) highest;
    }

    /** Whether a single node neither enables nor advertises this feature. */
    public boolean needsCluster() {
      return this == ELIGIBLE_LEADER_REPLICAS || this == KRAFT;
    }
  }

  /** The highest version of an API that a node accepts and advertises. */
  public static int highest(ApiKeys api) {
    return switch (api) {
      case PRODUCE -> 13;
      case FETCH -> 18;
      case LIST_OFFSETS -> 11;
      case METADATA -> 13;
      case OFFSET_COMMIT -> 10;
      case OFFSET_FETCH -> 10;
      case FIND_COORDINATOR -> 6;
      case JOIN_GROUP -> 9;
      case HEARTBEAT -> 4;
      case LEAVE_GROUP -> 5;
      case SYNC_GROUP -> 5;
      case DESCRIBE_GROUPS -> 6;
      case LIST_GROUPS -> 5;
      case SASL_HANDSHAKE -> 1;
      case API_VERSIONS -> 5;
      case CREATE_TOPICS -> 7;
      case DELETE_TOPICS -> 6;
      case DELETE_RECORDS -> 2;
      case INIT_PRODUCER_ID -> 5;
      case OFFSET_FOR_LEADER_EPOCH -> 4;
      case ADD_PARTITIONS_TO_TXN -> 5;
      case ADD_OFFSETS_TO_TXN -> 4;
      case END_TXN -> 5;
      case WRITE_TXN_MARKERS -> 2;
      case TXN_OFFSET_COMMIT -> 6;
      case DESCRIBE_ACLS -> 3;
      case CREATE_ACLS -> 3;
      case DELETE_ACLS -> 3;
      case DESCRIBE_CONFIGS -> 4;
      case ALTER_CONFIGS -> 2;
      case ALTER_REPLICA_LOG_DIRS -> 2;
      case DESCRIBE_LOG_DIRS -> 5;
      case SASL_AUTHENTICATE -> 2;
      case CREATE_PARTITIONS -> 3;
      case CREATE_DELEGATION_TOKEN -> 3;
      case RENEW_DELEGATION_TOKEN -> 2;
      case EXPIRE_DELEGATION_TOKEN -> 2;
      case DESCRIBE_DELEGATION_TOKEN -> 3;
      case DELETE_GROUPS -> 3;
      case ELECT_LEADERS -> 2;
      case INCREMENTAL_ALTER_CONFIGS -> 1;
      case ALTER_PARTITION_REASSIGNMENTS -> 1;
      case LIST_PARTITION_REASSIGNMENTS -> 0;
      case OFFSET_DELETE -> 0;
      case DESCRIBE_CLIENT_QUOTAS -> 1;
      case ALTER_CLIENT_QUOTAS -> 1;
      case DESCRIBE_USER_SCRAM_CREDENTIALS -> 0;
      case ALTER_USER_SCRAM_CREDENTIALS -> 0;
      case VOTE -> 2;
      case BEGIN_QUORUM_EPOCH -> 1;
      case END_QUORUM_EPOCH -> 1;
      case DESCRIBE_QUORUM -> 2;
      case ALTER_PARTITION -> 3;
      case UPDATE_FEATURES -> 2;
      case ENVELOPE -> 0;
      case FETCH_SNAPSHOT -> 1;
      case DESCRIBE_CLUSTER -> 2;
      case DESCRIBE_PRODUCERS -> 0;
      case BROKER_REGISTRATION -> 4;
      case BROKER_HEARTBEAT -> 2;
      case UNREGISTER_BROKER -> 0;
      case DESCRIBE_TRANSACTIONS -> 0;
      case LIST_TRANSACTIONS -> 2;
      case ALLOCATE_PRODUCER_IDS -> 0;
      case CONSUMER_GROUP_HEARTBEAT -> 1;
      case CONSUMER_GROUP_DESCRIBE -> 1;
      case CONTROLLER_REGISTRATION -> 0;
      case GET_TELEMETRY_SUBSCRIPTIONS -> 0;
      case PUSH_TELEMETRY -> 0;
      case ASSIGN_REPLICAS_TO_DIRS -> 0;
      case LIST_CONFIG_RESOURCES -> 1;
      case DESCRIBE_TOPIC_PARTITIONS -> 0;
      case SHARE_GROUP_HEARTBEAT -> 1;
      case SHARE_GROUP_DESCRIBE -> 1;
      case SHARE_FETCH -> 2;
      case SHARE_ACKNOWLEDGE -> 2;
      case ADD_RAFT_VOTER -> 1;
      case REMOVE_RAFT_VOTER -> 0;
      case UPDATE_RAFT_VOTER -> 0;
      case INITIALIZE_SHARE_GROUP_STATE -> 0;
      case READ_SHARE_GROUP_STATE -> 0;
      case WRITE_SHARE_GROUP_STATE -> 1;
      case DELETE_SHARE_GROUP_STATE -> 0;
      case READ_SHARE_GROUP_STATE_SUMMARY -> 1;
      case STREAMS_GROUP_HEARTBEAT -> 1;
      case STREAMS_GROUP_DESCRIBE -> 1;
      case DESCRIBE_SHARE_GROUP_OFFSETS -> 1;
      case ALTER_SHARE_GROUP_OFFSETS -> 0;
      case DELETE_SHARE_GROUP_OFFSETS -> 0;
      case STREAMS_GROUP_TOPOLOGY_DESCRIPTION_UPDATE -> 0;
      case UNREGISTER_CONTROLLER -> 0;
      default -> throw new IllegalArgumentException(api.name + " has no pinned version");
    };
  }
}
