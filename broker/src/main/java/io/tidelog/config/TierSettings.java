package io.tidelog.config;

import static org.apache.kafka.common.config.ConfigDef.Type.BOOLEAN;
import static org.apache.kafka.common.config.ConfigDef.Type.INT;
import static org.apache.kafka.common.config.ConfigDef.Type.LONG;
import static org.apache.kafka.common.config.ConfigDef.Type.STRING;

import io.tidelog.config.Setting.Effect;
import io.tidelog.config.Setting.Range;
import io.tidelog.config.Setting.Section;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The broker settings of tiered storage: their rows in {@link BrokerConfigDef}, and what they mean
 * together. Every startup builds the rows, so that code uses no lambdas.
 */
public final class TierSettings {
  public static final String METADATA_TOPIC = "__remote_log_metadata";
  public static final String READER_THREADS = "remote.log.reader.threads";
  public static final String COPIER_THREADS = "remote.log.manager.copier.thread.pool.size";
  public static final String EXPIRATION_THREADS = "remote.log.manager.expiration.thread.pool.size";
  public static final String LOCATION = "tidelog.remote.location";
  public static final String METADATA_PARTITIONS =
      "rlmm.config.remote.log.metadata.topic.num.partitions";
  public static final String METADATA_RETENTION_MS =
      "rlmm.config.remote.log.metadata.topic.retention.ms";

  /** The topic configs that have no broker default. */
  static final List<String> TOPIC_FLAGS =
      List.of("remote.storage.enable", "remote.log.copy.disable", "remote.log.delete.on.disable");

  public static final String METADATA_REPLICAS =
      "rlmm.config.remote.log.metadata.topic.replication.factor";
  public static final String METADATA_MIN_ISR = "rlmm.config.remote.log.metadata.topic.min.isr";
  private static final String ENABLE = "remote.log.storage.system.enable";
  private static final String PLUGIN = "remote.log.storage.manager.class.name";
  private static final String PLUGIN_PREFIX = "remote.log.storage.manager.impl.prefix";
  private static final String DEFAULT_PLUGIN_PREFIX = "rsm.config.";
  private static final String METADATA_MANAGER = "remote.log.metadata.manager.class.name";
  private static final String TOPIC_BASED =
      "org.apache.kafka.server.log.remote.metadata.storage.TopicBasedRemoteLogMetadataManager";
  private static final String UNLIMITED = "9223372036854775807";

  private final SettingRows rows = new SettingRows(Section.TIERING);

  private TierSettings() {}

  /** Whether this node has a remote store. */
  public static boolean isEnabled(ServerSettings settings) {
    return isEnabled(settings.explicit());
  }

  static boolean isEnabled(Map<String, String> settings) {
    return !settings.getOrDefault(LOCATION, "").isBlank()
        || (Boolean.parseBoolean(settings.getOrDefault(ENABLE, "").trim())
            && !settings.getOrDefault(PLUGIN, "").isBlank()
            && isTopicBased(settings));
  }

  private static boolean isTopicBased(Map<String, String> settings) {
    return settings.getOrDefault(METADATA_MANAGER, TOPIC_BASED).trim().equals(TOPIC_BASED);
  }

  /** Empty if a plugin is used. */
  public static String location(ServerSettings settings) {
    return settings.explicit().getOrDefault(LOCATION, "").trim();
  }

  /**
   * Whether this setting asks for a plugin that cannot be used. Earlier releases ignored such a
   * setting too.
   */
  public static boolean isUnused(String name, Map<String, String> settings) {
    return name.equals(ENABLE) && Boolean.parseBoolean(settings.get(name)) && !isEnabled(settings);
  }

  /** Whether a name that has no row is passed to the plugin. */
  public static boolean isForPlugin(String name, Map<String, String> settings) {
    return isEnabled(settings)
        && settings.containsKey(PLUGIN)
        && name.startsWith(settings.getOrDefault(PLUGIN_PREFIX, DEFAULT_PLUGIN_PREFIX));
  }

  public static int metadataPartitions(ServerSettings settings) {
    return settings.integer(METADATA_PARTITIONS);
  }

  /** The replication factor that the metadata topic is created with. */
  public static int metadataReplicas(ServerSettings settings, int brokers) {
    int wanted = settings.integer(METADATA_REPLICAS);
    boolean isExact = settings.isCluster() && settings.explicit().containsKey(METADATA_REPLICAS);
    return isExact ? wanted : Math.min(wanted, brokers);
  }

  /** Without the setting, the topic stays writable when one replica is down. */
  public static int metadataMinIsr(ServerSettings settings, int replicas) {
    int most = settings.explicit().containsKey(METADATA_MIN_ISR) ? replicas : replicas - 1;
    return Math.max(1, Math.min(settings.integer(METADATA_MIN_ISR), most));
  }

  /**
   * Why a metadata topic with this many partitions cannot be used. With a wrong count, segments
   * would be looked up in the wrong partition. A topic that was enlarged by mistake works again
   * when the setting names its first count.
   */
  public static Optional<String> metadataMismatch(ServerSettings settings, int partitions) {
    int wanted = metadataPartitions(settings);
    boolean isGiven = settings.explicit().containsKey(METADATA_PARTITIONS);
    return partitions == wanted || (isGiven && partitions > wanted)
        ? Optional.empty()
        : Optional.of(
            "%s has %d partitions, but %s is %d. Set it to the number that the topic was created with."
                .formatted(METADATA_TOPIC, partitions, METADATA_PARTITIONS, wanted));
  }

  /**
   * @throws IllegalArgumentException if settings that are each valid do not work together
   */
  public static void check(Map<String, String> settings) {
    String conflict = isEnabled(settings) ? conflict(settings) : null;
    if (conflict != null) {
      throw new IllegalArgumentException(conflict);
    }
  }

  private static String conflict(Map<String, String> settings) {
    boolean hasLocation = !settings.getOrDefault(LOCATION, "").isBlank();
    boolean hasPlugin = !settings.getOrDefault(PLUGIN, "").isBlank();
    if (hasLocation && hasPlugin) {
      return "%s and %s both name a remote store. Remove one of them.".formatted(LOCATION, PLUGIN);
    }
    if (!Boolean.parseBoolean(settings.getOrDefault(ENABLE, "true").trim())) {
      return "%s turns tiered storage on, but %s is false. Remove one of them."
          .formatted(LOCATION, ENABLE);
    }
    if (!isTopicBased(settings)) {
      return "%s is not supported: the remote segments must be listed in the topic %s."
          .formatted(METADATA_MANAGER, METADATA_TOPIC);
    }
    return null;
  }

  public static List<Setting> rows() {
    TierSettings table = new TierSettings();
    table.store();
    table.work();
    table.metadata();
    table.topicDefaults();
    return table.rows.toList();
  }

  private void store() {
    rows.text(
        LOCATION,
        STRING,
        null,
        "Turns tiered storage on and names the store: `s3://bucket/prefix` or `file:///directory`. All nodes of a cluster need the same store.");
    rows.objectStore("tidelog.remote.");
    rows.number(
        "tidelog.remote.cache.bytes",
        LONG,
        "1073741824",
        0,
        "The disk cache for remote reads. It uses at most a tenth of its file system.");
    rows.number(
        "tidelog.remote.delete.delay.ms",
        LONG,
        "600000",
        0,
        "How long the objects of a deleted remote segment stay in the store.");
    rows.text(
        ENABLE,
        BOOLEAN,
        "false",
        "Turns tiered storage on only if `remote.log.storage.manager.class.name` names a plugin and the metadata manager is the default one.");
    rows.text(
        PLUGIN,
        STRING,
        null,
        "The plugin: a class that implements Kafka's `RemoteStorageManager`.");
    rows.text(
        "remote.log.storage.manager.class.path",
        STRING,
        null,
        "The plugin's jars and directories. An entry that ends in `/*` means all jars of a directory.");
    rows.text(
        PLUGIN_PREFIX,
        STRING,
        DEFAULT_PLUGIN_PREFIX,
        "Settings with this prefix are passed to the plugin. Their values are never shown.");
  }

  private void work() {
    rows.number(
        "remote.log.manager.task.interval.ms",
        LONG,
        "30000",
        1,
        "How often segments are uploaded and expired.");
    quota("remote.log.manager.copy.max.bytes.per.second", "The broker's limit for uploads.");
    quota("remote.log.manager.fetch.max.bytes.per.second", "The broker's limit for remote reads.");
    threads(COPIER_THREADS, "Threads for uploads.");
    threads(READER_THREADS, "Threads for remote reads.");
    rows.add(
        "remote.fetch.max.wait.ms",
        INT,
        "500",
        new Range(1, Integer.MAX_VALUE, false),
        Effect.DYNAMIC,
        "How long a fetch waits for remote records.");
    rows.add(
        "remote.list.offsets.request.timeout.ms",
        LONG,
        "30000",
        new Range(1, Long.MAX_VALUE, false),
        Effect.DYNAMIC,
        "How long ListOffsets may search remote segments, unless the request has its own timeout.");
    rows.add(
        "follower.fetch.last.tiered.offset.enable",
        BOOLEAN,
        "false",
        null,
        Effect.DYNAMIC,
        "Whether an empty follower starts at the first offset that is not uploaded, instead of the leader's local start offset.");
    threads(EXPIRATION_THREADS, "Threads for deletions.");
  }

  private void metadata() {
    rows.add(
        METADATA_PARTITIONS,
        INT,
        "50",
        new Range(1, 10_000, false),
        Effect.STATIC,
        "The partitions of `__remote_log_metadata`. It must not change once the topic exists.");
    rows.add(
        METADATA_REPLICAS,
        INT,
        "3",
        new Range(1, Short.MAX_VALUE, false),
        Effect.STATIC,
        "Its replication factor. Without this setting, it is at most the number of brokers.");
    rows.number(
        METADATA_MIN_ISR,
        INT,
        "2",
        1,
        "Its minimum ISR. Without this setting, it is 1 for one or two replicas.");
    rows.add(
        METADATA_RETENTION_MS,
        LONG,
        "-1",
        new Range(1, Long.MAX_VALUE, true),
        Effect.STATIC,
        "Its retention. A remote segment whose record has expired is no longer found.");
    rows.number(
        "remote.log.metadata.custom.metadata.max.bytes",
        INT,
        "128",
        0,
        "The most metadata that a plugin may attach to a segment.");
    rows.text(METADATA_MANAGER, STRING, TOPIC_BASED, "Only the default is supported.");
  }

  private void topicDefaults() {
    topic(
        "local.retention.ms",
        "-2",
        "How long uploaded segments stay on the local disk. -2 means `retention.ms`.");
    topic(
        "local.retention.bytes",
        "-2",
        "The size above which uploaded segments leave the local disk. -2 means `retention.bytes`.");
    topic(
        "remote.copy.lag.ms",
        "0",
        "A sealed segment is uploaded at this age. -1 means the local retention.");
    topic(
        "remote.copy.lag.bytes",
        "-1",
        "A sealed segment is also uploaded when this many bytes follow it. -1 means the local retention.");
  }

  /** Released versions ignored these settings, so any value must still start. */
  private void topic(String config, String defaultValue, String doc) {
    rows.add(
        new Setting(
            Section.TIERING,
            "log." + config,
            LONG,
            defaultValue,
            null,
            Effect.DYNAMIC,
            config,
            1,
            "The default of `" + config + "`. " + doc));
  }

  private void threads(String name, String doc) {
    rows.add(name, INT, "10", new Range(1, Integer.MAX_VALUE, false), Effect.DYNAMIC, doc);
  }

  private void quota(String name, String doc) {
    rows.add(name, LONG, UNLIMITED, new Range(1, Long.MAX_VALUE, false), Effect.DYNAMIC, doc);
  }
}
