package io.tidelog.it.cluster;

import static org.apache.kafka.common.internals.Topic.GROUP_METADATA_TOPIC_NAME;
import static org.apache.kafka.common.internals.Topic.TRANSACTION_STATE_TOPIC_NAME;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;

/** The topics of a {@link LedgerLoad}. Each has one partition. */
enum LoadTopic {
  PLAIN_1("plain-1", false),
  PLAIN_2("plain-2", false),
  COMPACTED_1("compacted-1", true),
  COMPACTED_2("compacted-2", true),
  TRANSACTIONAL("transactional", false),
  TRANSACTIONAL_COMPACTED("transactional-compacted", true),
  OFFSETS(GROUP_METADATA_TOPIC_NAME, true),
  TRANSACTIONS(TRANSACTION_STATE_TOPIC_NAME, true);

  static final List<LoadTopic> IDEMPOTENT = List.of(PLAIN_1, PLAIN_2, COMPACTED_1, COMPACTED_2);
  static final List<LoadTopic> IN_TRANSACTIONS = List.of(TRANSACTIONAL, TRANSACTIONAL_COMPACTED);

  final String topic;
  final boolean isCompacted;

  LoadTopic(String topic, boolean isCompacted) {
    this.topic = topic;
    this.isCompacted = isCompacted;
  }

  boolean isInternal() {
    return this == OFFSETS || this == TRANSACTIONS;
  }

  TopicPartition id() {
    return new TopicPartition(topic, 0);
  }

  ClusterPartition in(ProcessCluster cluster) {
    return new ClusterPartition(cluster, topic, 0);
  }

  /** Segments roll every few seconds, and tombstones and markers are removed within a round. */
  Map<String, String> configs() {
    Map<String, String> configs = new HashMap<>(Map.of("internal.segment.bytes", "8192"));
    if (isCompacted) {
      configs.put("cleanup.policy", "compact");
      configs.put("min.cleanable.dirty.ratio", "0.1");
      configs.put("delete.retention.ms", "20000");
    }
    return configs;
  }
}
