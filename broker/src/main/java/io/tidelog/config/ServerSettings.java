package io.tidelog.config;

import io.tidelog.storage.config.LogSettings;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Typed access to the settings given at startup, with the defaults of {@link BrokerConfigDef}.
 *
 * @param explicit the settings that were given, by name
 */
public record ServerSettings(Map<String, String> explicit) {
  /** The name of the broker setting, and of the topic config. */
  public static final String DURABILITY = "tidelog.durability";

  public ServerSettings {
    explicit = Map.copyOf(explicit);
  }

  /**
   * These settings, overridden by the dynamic configs that take effect at runtime. Kafka's
   * controller stores them unchecked, so an invalid value is skipped.
   */
  public ServerSettings with(ConfigLookup.Altered altered) {
    Map<String, String> values = new HashMap<>(explicit);
    for (Map<String, String> configs : List.of(altered.onAll(), altered.onThis())) {
      configs.forEach((name, value) -> {
        if (takesEffect(name, value)) {
          values.put(name, value);
        }
      });
    }
    return new ServerSettings(values);
  }

  private static boolean takesEffect(String name, String value) {
    Optional<Setting> dynamic =
        BrokerConfigDef.find(ThreadCounts.withoutListener(name))
            .filter(setting -> setting.effect().isDynamic());
    try {
      dynamic.ifPresent(setting -> setting.validate(value.trim()));
      return dynamic.isPresent();
    } catch (IllegalArgumentException invalid) {
      return false;
    }
  }

  /** The given value or the default of a setting in the table; null if it has neither. */
  public String text(String name) {
    String value = explicit.get(name);
    return value == null ? BrokerConfigDef.defaultOf(name, explicit) : value.trim();
  }

  public boolean flag(String name) {
    return Boolean.parseBoolean(text(name));
  }

  public int integer(String name) {
    return Math.toIntExact(number(name));
  }

  /**
   * A setting as a whole number.
   *
   * @throws IllegalArgumentException if it is not one
   */
  public long number(String name) {
    try {
      return Long.parseLong(text(name));
    } catch (NumberFormatException e) {
      throw new IllegalArgumentException(
          name + " is \"" + text(name) + "\", expected a whole number", e);
    }
  }

  /** cluster.id; empty if the data directories decide. */
  public Optional<String> clusterId() {
    String id = text("cluster.id");
    return id == null || id.isEmpty() ? Optional.empty() : Optional.of(id);
  }

  /** The id of a new directory: cluster.id, or else tidelog.default.cluster.id. */
  public Optional<String> newClusterId() {
    String fallback = explicit.getOrDefault("tidelog.default.cluster.id", "");
    return clusterId().isPresent() || fallback.isEmpty() ? clusterId() : Optional.of(fallback);
  }

  /** Whether this is a node of a cluster, and not a single node. */
  public boolean isCluster() {
    return ClusterSettings.isCluster(explicit);
  }

  /** Whether controller.listener.names has this name. */
  public boolean isControllerListener(String name) {
    for (String controller : text("controller.listener.names").split(",", -1)) {
      if (controller.trim().equalsIgnoreCase(name)) {
        return true;
      }
    }
    return false;
  }

  public int partitions() {
    return integer("num.partitions");
  }

  public boolean createsTopicsOnDemand() {
    return flag("auto.create.topics.enable");
  }

  public boolean deletesTopics() {
    return flag("delete.topic.enable");
  }

  /** Whether the decisions of transactions are on disk before anybody acts on them. */
  public boolean syncsDecisions() {
    return flag("tidelog.transaction.sync.enable") || startsWithFsync();
  }

  /**
   * Whether this is a cluster's node that syncs all replicas, whatever topic configs and dynamic
   * broker configs say. The controller can trust only a whole node after a crash.
   */
  public boolean isFsyncMode() {
    return startsWithFsync() && ClusterSettings.isCluster(explicit);
  }

  private boolean startsWithFsync() {
    return text(DURABILITY).equalsIgnoreCase("fsync");
  }

  public int offsetsTopicPartitions() {
    return integer("offsets.topic.num.partitions");
  }

  /** The configs that {@code __consumer_offsets} is created with. */
  public Map<String, String> offsetsTopicConfigs() {
    return Map.of(
        "cleanup.policy", "compact",
        "compression.type", "producer",
        "segment.bytes", text("offsets.topic.segment.bytes"));
  }

  public int transactionsTopicPartitions() {
    return integer("transaction.state.log.num.partitions");
  }

  /** The configs that {@code __transaction_state} is created with. */
  public Map<String, String> transactionsTopicConfigs() {
    return Map.of(
        "cleanup.policy", "compact",
        "compression.type", "uncompressed",
        "unclean.leader.election.enable", "false",
        "min.insync.replicas", text("transaction.state.log.min.isr"),
        "segment.bytes", text("transaction.state.log.segment.bytes"));
  }

  /** Earlier releases started with any value, so an invalid one means the default. */
  private String positive(String name) {
    return text(name).matches("0*[1-9][0-9]{0,11}") ? text(name) : BrokerConfigDef.defaultOf(name);
  }

  public long producerExpiryIntervalMs() {
    return Long.parseLong(positive("producer.id.expiration.check.interval.ms"));
  }

  public long uncleanElectionIntervalMs() {
    return Long.parseLong(positive("unclean.leader.election.interval.ms"));
  }

  public int shareStateTopicPartitions() {
    return Integer.parseInt(positive("share.coordinator.state.topic.num.partitions"));
  }

  public int shareStateTopicReplicas() {
    return isCluster() ? integer(BrokerConfigDef.SHARE_STATE_REPLICAS) : 1;
  }

  /** The configs that {@code __share_group_state} is created with. Its coordinator prunes it. */
  public Map<String, String> shareStateTopicConfigs() {
    return Map.of(
        "cleanup.policy", "delete",
        "retention.ms", "-1",
        "retention.bytes", "-1", // Unlike Kafka's: log.retention.bytes would delete live state.
        "compression.type", "producer",
        "min.insync.replicas", isCluster() ? text(BrokerConfigDef.SHARE_STATE_MIN_ISR) : "1",
        "segment.bytes", positive("share.coordinator.state.topic.segment.bytes"));
  }

  /**
   * The metadata log has no retention and ends at corruption: each record needs those before it.
   */
  public LogSettings metadataLog() {
    return LogSettings.of(
            Map.of(
                "retention.ms",
                "-1",
                "retention.bytes",
                "-1",
                "max.message.bytes",
                "8388608", // The largest batch that Kafka reads from a metadata log.
                "segment.bytes",
                text("metadata.log.segment.bytes"),
                "segment.ms",
                text("metadata.log.segment.ms")))
        .endingAtDamage();
  }

  public long metadataSnapshotBytes() {
    return number("metadata.log.max.record.bytes.between.snapshots");
  }

  /** 0 if snapshots are not written by time. */
  public long metadataSnapshotIntervalMs() {
    return number("metadata.log.max.snapshot.interval.ms");
  }
}
