package io.tidelog.it.hostile;

import static io.tidelog.it.hostile.Extremes.PREFIX;
import static io.tidelog.it.hostile.Extremes.pick;

import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Subscription;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.types.BoundField;
import org.apache.kafka.common.protocol.types.Struct;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.storage.internals.log.LogConfig;

/**
 * The values that a real client would send on one connection, chosen by the name of the field. They
 * let a request pass the first lookups. An unknown field gets the topic's name, or zero.
 */
final class Ordinary {
  /** Exists, and the user may do everything with it. */
  static final String TOPIC = PREFIX + "topic";

  private static final List<String> CONFIGS = LogConfig.configNames().stream().sorted().toList();

  /** What a response gives a client for its next request. */
  private static final Set<String> LEARNED =
      Set.of(
          "member_id",
          "member_epoch",
          "generation_id",
          "producer_id",
          "producer_epoch",
          "hmac",
          "client_instance_id",
          "subscription_id");

  private static final Set<String> EMPTY_ARRAYS =
      Set.of(
          "topic_partitions",
          "active_tasks",
          "standby_tasks",
          "warmup_tasks",
          "task_offsets",
          "task_end_offsets",
          "assignments",
          "forgotten_topics_data",
          "source_topic_regex",
          "state_changelog_topics",
          "repartition_sink_topics",
          "repartition_source_topics",
          "copartition_groups",
          "configuration_keys",
          "state_filters",
          "states_filter",
          "types_filter",
          "producer_id_filters");

  private static final Set<String> NULLS =
      Set.of(
          "group_instance_id",
          "instance_id",
          "cluster_id",
          "server_assignor",
          "subscribed_topic_regex",
          "transactional_id_pattern",
          "owner_principal_type",
          "owner_principal_name",
          "cursor");

  private final SplittableRandom random;
  private final Map<String, Object> learned = new HashMap<>();
  private final Uuid topicId;
  private final int partition;
  private final String spareTopic;
  private String ownName;
  private int sequence;
  private int shareSessionEpoch;

  Ordinary(SplittableRandom random, Uuid topicId, int partition) {
    this.random = random;
    this.topicId = topicId;
    this.partition = partition;
    this.spareTopic = PREFIX + "spare-" + random.nextInt(4);
    renew();
  }

  /** Becomes a new client, with another group and transactional id. */
  void renew() {
    ownName = PREFIX + Long.toHexString(random.nextLong());
    learned.clear();
    sequence = 0;
    shareSessionEpoch = 0;
  }

  void learn(Struct response) {
    for (BoundField field : response.schema().fields()) {
      if (LEARNED.contains(field.def.name) && response.get(field) != null) {
        learned.put(field.def.name, response.get(field));
      }
    }
  }

  /** Follows the share session, and learns which records the next request may acknowledge. */
  void learnShares(ApiKeys api, Struct response) {
    if (api != ApiKeys.SHARE_FETCH && api != ApiKeys.SHARE_ACKNOWLEDGE) {
      return;
    }
    Errors error = Errors.forCode(response.getShort("error_code"));
    if (error == Errors.NONE) {
      shareSessionEpoch++;
    } else if (error == Errors.SHARE_SESSION_NOT_FOUND
        || error == Errors.INVALID_SHARE_SESSION_EPOCH) {
      shareSessionEpoch = 0;
    }
    for (Object topic : response.getArray("responses")) {
      for (Object each : ((Struct) topic).getArray("partitions")) {
        Struct data = (Struct) each;
        if (data.hasField("acquired_records")) {
          for (Object range : data.getArray("acquired_records")) {
            learned.put("first_offset", ((Struct) range).get("first_offset"));
            learned.put("last_offset", ((Struct) range).get("last_offset"));
          }
        }
      }
    }
  }

  boolean hasAcquiredRecords() {
    return learned.containsKey("first_offset");
  }

  boolean isEmptyArray(String field) {
    return EMPTY_ARRAYS.contains(field)
        || (field.equals("acknowledgement_batches")
            && (shareSessionEpoch == 0 || !hasAcquiredRecords()));
  }

  boolean isNull(ApiKeys api, String field) {
    return NULLS.contains(field)
        || (field.equals("topology") && number("member_epoch") > 0)
        || (api == ApiKeys.PRODUCE && field.equals("transactional_id") && random.nextInt(4) > 0);
  }

  /** Requests that delete or reconfigure get another topic, so that the main one stays usable. */
  private static boolean changesTopics(ApiKeys api) {
    return api.name.matches("Create.*|DeleteTopics|.*AlterConfigs");
  }

  String string(ApiKeys api, String parent, String field) {
    if (parent.endsWith("configs")) {
      return field.equals("value") ? "1048576" : pick(random, CONFIGS);
    }
    if (field.matches("groups?(_ids?|_names)?|.*transactional_ids?|key|coordinator_keys")) {
      return ownName;
    }
    return switch (field) {
      case "member_id" ->
          (String) learned.getOrDefault(field, api == ApiKeys.JOIN_GROUP ? "" : ownName);
      case "protocol_type" -> "consumer";
      case "principal_type" -> "User";
      case "principal", "principal_filter" -> "User:" + Nodes.USER;
      case "mechanism" -> "PLAIN";
      case "entity_type" -> "user";
      default -> changesTopics(api) ? spareTopic : TOPIC;
    };
  }

  long number(String name) {
    String field = name.replace("v3_and_below_", "").replace("_or_member_epoch", "");
    if (learned.get(field) instanceof Number known) {
      return known.longValue();
    }
    return switch (field) {
      case "partition", "partitions", "partition_index", "partition_indexes", "index" -> partition;
      case "acks", "num_partitions", "replication_factor", "broker_ids", "endpoint_type" -> 1;
      case "resource_type", "resource_types", "resource_type_filter", "operation", "count" -> 2;
      case "share_session_epoch" -> shareSessionEpoch;
      case "acknowledge_types" -> AcknowledgeType.ACCEPT.id;
      case "max_records", "batch_size" -> 500;
      case "resource_pattern_type", "pattern_type_filter", "permission_type" -> 3;
      case "max_bytes", "partition_max_bytes", "response_partition_limit" -> 1 << 20;
      case "timeout_ms", "session_timeout_ms", "rebalance_timeout_ms", "transaction_timeout_ms" ->
          10_000;
      case "replica_id",
          "current_leader_epoch",
          "last_fetched_epoch",
          "generation_id",
          "producer_id",
          "producer_epoch",
          "retention_time_ms",
          "duration_filter" ->
          -1;
      default -> 0;
    };
  }

  Uuid uuid(ApiKeys api, String field) {
    Uuid usual = field.equals("topic_id") && !changesTopics(api) ? topicId : Uuid.ZERO_UUID;
    return (Uuid) learned.getOrDefault(field, usual);
  }

  ByteBuffer bytes(String field) {
    return learned.get(field) instanceof ByteBuffer known
        ? known.duplicate()
        : ConsumerProtocol.serializeSubscription(new Subscription(List.of(TOPIC)));
  }

  /** A batch of this client's producer, or the first one of a producer that is made up. */
  MemoryRecords records() {
    SimpleRecord record = new SimpleRecord(System.currentTimeMillis(), new byte[1], new byte[100]);
    long producerId = number("producer_id");
    if (producerId < 0 || random.nextBoolean()) {
      return MemoryRecords.withIdempotentRecords(
          Compression.NONE, random.nextLong(1L << 40, 1L << 60), (short) 0, 0, record);
    }
    return MemoryRecords.withTransactionalRecords(
        Compression.NONE, producerId, (short) number("producer_epoch"), sequence++, record);
  }
}
