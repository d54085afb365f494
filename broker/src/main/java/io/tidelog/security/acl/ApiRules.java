package io.tidelog.security.acl;

import static io.tidelog.security.acl.AccessRule.handlerChecks;
import static io.tidelog.security.acl.AccessRule.requires;
import static io.tidelog.security.acl.Permission.ALTER_CLUSTER;
import static io.tidelog.security.acl.Permission.ALTER_CLUSTER_CONFIGS;
import static io.tidelog.security.acl.Permission.ALTER_GROUP_CONFIGS;
import static io.tidelog.security.acl.Permission.ALTER_TOPIC;
import static io.tidelog.security.acl.Permission.ALTER_TOPIC_CONFIGS;
import static io.tidelog.security.acl.Permission.CLUSTER_ACTION;
import static io.tidelog.security.acl.Permission.CREATE_IN_CLUSTER;
import static io.tidelog.security.acl.Permission.CREATE_TOPIC;
import static io.tidelog.security.acl.Permission.CREATE_USER_TOKENS;
import static io.tidelog.security.acl.Permission.DELETE_GROUP;
import static io.tidelog.security.acl.Permission.DELETE_IN_CLUSTER;
import static io.tidelog.security.acl.Permission.DELETE_TOPIC;
import static io.tidelog.security.acl.Permission.DESCRIBE_CLUSTER;
import static io.tidelog.security.acl.Permission.DESCRIBE_CLUSTER_CONFIGS;
import static io.tidelog.security.acl.Permission.DESCRIBE_GROUP;
import static io.tidelog.security.acl.Permission.DESCRIBE_GROUP_CONFIGS;
import static io.tidelog.security.acl.Permission.DESCRIBE_TOKEN;
import static io.tidelog.security.acl.Permission.DESCRIBE_TOPIC;
import static io.tidelog.security.acl.Permission.DESCRIBE_TOPIC_CONFIGS;
import static io.tidelog.security.acl.Permission.DESCRIBE_TRANSACTIONAL_ID;
import static io.tidelog.security.acl.Permission.DESCRIBE_USER_TOKENS;
import static io.tidelog.security.acl.Permission.IDEMPOTENT_WRITE;
import static io.tidelog.security.acl.Permission.READ_GROUP;
import static io.tidelog.security.acl.Permission.READ_TOPIC;
import static io.tidelog.security.acl.Permission.TWO_PHASE_COMMIT;
import static io.tidelog.security.acl.Permission.WRITE_TOPIC;
import static io.tidelog.security.acl.Permission.WRITE_TRANSACTIONAL_ID;

import org.apache.kafka.common.protocol.ApiKeys;

/**
 * The permissions of every API, as Kafka checks them. An API without a rule here cannot be served.
 * {@code docs/reference/permissions.md} has the same table.
 */
public final class ApiRules {
  private ApiRules() {}

  /**
   * The rule of an API.
   *
   * @throws IllegalArgumentException if it has none
   */
  public static AccessRule of(ApiKeys api) {
    return switch (api) {
      case API_VERSIONS, SASL_HANDSHAKE, SASL_AUTHENTICATE -> requires();

      case PRODUCE -> handlerChecks(WRITE_TOPIC, WRITE_TRANSACTIONAL_ID);
      case FETCH -> handlerChecks(READ_TOPIC, CLUSTER_ACTION);
      case LIST_OFFSETS, DESCRIBE_TOPIC_PARTITIONS -> handlerChecks(DESCRIBE_TOPIC);
      case OFFSET_FOR_LEADER_EPOCH -> handlerChecks(DESCRIBE_TOPIC, CLUSTER_ACTION);
      case METADATA ->
          handlerChecks(DESCRIBE_TOPIC, CREATE_TOPIC, CREATE_IN_CLUSTER, DESCRIBE_CLUSTER);
      case CREATE_TOPICS -> handlerChecks(CREATE_TOPIC, CREATE_IN_CLUSTER, DESCRIBE_TOPIC_CONFIGS);
      case DELETE_TOPICS -> handlerChecks(DELETE_TOPIC, DESCRIBE_TOPIC, DELETE_IN_CLUSTER);
      case CREATE_PARTITIONS -> handlerChecks(ALTER_TOPIC);
      case DELETE_RECORDS -> handlerChecks(DELETE_TOPIC);

      case FIND_COORDINATOR ->
          handlerChecks(DESCRIBE_GROUP, DESCRIBE_TRANSACTIONAL_ID, CLUSTER_ACTION);
      case JOIN_GROUP,
          SYNC_GROUP,
          HEARTBEAT,
          LEAVE_GROUP,
          STREAMS_GROUP_TOPOLOGY_DESCRIPTION_UPDATE ->
          requires(READ_GROUP);
      case CONSUMER_GROUP_HEARTBEAT, SHARE_GROUP_HEARTBEAT ->
          requires(READ_GROUP).andHandlerChecks(DESCRIBE_TOPIC);
      case STREAMS_GROUP_HEARTBEAT ->
          requires(READ_GROUP).andHandlerChecks(DESCRIBE_TOPIC, CREATE_TOPIC, CREATE_IN_CLUSTER);
      case OFFSET_COMMIT, ALTER_SHARE_GROUP_OFFSETS ->
          requires(READ_GROUP).andHandlerChecks(READ_TOPIC);
      case OFFSET_DELETE, DELETE_SHARE_GROUP_OFFSETS ->
          requires(DELETE_GROUP).andHandlerChecks(READ_TOPIC);
      case OFFSET_FETCH,
          CONSUMER_GROUP_DESCRIBE,
          STREAMS_GROUP_DESCRIBE,
          SHARE_GROUP_DESCRIBE,
          DESCRIBE_SHARE_GROUP_OFFSETS ->
          handlerChecks(DESCRIBE_GROUP, DESCRIBE_TOPIC);
      case DESCRIBE_GROUPS -> handlerChecks(DESCRIBE_GROUP);
      case LIST_GROUPS -> handlerChecks(DESCRIBE_GROUP, DESCRIBE_CLUSTER);
      case DELETE_GROUPS -> handlerChecks(DELETE_GROUP);
      case SHARE_FETCH, SHARE_ACKNOWLEDGE -> handlerChecks(READ_GROUP, READ_TOPIC);
      case INITIALIZE_SHARE_GROUP_STATE,
          READ_SHARE_GROUP_STATE,
          WRITE_SHARE_GROUP_STATE,
          DELETE_SHARE_GROUP_STATE,
          READ_SHARE_GROUP_STATE_SUMMARY ->
          requires(CLUSTER_ACTION);

      case INIT_PRODUCER_ID ->
          handlerChecks(WRITE_TRANSACTIONAL_ID, TWO_PHASE_COMMIT, IDEMPOTENT_WRITE, WRITE_TOPIC);
      case ADD_PARTITIONS_TO_TXN ->
          handlerChecks(WRITE_TRANSACTIONAL_ID, WRITE_TOPIC, CLUSTER_ACTION);
      case ADD_OFFSETS_TO_TXN -> requires(WRITE_TRANSACTIONAL_ID, READ_GROUP);
      case TXN_OFFSET_COMMIT ->
          requires(WRITE_TRANSACTIONAL_ID, READ_GROUP).andHandlerChecks(READ_TOPIC);
      case END_TXN -> requires(WRITE_TRANSACTIONAL_ID);
      case WRITE_TXN_MARKERS -> handlerChecks(ALTER_CLUSTER, CLUSTER_ACTION);
      case DESCRIBE_PRODUCERS -> handlerChecks(READ_TOPIC);
      case DESCRIBE_TRANSACTIONS -> handlerChecks(DESCRIBE_TRANSACTIONAL_ID, DESCRIBE_TOPIC);
      case LIST_TRANSACTIONS -> handlerChecks(DESCRIBE_TRANSACTIONAL_ID, CLUSTER_ACTION);

      case DESCRIBE_CONFIGS ->
          handlerChecks(
              DESCRIBE_TOPIC_CONFIGS,
              DESCRIBE_GROUP_CONFIGS,
              DESCRIBE_CLUSTER_CONFIGS,
              DESCRIBE_TOPIC,
              DESCRIBE_GROUP,
              DESCRIBE_CLUSTER,
              CLUSTER_ACTION,
              ALTER_CLUSTER,
              READ_TOPIC);
      case INCREMENTAL_ALTER_CONFIGS ->
          handlerChecks(
              ALTER_TOPIC_CONFIGS, ALTER_GROUP_CONFIGS, ALTER_CLUSTER_CONFIGS, ALTER_CLUSTER);
      case ALTER_CONFIGS ->
          handlerChecks(ALTER_TOPIC_CONFIGS, ALTER_GROUP_CONFIGS, ALTER_CLUSTER_CONFIGS);
      case LIST_CONFIG_RESOURCES, DESCRIBE_CLIENT_QUOTAS -> requires(DESCRIBE_CLUSTER_CONFIGS);
      case ALTER_CLIENT_QUOTAS -> requires(ALTER_CLUSTER_CONFIGS);

      case DESCRIBE_CLUSTER -> handlerChecks(DESCRIBE_CLUSTER);
      case DESCRIBE_ACLS,
          DESCRIBE_LOG_DIRS,
          DESCRIBE_QUORUM,
          DESCRIBE_USER_SCRAM_CREDENTIALS,
          LIST_PARTITION_REASSIGNMENTS ->
          requires(DESCRIBE_CLUSTER);
      case CREATE_ACLS,
          DELETE_ACLS,
          ALTER_REPLICA_LOG_DIRS,
          ALTER_USER_SCRAM_CREDENTIALS,
          ALTER_PARTITION_REASSIGNMENTS,
          ELECT_LEADERS,
          UPDATE_FEATURES,
          UNREGISTER_BROKER,
          UNREGISTER_CONTROLLER,
          ADD_RAFT_VOTER,
          REMOVE_RAFT_VOTER ->
          requires(ALTER_CLUSTER);

      case CREATE_DELEGATION_TOKEN -> handlerChecks(CREATE_USER_TOKENS);
      case DESCRIBE_DELEGATION_TOKEN -> handlerChecks(DESCRIBE_TOKEN, DESCRIBE_USER_TOKENS);
      // The token itself names who may renew and expire it.
      case RENEW_DELEGATION_TOKEN, EXPIRE_DELEGATION_TOKEN -> requires();

      default ->
          throw new IllegalArgumentException(api.name + " has no authorization rule in ApiRules");
    };
  }
}
