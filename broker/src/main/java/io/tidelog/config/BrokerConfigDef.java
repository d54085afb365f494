package io.tidelog.config;

import static org.apache.kafka.common.config.ConfigDef.Type.BOOLEAN;
import static org.apache.kafka.common.config.ConfigDef.Type.DOUBLE;
import static org.apache.kafka.common.config.ConfigDef.Type.INT;
import static org.apache.kafka.common.config.ConfigDef.Type.LIST;
import static org.apache.kafka.common.config.ConfigDef.Type.LONG;
import static org.apache.kafka.common.config.ConfigDef.Type.PASSWORD;
import static org.apache.kafka.common.config.ConfigDef.Type.SHORT;
import static org.apache.kafka.common.config.ConfigDef.Type.STRING;

import io.tidelog.config.Setting.Effect;
import io.tidelog.config.Setting.Range;
import io.tidelog.config.Setting.Section;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.store.CleanerSettings;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigDef;

/**
 * The table of broker settings. Validation, defaults, DescribeConfigs and
 * docs/reference/configuration.md all read it. A Kafka setting that has no row here has no effect.
 *
 * <p>Every startup builds this table, so it uses neither lambdas nor Kafka's ConfigDefs, which are
 * slow to load. A test compares it with Kafka's definitions.
 */
public final class BrokerConfigDef {
  private static final int MAX_INT = Integer.MAX_VALUE;
  private static final long MAX_LONG = Long.MAX_VALUE;
  private static final long MINUTE_MS = 60_000;
  private static final long HOUR_MS = 3_600_000;

  static final String SHARE_STATE_REPLICAS = "share.coordinator.state.topic.replication.factor";
  static final String SHARE_STATE_MIN_ISR = "share.coordinator.state.topic.min.isr";

  /** In a cluster these default to another setting, so that a small one needs no more settings. */
  private static final Map<String, String> INHERITED =
      Map.of(
          SHARE_STATE_REPLICAS,
          "offsets.topic.replication.factor",
          SHARE_STATE_MIN_ISR,
          "transaction.state.log.min.isr");

  /** The defaults that are different on a node of a cluster. */
  private static final Map<String, String> CLUSTER_DEFAULTS =
      Map.of(
          "default.replication.factor",
          "3",
          "offsets.topic.replication.factor",
          "3",
          "transaction.state.log.replication.factor",
          "3",
          "transaction.state.log.min.isr",
          "2",
          "controller.quorum.auto.join.enable",
          "true",
          "broker.heartbeat.interval.ms",
          "500",
          "metadata.max.idle.interval.ms",
          "5000",
          "replica.socket.receive.buffer.bytes",
          "-1");

  private static final BrokerConfigDef TABLE = new BrokerConfigDef();

  private final Map<String, Setting> byName = new LinkedHashMap<>();
  private final Map<String, List<Setting>> byTopicConfig = new LinkedHashMap<>();
  private Section section = Section.STORAGE;

  private BrokerConfigDef() {
    storage();
    listeners();
    console();
    authorization();
    authentication();
    limits();
    topics();
    topicDefaults();
    cleaner();
    metadata();
    groups();
    shareGroups();
    transactions();
    nodes();
    cluster();
    for (FeatureSpec feature : FeatureSpecs.BUILT_IN) {
      for (Setting row : feature.settings()) {
        add(row);
      }
    }
    withoutEffect();
  }

  /** All rows, in the order of the documentation. */
  public static Collection<Setting> all() {
    return Stream.concat(TABLE.byName.values().stream(), FeatureSpecs.settingsInOtherJars())
        .toList();
  }

  public static Optional<Setting> find(String name) {
    return mayBeInOtherJar(name)
        ? FeatureSpecs.settingsInOtherJars().filter(row -> row.name().equals(name)).findFirst()
        : Optional.ofNullable(TABLE.byName.get(name));
  }

  /** Whether a feature outside this jar could declare this setting. */
  static boolean mayBeInOtherJar(String name) {
    return name.startsWith("tidelog.") && !TABLE.byName.containsKey(name);
  }

  /** The default of a setting in the table; null if it has none. */
  public static String defaultOf(String name) {
    return find(name).orElseThrow().defaultValue();
  }

  /** The default that a node with these settings uses; null if it has none. */
  public static String defaultOf(String name, Map<String, String> explicit) {
    String other = INHERITED.get(name);
    if (other != null && ClusterSettings.isCluster(explicit)) {
      return explicit.getOrDefault(other, defaultOf(other, explicit)).trim();
    }
    String inCluster = CLUSTER_DEFAULTS.get(name);
    return inCluster != null && ClusterSettings.isCluster(explicit) ? inCluster : defaultOf(name);
  }

  /** The names of the settings in one section. */
  public static List<String> namesIn(Section section) {
    List<String> names = new ArrayList<>();
    for (Setting setting : TABLE.byName.values()) {
      if (setting.section() == section) {
        names.add(setting.name());
      }
    }
    return names;
  }

  /**
   * The names of the broker settings that give a topic config its default, in order of precedence.
   * All but the first may use another unit.
   */
  public static List<String> synonymsOf(String topicConfig) {
    List<String> names = new ArrayList<>();
    for (Setting setting : TABLE.byTopicConfig.getOrDefault(topicConfig, List.of())) {
      names.add(setting.name());
    }
    return names;
  }

  /** Whether a single node behaves as this value asks. False for an unknown name. */
  public static boolean isHonored(String name, String value) {
    Setting setting = find(name).orElse(null);
    if (setting == null) {
      return value.isEmpty();
    }
    return (setting.effect() != Effect.NONE && !setting.effect().needsCluster())
        || value.equalsIgnoreCase(setting.defaultValue());
  }

  /** Whether the broker behaves as this value of a topic config asks. */
  public static boolean isTopicConfigHonored(String topicConfig, String value) {
    List<Setting> settings = TABLE.byTopicConfig.get(topicConfig);
    if (settings == null) {
      return topicConfig.equals("internal.segment.bytes")
          || topicConfig.equals("errors.deadletterqueue.group.enable")
          || TierSettings.TOPIC_FLAGS.contains(topicConfig)
          || value.isEmpty()
          || value.equalsIgnoreCase("false");
    }
    return settings.get(0).section() == Section.NODES
        ? value.equals(settings.get(0).defaultValue())
        : isHonored(settings.get(0).name(), value);
  }

  private void storage() {
    section = Section.STORAGE;
    define(
        "log.dirs", LIST, null, "The data directories, separated by commas. Overrides `log.dir`.");
    define("log.dir", LIST, "data", "The data directory, if `log.dirs` is not set.");
    add(
        CordonedDirectories.SETTING,
        LIST,
        "",
        null,
        Effect.DYNAMIC,
        "The data directories that [get no new partitions](../operate/disks.md#cordon-a-directory), or `*` for all.");
    number(
        "node.id",
        INT,
        null,
        0,
        MAX_INT,
        "The id of this node. If it is not set, the id in `meta.properties` is used, or 1 in a new directory.");
    number("broker.id", INT, null, -1, MAX_INT, "The older name of `node.id`; -1 means not set.");
    define(
        "cluster.id",
        STRING,
        null,
        "The cluster id for new data directories; a random one if it is not set. Startup fails if a directory has another id. Kafka takes it from `kafka-storage.sh format`.");
    define(
        "config.providers",
        LIST,
        "",
        "Names of [config providers](../start/settings.md#values-from-other-places), which replace references such as `${env:NAME}` at startup.");
    threads(
        ThreadCounts.RECOVERY,
        2,
        "Threads that open and recover the logs of each data directory. With 1, one thread opens all directories. A change applies at the next startup.");
    threads(
        ThreadCounts.BACKGROUND,
        10,
        "The most threads for checkpoints, retention and scrubbing. They start on demand. A value below 3 counts as 3.");
    number(
        ThreadCounts.MOVES,
        INT,
        null,
        Integer.MIN_VALUE,
        MAX_INT,
        "Threads that move logs between data directories; one for each directory if it is not set. A value below 3 counts as 3.");
    throttle(
        "replica.alter.log.dirs.io.max.bytes.per.second",
        Effect.DYNAMIC,
        "The limit for all [moves between data directories](../operate/disks.md#move-a-partition-to-another-directory) together.");
    number(
        "log.retention.check.interval.ms",
        LONG,
        "300000",
        1,
        MAX_LONG,
        "How often retention looks for segments to delete.");
    number(
        "log.flush.offset.checkpoint.interval.ms",
        INT,
        "60000",
        1,
        MAX_INT,
        "How often the recovery points are written to their checkpoint file.");
    number(
        "tidelog.reserved.disk.bytes",
        LONG,
        "-1",
        -1,
        MAX_LONG,
        "Free space that producers must leave on the file system of each data directory. -1 means 64 MiB, or 1% of the disk if that is less.");
    define(
        "producer.id.expiration.check.interval.ms",
        INT,
        "600000",
        "How often partitions look for idle producer ids. They do so at least every ten minutes.");
    number(
        "tidelog.journal.file.bytes",
        INT,
        "268435456",
        0,
        1 << 30,
        "The limit of each of the two files with which the partitions of a data directory share their syncs. A file takes at most 1% of the disk, and at least 64 KiB. 0 syncs each partition alone.");
    number(
        "tidelog.scrub.bytes.per.second",
        LONG,
        "8388608",
        0,
        1L << 40,
        "The rate at which all logs are read from the disk and checked in the background, five minutes after startup and then daily. 0 turns this off.");
  }

  private void listeners() {
    section = Section.LISTENERS;
    int loops = Math.max(1, Math.min(16, Runtime.getRuntime().availableProcessors() / 2));
    define(
        "listeners",
        LIST,
        "PLAINTEXT://127.0.0.1:9092",
        "Where to listen, as `NAME://host:port`. An empty host means all interfaces; port 0 means any free port.");
    define(
        "advertised.listeners",
        LIST,
        null,
        "The address that clients are told to use, per listener. If it is not set, each client gets the address that it connected to.");
    define(
        "listener.security.protocol.map",
        STRING,
        "PLAINTEXT:PLAINTEXT",
        "The security protocol of each listener, as `NAME:PROTOCOL`. The protocols are PLAINTEXT, SSL, SASL_PLAINTEXT and SASL_SSL.");
    define(
        "controller.listener.names",
        LIST,
        "",
        "The listeners of controllers. A node of a cluster uses the first to reach them.");
    define(
        "tidelog.controller.listener.open",
        STRING,
        "auto",
        "Whether a single node [opens its controller listeners](../operate/controllers.md#the-controller-listener-of-a-single-node): `always`, `never`, or with `auto` if that gives nobody new access.");
    threads(
        ThreadCounts.NETWORK,
        loops,
        "Event loops of each listener, which also process the ordinary requests. `listener.name.NAME.num.network.threads` sets it for one listener. A controller listener has one loop. After a decrease, open connections stay on their loops.");
    threads(
        ThreadCounts.IO,
        8,
        "The most threads for [requests that wait for the disk](../internals/fairness.md#what-leaves-the-loop). As many, but at most half of the processors, run those that need much CPU. A value below 8 counts as 8.");
    number(
        "tidelog.network.coalesce.max.us",
        INT,
        "400",
        0,
        10_000,
        "The longest [pause](../internals/fairness.md#pauses) in which an event loop collects pipelined requests, in microseconds. 0 turns pauses off.");
    number(
        "socket.send.buffer.bytes",
        INT,
        "-1",
        -1,
        MAX_INT,
        "SO_SNDBUF of client connections. -1 uses the operating system's default.");
    number(
        "socket.receive.buffer.bytes",
        INT,
        "-1",
        -1,
        MAX_INT,
        "SO_RCVBUF of client connections. -1 uses the operating system's default.");
    number(
        "socket.listen.backlog.size",
        INT,
        "50",
        1,
        MAX_INT,
        "Connections that may wait to be accepted.");
    number("socket.request.max.bytes", INT, "104857600", 1, MAX_INT, "The largest request.");
    add(
        "queued.max.request.bytes",
        LONG,
        "-1",
        new Range(65_536, MAX_LONG, true),
        Effect.STATIC,
        "Memory per listener for requests that are being received. -1 means a quarter of the heap, between 8 and 256 MiB, but for all listeners at most half of the direct memory.");
    connectionLimit(
        "max.connections",
        "The most open connections, within the [file descriptor budget](limits.md#file-descriptors). Further connections wait to be accepted.");
    connectionLimit(
        "max.connection.creation.rate",
        "The most new connections per second. Further connections wait to be accepted.");
    connectionLimit(
        "max.connections.per.ip",
        "The most open connections of one address. Further connections are closed.");
    add(
        "max.connections.per.ip.overrides",
        STRING,
        "",
        null,
        Effect.DYNAMIC,
        "Other limits for single hosts, as `host:count`. 0 blocks a host.");
    number(
        "quota.window.num",
        INT,
        "11",
        1,
        MAX_INT,
        "The windows for which a client may save up its [quota](../secure/quotas.md).");
    number("quota.window.size.seconds", INT, "1", 1, MAX_INT, "The length of a quota window.");
    number(
        "controller.quota.window.num",
        INT,
        "11",
        1,
        MAX_INT,
        "`quota.window.num` for `controller_mutation_rate`.");
    number(
        "controller.quota.window.size.seconds",
        INT,
        "1",
        1,
        MAX_INT,
        "`quota.window.size.seconds` for `controller_mutation_rate`.");
    number(
        "connections.max.idle.ms",
        LONG,
        "600000",
        -1,
        MAX_LONG,
        "An idle connection is closed after this time. -1 means never.");
    number(
        "fetch.max.bytes",
        INT,
        "57671680",
        1024,
        MAX_INT,
        "The most record bytes in one fetch response.");
    number(
        "max.incremental.fetch.session.cache.slots",
        INT,
        "1000",
        0,
        MAX_INT,
        "The most incremental fetch sessions.");
  }

  private void console() {
    section = Section.LISTENERS;
    define(
        "tidelog.console.address",
        STRING,
        null,
        "The HOST:PORT of the [web console](../operate/console.md). Without it there is no console.");
    define(
        "tidelog.console.allow.insecure",
        BOOLEAN,
        "false",
        "Lets the console listen on an address other than loopback without TLS, and without a login if no listener has one. For a container whose port is published only to people who may read all records.");
    define("tidelog.console.writable", BOOLEAN, "false", "Whether the console may change data.");
    define(
        "tidelog.console.hosts",
        LIST,
        null,
        "Further host names that the console and the schema registry accept in the `Host` header.");
    define(
        "tidelog.console.listener.name",
        STRING,
        null,
        "The listener whose login and TLS the console uses. The default is the strictest one.");
    define(
        "tidelog.console.schema.registry.url",
        STRING,
        null,
        "The URL of the schema registry with which the console decodes records.");
    define(
        "tidelog.console.schema.registry.config",
        STRING,
        null,
        "A properties file with the login and the TLS settings for that registry.");
    define(
        "tidelog.console.schema.files",
        LIST,
        null,
        "Schema files for the console, each as `TOPIC=FILE` or `TOPIC:key=FILE`.");
    define(
        "tidelog.metrics.address",
        STRING,
        null,
        "A HOST:PORT that serves only `/metrics`, `/healthz` and `/readyz`, without a login.");
    define(
        "tidelog.jmx.enable",
        STRING,
        "auto",
        "Whether `tidelog serve` registers [Kafka's MBeans](mbeans.md): `true`, `false`, or with `auto` if the JVM has a JMX port or an agent.");
  }

  private void authorization() {
    section = Section.LISTENERS;
    define(
        "authorizer.class.name",
        STRING,
        "",
        "The class that [authorizes](../secure/authorization.md) requests. Without one, every client may do everything.");
    define(
        "create.topic.policy.class.name",
        ConfigDef.Type.CLASS,
        null,
        "A [policy](../secure/authorization.md#policies) that may reject a new topic.");
    define(
        "alter.config.policy.class.name",
        ConfigDef.Type.CLASS,
        null,
        "A [policy](../secure/authorization.md#policies) that may reject a change of configs.");
    define(
        "super.users",
        STRING,
        null,
        "Principals that the authorizer allows everything, separated by semicolons.");
    define(
        "allow.everyone.if.no.acl.found",
        BOOLEAN,
        "false",
        "Whether the authorizer allows everyone to use a resource that no ACL matches.");
    define(
        "tidelog.allow.insecure",
        BOOLEAN,
        "false",
        "Whether the node starts although its settings [do not enforce](../secure/security.md#a-forgotten-settings-file) the stored ACLs or users.");
  }

  /** The common ones. Kafka's other ssl.* and sasl.* settings work without a row. */
  private void authentication() {
    section = Section.AUTHENTICATION;
    define("ssl.keystore.type", STRING, "JKS", "`PKCS12`, `JKS` or `PEM`.");
    define(
        "ssl.keystore.location",
        STRING,
        null,
        "The file with the broker's private key and certificate. It is reloaded when it changes.");
    define("ssl.keystore.password", PASSWORD, null, "The password of that file. Not for PEM.");
    define(
        "ssl.key.password", PASSWORD, null, "The password of the private key, if it has its own.");
    define("ssl.truststore.type", STRING, "JKS", "`PKCS12`, `JKS` or `PEM`.");
    define(
        "ssl.truststore.location",
        STRING,
        null,
        "The file with the authorities of client certificates. It is reloaded when it changes.");
    define("ssl.truststore.password", PASSWORD, null, "The password of that file. Not for PEM.");
    define(
        "ssl.client.auth",
        STRING,
        "none",
        "Client certificates are `required`, `requested` or `none`. SASL_SSL needs the listener prefix.");
    define(
        "ssl.principal.mapping.rules",
        STRING,
        "DEFAULT",
        "Turns a certificate's subject into a user name.");
    define(
        "sasl.enabled.mechanisms",
        LIST,
        "GSSAPI",
        "Any of PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER and GSSAPI.");
    define(
        "sasl.oauthbearer.jwks.endpoint.url",
        STRING,
        null,
        "The keys that sign OAUTHBEARER tokens.");
    define(
        "delegation.token.secret.key",
        PASSWORD,
        null,
        "Enables delegation tokens. Changing it invalidates all of them.");
    number(
        "delegation.token.expiry.time.ms",
        LONG,
        "86400000",
        1,
        MAX_LONG,
        "A [delegation token](../secure/delegation-tokens.md) must be renewed within this time.");
    number(
        "delegation.token.max.lifetime.ms",
        LONG,
        "604800000",
        1,
        MAX_LONG,
        "A token cannot be renewed beyond this age.");
    number(
        "delegation.token.expiry.check.interval.ms",
        LONG,
        "3600000",
        1,
        MAX_LONG,
        "How often expired tokens are removed.");
    number(
        "connections.max.reauth.ms",
        LONG,
        "0",
        0,
        MAX_LONG,
        "A SASL client must re-authenticate within this time. 0 means never.");
    number(
        "connection.failed.authentication.delay.ms",
        INT,
        "100",
        0,
        MAX_INT,
        "The delay before a failed SASL login is answered.");
    number(
        "sasl.server.max.receive.size",
        INT,
        "524288",
        1,
        MAX_INT,
        "The largest request before authentication.");
    number(
        "tidelog.login.timeout.ms",
        LONG,
        "30000",
        1,
        MAX_LONG,
        "The time that a client has for the TLS handshake and the first SASL exchange.");
  }

  private void limits() {
    section = Section.LIMITS;
    derived(
        "tidelog.max.open.segments",
        INT,
        1,
        "The most segment files that are open at a time. Connections get the remaining file descriptors.");
    derived(
        "tidelog.index.cache.bytes",
        LONG,
        65_536,
        "The most heap for cached pages of index files.");
    number(
        "tidelog.max.index.maps",
        INT,
        "0",
        0,
        32_768,
        "The most index files of sealed segments that are memory-mapped. With maps, a disk that hangs can stop the whole JVM.");
    dynamicLimit(
        "tidelog.max.state.bytes",
        1_048_576,
        "The heap that all kinds of stored state share. A kind whose own limit is set can exceed it.");
    dynamicLimit("tidelog.max.partitions", 1, "The most partitions of all topics together.");
    dynamicLimit(
        "tidelog.max.segments",
        1,
        "The number of segments of all partitions at which small segments stop rolling. No record is rejected.");
    dynamicLimit(
        "tidelog.max.metadata.bytes",
        1,
        "The most heap for configs, ACLs, quotas, SCRAM credentials and delegation tokens.");
    dynamicLimit(
        "tidelog.max.producer.states",
        1,
        "The most producer states: one for each producer id in each partition that it has written to.");
    dynamicLimit(
        "tidelog.max.groups",
        1,
        "The most groups, including those that only have committed offsets.");
    dynamicLimit(
        "tidelog.max.group.member.bytes",
        1,
        "The most heap for the members of all groups, with their subscriptions and assignments.");
    dynamicLimit(
        "tidelog.max.committed.offset.bytes",
        1,
        "The most heap for the committed offsets of all groups.");
    dynamicLimit("tidelog.max.transactional.ids", 1, "The most transactional ids.");
    dynamicLimit(
        "tidelog.max.transaction.partitions",
        1,
        "The most partitions in all open transactions together.");
    dynamicLimit(
        "tidelog.max.fetch.session.partitions",
        1,
        "The most partitions in all fetch sessions together.");
    dynamicLimit(
        "tidelog.max.share.partitions",
        1,
        "The most partitions in share sessions, plus the loaded share partitions.");
    dynamicLimit(
        "tidelog.max.share.ranges",
        1,
        "The most ranges of in-flight records of all share partitions.");
    dynamicLimit(
        "tidelog.max.request.elements",
        100,
        "The most array elements, such as topics and partitions, in one request.");
    dynamicLimit(
        "tidelog.max.request.memory.bytes",
        65_536,
        "The most heap for one decoded request. Responses that list stored state share twice as much.");
    dynamicLimit(
        "tidelog.max.connection.memory.bytes",
        65_536,
        "The most heap for the requests in progress and the unsent responses of all connections.");
    dynamicLimit(
        "tidelog.max.login.memory.bytes",
        1_048_576,
        "The most heap for all connections that have not logged in.");
    add(
        "tidelog.max.request.decompressed.bytes",
        LONG,
        "1073741824",
        new Range(1, MAX_LONG, false),
        Effect.DYNAMIC,
        "The most that the batches of one Produce request may decompress to.");
  }

  private void topics() {
    section = Section.TOPICS;
    number(
        "num.partitions",
        INT,
        "1",
        1,
        MAX_INT,
        "Partitions of a new topic, unless the request gives a number.");
    define(
        "auto.create.topics.enable",
        BOOLEAN,
        "true",
        "Whether a Metadata request may create a topic.");
    define("delete.topic.enable", BOOLEAN, "true", "Whether topics may be deleted.");
    add(
        ConfigLookup.RETENTION_PAUSED,
        BOOLEAN,
        "false",
        null,
        Effect.DYNAMIC,
        "Turns off `retention.ms` in all topics, if it is true in the settings or as a dynamic config. A restore sets it if restored records have expired.");
  }

  private void topicDefaults() {
    section = Section.TOPIC_DEFAULTS;
    topic(
        "log.cleanup.policy",
        "cleanup.policy",
        LIST,
        "`delete` applies retention and `compact` applies compaction. An empty list keeps all records.");
    topic(
        "log.retention.ms",
        "retention.ms",
        LONG,
        null,
        "A segment is deleted when its records are older than this. -1 means no limit.");
    inUnit("log.retention.minutes", "retention.ms", MINUTE_MS, null);
    inUnit("log.retention.hours", "retention.ms", HOUR_MS, "168");
    topic(
        "log.retention.bytes",
        "retention.bytes",
        LONG,
        "Old segments are deleted when a partition is larger than this. -1 means no limit.");
    topic(
        "tidelog.retention.clock",
        "tidelog.retention.clock",
        STRING,
        "What `retention.ms` counts from: `record` is the largest timestamp in a segment, as in Kafka; `append` is the last write to the segment, so a record dated in the future does not delay retention.");
    topic("log.segment.bytes", "segment.bytes", INT, "The largest size of a segment.");
    topic(
        "log.roll.ms",
        "segment.ms",
        LONG,
        null,
        "A new segment starts when a record is this much newer than the first batch of the active segment.");
    inUnit("log.roll.hours", "segment.ms", HOUR_MS, "168");
    topic(
        "log.roll.jitter.ms",
        "segment.jitter.ms",
        LONG,
        null,
        "A random time up to this is subtracted from `segment.ms` for each segment.");
    inUnit("log.roll.jitter.hours", "segment.jitter.ms", HOUR_MS, "0");
    topic(
        "log.index.size.max.bytes",
        "segment.index.bytes",
        INT,
        "The largest size of an index file.");
    topic(
        "log.index.interval.bytes",
        "index.interval.bytes",
        INT,
        "Bytes of a segment per index entry.");
    topic(
        "log.segment.delete.delay.ms",
        "file.delete.delay.ms",
        LONG,
        "How long the files of a deleted segment or a moved partition stay on disk.");
    topic(
        ServerSettings.DURABILITY,
        ServerSettings.DURABILITY,
        STRING,
        "fsync",
        "What an acknowledgement means, for acks=1 and acks=all. With `fsync` the record is on disk, and consumers wait for that too. With `page-cache` it survives a broker crash, but not a power cut. A cluster's node that starts with `fsync` [uses it for all topics](../operate/durability.md#in-a-cluster).");
    topic(
        "log.flush.interval.messages",
        "flush.messages",
        LONG,
        "With `page-cache` durability, the log is synced to disk after this many records. It has no effect with `fsync`.");
    topic(
        "log.flush.interval.ms",
        "flush.ms",
        LONG,
        null,
        "With `page-cache` durability, the log is synced to disk after this time. It has no effect with `fsync`.");
    add(
        new Setting(
            Section.STORAGE,
            "log.flush.scheduler.interval.ms",
            LONG,
            "3000",
            new Range(1, MAX_LONG, false),
            Effect.STATIC,
            "flush.ms",
            1,
            "How often logs are checked against `flush.ms`. If it is set, it is also the default of `flush.ms`, as in Kafka."));
    topic(
        "message.max.bytes",
        "max.message.bytes",
        INT,
        "The largest record batch that a producer may send.");
    topic(
        "max.decompressed.message.bytes",
        "max.decompressed.message.bytes",
        INT,
        "The largest size of a record after decompression. The limit is never more than an eighth of the heap or 64 MiB.");
    topic(
        "compression.type",
        "compression.type",
        STRING,
        "The codec of stored batches. `producer` keeps the producer's codec.");
    topic(
        "compression.gzip.level",
        "compression.gzip.level",
        INT,
        "The level if the broker recompresses a batch with gzip.");
    topic(
        "compression.lz4.level",
        "compression.lz4.level",
        INT,
        "The level if the broker recompresses a batch with lz4.");
    topic(
        "compression.zstd.level",
        "compression.zstd.level",
        INT,
        "The level if the broker recompresses a batch with zstd.");
    topic(
        "log.message.timestamp.type",
        "message.timestamp.type",
        STRING,
        "Whether records keep the producer's timestamp or get the time of the append.");
    topic(
        "log.message.timestamp.before.max.ms",
        "message.timestamp.before.max.ms",
        LONG,
        "A record whose timestamp is further in the past than this is rejected.");
    topic(
        "log.message.timestamp.after.max.ms",
        "message.timestamp.after.max.ms",
        LONG,
        "A record whose timestamp is further in the future than this is rejected.");
    topic(
        "tidelog.batch.validation",
        "tidelog.batch.validation",
        STRING,
        "How much of a produced batch is checked: `full` reads every record, as in Kafka; `header` checks the header and the CRC, which saves decompression. A batch is still read in full on a compacted topic, or if `compression.type` or `message.timestamp.before.max.ms` applies to its records.");
    topic(
        "tidelog.schema.validation",
        "tidelog.schema.validation",
        STRING,
        "The parts of a record that need the id of a schema which the [registry](../operate/registry.md#reject-records-without-a-schema) has for the topic.");
    topic(
        "log.cleaner.min.cleanable.ratio",
        "min.cleanable.dirty.ratio",
        DOUBLE,
        "A log is compacted when more than this fraction of its bytes has not been compacted yet.");
    topic(
        "log.cleaner.min.compaction.lag.ms",
        "min.compaction.lag.ms",
        LONG,
        "A record is not compacted until it is this old.");
    topic(
        "log.cleaner.max.compaction.lag.ms",
        "max.compaction.lag.ms",
        LONG,
        "A log with an uncompacted record of this age is compacted, whatever its dirty ratio.");
    topic(
        "log.cleaner.delete.retention.ms",
        "delete.retention.ms",
        LONG,
        "How long tombstones and transaction markers stay after the first compaction that reaches them.");
  }

  private void cleaner() {
    section = Section.CLEANER;
    CleanerSettings engine = CleanerSettings.DEFAULTS;
    define(
        "log.cleaner.enable",
        BOOLEAN,
        "true",
        "With `false`, logs are compacted only when a program that embeds the engine asks for it.");
    cleaner(
        "log.cleaner.threads",
        INT,
        engine.threads(),
        0,
        MAX_INT,
        "Logs that are compacted at the same time, each on its own thread. 0 is valid only at startup, and turns the cleaner off.");
    cleaner(
        "log.cleaner.dedupe.buffer.size",
        LONG,
        engine.keyBytes(),
        1,
        MAX_LONG,
        "The most off-heap memory for keys. Only as much as the dirty offsets need is allocated.");
    cleaner(
        "log.cleaner.io.buffer.load.factor",
        DOUBLE,
        engine.keyLoad(),
        0,
        1,
        "The largest fraction of that memory that is filled.");
    cleaner(
        "log.cleaner.io.buffer.size",
        INT,
        engine.writeBytes(),
        0,
        MAX_INT,
        "Half of this size is used to buffer writes.");
    cleaner(
        "log.cleaner.io.max.bytes.per.second",
        DOUBLE,
        engine.maxBytesPerSecond(),
        1,
        MAX_LONG,
        "The limit for reads and writes together.");
    cleaner(
        "log.cleaner.backoff.ms",
        LONG,
        engine.backoffMs(),
        0,
        MAX_LONG,
        "The time between checks for a log to compact.");
  }

  private void metadata() {
    section = Section.METADATA;
    number(
        "metadata.log.segment.bytes",
        INT,
        "1073741824",
        8 << 20,
        MAX_INT,
        "The largest size of a metadata log segment.");
    number(
        "metadata.log.segment.ms",
        LONG,
        "604800000",
        1,
        MAX_LONG,
        "A new metadata log segment starts after this time.");
    number(
        "metadata.log.max.record.bytes.between.snapshots",
        LONG,
        "20971520",
        1,
        MAX_LONG,
        "A snapshot is written after this many bytes of metadata records. It replaces the log before it.");
    number(
        "metadata.log.max.snapshot.interval.ms",
        LONG,
        "3600000",
        0,
        MAX_LONG,
        "A snapshot is written after this time, if the metadata changed. 0 turns this off.");
  }

  /** Kafka's group coordinator reads and validates these. */
  private void groups() {
    section = Section.GROUPS;
    define(
        "group.coordinator.rebalance.protocols",
        LIST,
        "classic,consumer,streams",
        "The enabled group protocols. As in Kafka, `share` has no effect here: `share.version` turns share groups on.");
    define("group.coordinator.threads", INT, "4", "Threads that process group requests.");
    define(
        "group.coordinator.background.threads",
        INT,
        "2",
        "Threads that compute assignments and resolve regular expressions.");
    define(
        "group.coordinator.append.linger.ms",
        INT,
        "-1",
        "How long the coordinator collects records before it writes them. -1 adapts to the load.");
    define(
        "group.coordinator.cached.buffer.max.bytes",
        INT,
        "1048588",
        "The largest write buffer that the coordinator keeps for reuse. With less than 200 MiB of heap it keeps none.");
    define(
        "offsets.topic.num.partitions",
        INT,
        "50",
        "Partitions of `__consumer_offsets` when it is created.");
    define(
        "offsets.topic.segment.bytes",
        INT,
        "104857600",
        "The segment size of `__consumer_offsets` when it is created.");
    define(
        "offsets.topic.compression.codec",
        INT,
        "0",
        "The id of the codec for `__consumer_offsets`. 0 means no compression.");
    define(
        "offsets.load.buffer.size",
        INT,
        "5242880",
        "The read size for loading `__consumer_offsets`.");
    define(
        "offsets.commit.timeout.ms",
        INT,
        "5000",
        "The timeout for a write of the group coordinator.");
    define(
        "offsets.retention.minutes",
        INT,
        "10080",
        "How long committed offsets stay once they are no longer in use. If it is not set, a group also keeps them while its unread records remain.");
    define(
        "offsets.retention.check.interval.ms",
        LONG,
        "600000",
        "How often expired offsets are removed.");
    define(
        "offset.metadata.max.bytes",
        INT,
        "4096",
        "The largest metadata string of a committed offset.");
    define(
        "group.initial.rebalance.delay.ms",
        INT,
        "3000",
        "How long a new classic group waits for more members.");
    define(
        "group.min.session.timeout.ms",
        INT,
        "6000",
        "The shortest session timeout in a classic group.");
    define(
        "group.max.session.timeout.ms",
        INT,
        "1800000",
        "The longest session timeout in a classic group.");
    define("group.max.size", INT, "2147483647", "The most members of a classic group.");
    groupProtocol("group.consumer.", "2147483647");
    define(
        "group.consumer.assignors",
        LIST,
        "uniform,range",
        "The server-side assignors. The first is the default.");
    define(
        "group.consumer.migration.policy",
        STRING,
        "bidirectional",
        "In which directions a live group may convert between the classic and consumer protocols.");
    define(
        "group.consumer.regex.refresh.interval.ms",
        INT,
        "600000",
        "How often subscriptions by regular expression are resolved again.");
    groupProtocol("group.streams.", "2147483647");
    define(
        "group.streams.assignors", LIST, "sticky", "The task assignors. The first is the default.");
    define(
        "group.streams.topology.description.plugin.class",
        ConfigDef.Type.CLASS,
        null,
        "The class that stores the topology descriptions of streams groups. If it is not on the class path, the node logs a warning and stores none.");
    define(
        "group.streams.initial.rebalance.delay.ms",
        INT,
        "3000",
        "How long a new streams group waits for more members.");
    define("group.streams.num.standby.replicas", INT, "0", "Standby copies of each task.");
    define(
        "group.streams.max.standby.replicas",
        INT,
        "2",
        "The upper bound for a group's own number of standby copies.");
    define(
        "group.streams.num.warmup.replicas",
        INT,
        "2",
        "Warm-up tasks that may run at the same time.");
    define(
        "group.streams.max.warmup.replicas",
        INT,
        "20",
        "The upper bound for a group's own number of warm-up tasks.");
    define(
        "group.streams.acceptable.recovery.lag",
        LONG,
        "10000",
        "The lag up to which a warm-up task counts as caught up.");
    define(
        "group.streams.task.offset.interval.ms",
        INT,
        "60000",
        "How often members report their task offsets.");
    define(
        "group.streams.min.task.offset.interval.ms",
        INT,
        "15000",
        "The lower bound for a group's own reporting interval.");
    define(
        "group.streams.rack.aware.assignment.tags",
        LIST,
        "",
        "The client tags for rack-aware task assignment.");
  }

  private void shareGroups() {
    groupProtocol("group.share.", "200");
    define("group.share.assignors", LIST, "simple", "The assignor of share groups.");
    define(
        "group.share.initialize.retry.interval.ms",
        INT,
        "30000",
        "How long the group coordinator waits before it repeats the initialization of a share partition.");
    withBounds(
        "record.lock.duration.ms",
        "30000",
        "15000",
        "60000",
        "How long a consumer may hold a record before it is delivered again.");
    withBounds("delivery.count.limit", "5", "2", "10", "The most deliveries of a record.");
    withBounds(
        "partition.max.record.locks",
        "2000",
        "100",
        "4000",
        "The most records that a share partition has in flight.");
    define(
        "group.share.max.share.sessions", INT, "2000", "The most share sessions on this broker.");
    define(
        "errors.deadletterqueue.topic.name.prefix",
        STRING,
        "dlq.",
        "What the name of a dead-letter topic must begin with.");
    define(
        "errors.deadletterqueue.auto.create.topics.enable",
        BOOLEAN,
        "false",
        "Whether a missing dead-letter topic is created.");
    define(
        "share.coordinator.threads",
        INT,
        "1",
        "Threads that read and write the state of share groups.");
    define(
        "share.coordinator.append.linger.ms",
        INT,
        "-1",
        "`group.coordinator.append.linger.ms` for the share coordinator.");
    define(
        "share.coordinator.cached.buffer.max.bytes",
        INT,
        "1048588",
        "`group.coordinator.cached.buffer.max.bytes` for the share coordinator.");
    define(
        "share.coordinator.write.timeout.ms",
        INT,
        "5000",
        "The timeout for a write of the share coordinator.");
    define(
        "share.coordinator.load.buffer.size",
        INT,
        "5242880",
        "The read size for loading `__share_group_state`.");
    define(
        "share.coordinator.snapshot.update.records.per.snapshot",
        INT,
        "500",
        "Updates of a share partition between two snapshots of its state.");
    define(
        "share.coordinator.cold.partition.snapshot.interval.ms",
        INT,
        "300000",
        "How often an idle share partition gets a snapshot, so that older records can be deleted.");
    define(
        "share.coordinator.state.topic.prune.interval.ms",
        INT,
        "300000",
        "How often records that a snapshot has replaced are deleted.");
    define(
        "share.coordinator.state.topic.num.partitions",
        INT,
        "50",
        "Partitions of `__share_group_state` when it is created.");
    define(
        "share.coordinator.state.topic.segment.bytes",
        INT,
        "104857600",
        "The segment size of `__share_group_state` when it is created.");
    define(
        "share.coordinator.state.topic.compression.codec",
        INT,
        "0",
        "The id of the codec for `__share_group_state`. 0 means no compression.");
  }

  /** The default of a share group's config, and the bounds for a group's own value. */
  private void withBounds(String name, String usual, String min, String max, String doc) {
    define("group.share.".concat(name), INT, usual, doc);
    define("group.share.min.".concat(name), INT, min, "The lower bound for a group's own value.");
    define("group.share.max.".concat(name), INT, max, "The upper bound for a group's own value.");
  }

  /** The settings that consumer groups, streams groups and share groups have in common. */
  private void groupProtocol(String prefix, String maxSize) {
    define(
        prefix.concat("session.timeout.ms"),
        INT,
        "45000",
        "A member is removed after this time without a heartbeat.");
    define(
        prefix.concat("min.session.timeout.ms"),
        INT,
        "45000",
        "The lower bound for a group's own session timeout.");
    define(
        prefix.concat("max.session.timeout.ms"),
        INT,
        "60000",
        "The upper bound for a group's own session timeout.");
    define(
        prefix.concat("heartbeat.interval.ms"), INT, "5000", "How often members send a heartbeat.");
    define(
        prefix.concat("min.heartbeat.interval.ms"),
        INT,
        "5000",
        "The lower bound for a group's own heartbeat interval.");
    define(
        prefix.concat("max.heartbeat.interval.ms"),
        INT,
        "15000",
        "The upper bound for a group's own heartbeat interval.");
    define(
        prefix.concat("assignment.interval.ms"),
        INT,
        "1000",
        "The shortest time between two assignments of a group.");
    define(
        prefix.concat("min.assignment.interval.ms"),
        INT,
        "0",
        "The lower bound for a group's own assignment interval.");
    define(
        prefix.concat("max.assignment.interval.ms"),
        INT,
        "15000",
        "The upper bound for a group's own assignment interval.");
    define(
        prefix.concat("assignor.offload.enable"),
        BOOLEAN,
        "true",
        "Whether assignments are computed on the background threads.");
    define(prefix.concat("max.size"), INT, maxSize, "The most members of a group.");
  }

  /** Kafka's transaction config classes validate these. */
  private void transactions() {
    section = Section.TRANSACTIONS;
    define(
        "transaction.max.timeout.ms",
        INT,
        "900000",
        "The longest transaction timeout that a producer may request.");
    define(
        "transaction.abort.timed.out.transaction.cleanup.interval.ms",
        INT,
        "10000",
        "How often timed-out transactions are aborted.");
    define(
        "transactional.id.expiration.ms",
        INT,
        "604800000",
        "An unused transactional id is removed after this time.");
    define(
        "transaction.remove.expired.transaction.cleanup.interval.ms",
        INT,
        "3600000",
        "How often expired transactional ids are removed.");
    define(
        "transaction.state.log.num.partitions",
        INT,
        "50",
        "Partitions of `__transaction_state` when it is created.");
    define(
        "transaction.state.log.segment.bytes",
        INT,
        "104857600",
        "The segment size of `__transaction_state` when it is created.");
    define(
        "transaction.state.log.load.buffer.size",
        INT,
        "5242880",
        "The read size for loading `__transaction_state`.");
    add(
        "transaction.partition.verification.enable",
        BOOLEAN,
        "true",
        null,
        Effect.DYNAMIC,
        "Whether a transactional write is rejected unless its partition was added to the transaction.");
    define(
        "tidelog.transaction.sync.enable",
        BOOLEAN,
        "true",
        "Whether the records of `__transaction_state` and ABORT markers are synced to disk before they commit. Without that, a power cut can leave a transaction open or expose aborted records, as in Kafka. `false` takes effect only if the broker starts with `tidelog.durability=page-cache`.");
    define(
        "add.partitions.to.txn.retry.backoff.ms",
        INT,
        "20",
        "The time between attempts to add a partition while the previous transaction is still ending.");
    define(
        "add.partitions.to.txn.retry.backoff.max.ms",
        INT,
        "100",
        "How long those attempts continue, and how long a client's request waits for the markers.");
    topic(
        "producer.id.expiration.ms",
        "producer.id.expiration.ms",
        INT,
        "A partition forgets an idle producer id after this time. A topic cannot override it.");
  }

  /** Startup rejects a value that needs a second node. */
  private void nodes() {
    section = Section.NODES;
    define("process.roles", LIST, "broker,controller", "`broker`, `controller` or both.");
    define(
        "controller.quorum.voters",
        LIST,
        "",
        "The controllers of a static quorum, as `ID@HOST:PORT`.");
    define(
        "controller.quorum.bootstrap.servers",
        LIST,
        "",
        "Controllers of a dynamic quorum, as `HOST:PORT`.");
    define(
        "controller.quorum.auto.join.enable",
        BOOLEAN,
        "false",
        "Whether this controller adds itself to a dynamic quorum at startup.");
    define(
        "tidelog.create.topics",
        STRING,
        null,
        "Topics that startup creates if they are missing, as `NAME[:PARTITIONS[:REPLICAS]][:CONFIG=VALUE]...`, separated by commas. See [Topics at startup](../start/settings.md#topics-at-startup).");
    define(
        "tidelog.default.cluster.id",
        STRING,
        null,
        "Replaces a missing `cluster.id` on a new node. A node of a cluster logs a warning. The [container image](../start/container.md) sets it.");
    define(
        "tidelog.cluster.enable",
        BOOLEAN,
        "false",
        "Runs as a node of a cluster even if the settings name no other node.");
    define(
        "inter.broker.listener.name",
        STRING,
        null,
        "The listener on which brokers reach each other.");
    define(
        "security.inter.broker.protocol",
        STRING,
        "PLAINTEXT",
        "Names that listener, if `inter.broker.listener.name` is not set.");
    number(
        "default.replication.factor",
        INT,
        "1",
        1,
        MAX_INT,
        "Replicas of a new topic, unless the request gives a number. A cluster with fewer brokers than the default uses one replica on each.");
    number(
        "offsets.topic.replication.factor",
        SHORT,
        "1",
        1,
        Short.MAX_VALUE,
        "Replicas of `__consumer_offsets`.");
    number(
        "transaction.state.log.replication.factor",
        SHORT,
        "1",
        1,
        Short.MAX_VALUE,
        "Replicas of `__transaction_state`.");
    number(
        "transaction.state.log.min.isr",
        INT,
        "1",
        1,
        MAX_INT,
        "`min.insync.replicas` of `__transaction_state`.");
    add(
        new Setting(
            section,
            "min.insync.replicas",
            INT,
            "1",
            new Range(1, MAX_INT, false),
            Effect.DYNAMIC,
            "min.insync.replicas",
            1,
            "The fewest in-sync replicas with which a produce with `acks=all` is accepted. With `tidelog.durability=fsync`, the default, `acks=1` also waits for the commit and can get NOT_ENOUGH_REPLICAS. With `page-cache` it waits only for the leader."));
  }

  private void cluster() {
    section = Section.CLUSTER;
    Range replicas = new Range(1, Short.MAX_VALUE, false);
    add(
        SHARE_STATE_REPLICAS,
        SHORT,
        "1",
        replicas,
        Effect.CLUSTER,
        "Replicas of `__share_group_state`. The default follows `offsets.topic.replication.factor`.");
    add(
        SHARE_STATE_MIN_ISR,
        SHORT,
        "1",
        replicas,
        Effect.CLUSTER,
        "`min.insync.replicas` of `__share_group_state`. The default follows `transaction.state.log.min.isr`.");
    inCluster("broker.rack", STRING, null, "The rack of this broker.");
    inCluster(
        "metadata.log.dir",
        STRING,
        null,
        "The directory of the metadata log. By default it is the first of `log.dirs`.");
    inCluster(
        "metadata.max.retention.bytes",
        LONG,
        "104857600",
        "Older metadata segments and snapshots are deleted above this size.");
    inCluster(
        "metadata.max.retention.ms",
        LONG,
        "604800000",
        "Metadata segments and snapshots that a snapshot replaces are deleted after this time.");
    inCluster(
        "sasl.mechanism.inter.broker.protocol",
        STRING,
        "GSSAPI",
        "The SASL mechanism with which this node logs in to brokers.");
    inCluster(
        "sasl.mechanism.controller.protocol",
        STRING,
        "GSSAPI",
        "The SASL mechanism with which this node logs in to controllers.");
    inCluster(
        "broker.heartbeat.interval.ms",
        INT,
        "2000",
        1,
        "The time between the heartbeats of a broker.");
    inCluster(
        "broker.session.timeout.ms",
        INT,
        "9000",
        1,
        "The controller fences a broker after this time without a heartbeat.");
    inCluster(
        "controller.socket.timeout.ms",
        INT,
        "30000",
        1,
        "How long a node waits for the active controller's response, before it repeats the request on a new connection.");
    inCluster(
        "tidelog.disk.hang.timeout.ms",
        INT,
        "10000",
        0,
        "A broker whose disk completes no write for this long hands over the partitions that other in-sync replicas can serve. 0 turns the hand-over off.");
    inCluster(
        "controlled.shutdown.enable",
        BOOLEAN,
        "true",
        "Whether shutdown first moves leadership to other brokers.");
    inCluster(
        "controller.quorum.election.timeout.ms",
        INT,
        "1000",
        0,
        "How long an election waits for votes.");
    inCluster(
        "controller.quorum.election.backoff.max.ms",
        INT,
        "1000",
        0,
        "The longest pause between elections.");
    inCluster(
        "controller.quorum.fetch.timeout.ms",
        INT,
        "2000",
        0,
        "A voter starts an election after this time without a response from the leader.");
    inCluster(
        "controller.quorum.fetch.max.bytes",
        INT,
        "1048576",
        1,
        "The most bytes in one fetch of the metadata log.");
    inCluster(
        "controller.quorum.fetch.snapshot.max.bytes",
        INT,
        "1048576",
        1,
        "The most bytes in one fetch of a metadata snapshot.");
    inCluster(
        "controller.quorum.request.timeout.ms",
        INT,
        "2000",
        0,
        "How long a Raft request waits for its response.");
    inCluster(
        "controller.quorum.retry.backoff.ms",
        INT,
        "20",
        0,
        "The pause before a failed Raft request is repeated.");
    inCluster(
        "controller.quorum.append.linger.ms",
        INT,
        "25",
        0,
        "How long the active controller collects records for one write.");
    inCluster(
        "metadata.max.idle.interval.ms",
        INT,
        "500",
        0,
        "The time between the empty records that the active controller writes; 0 turns them off.");
    inCluster(
        "auto.leader.rebalance.enable",
        BOOLEAN,
        "true",
        "Whether the active controller moves leadership back to preferred replicas.");
    inCluster(
        "leader.imbalance.check.interval.seconds",
        LONG,
        "300",
        1,
        "The time between the checks for partitions that their preferred replica does not lead.");
    inCluster(
        "unclean.leader.election.interval.ms",
        LONG,
        "300000",
        "The time between the checks for partitions without a leader whose topic now allows an unclean election.");
    inCluster(
        "replica.lag.time.max.ms",
        LONG,
        "30000",
        1,
        "A follower leaves the ISR after this time behind the leader.");
    inCluster(
        "replica.fetch.wait.max.ms",
        INT,
        "500",
        0,
        "How long a follower's fetch waits for records.");
    inCluster(
        "replica.fetch.min.bytes", INT, "1", 0, "The bytes that a follower's fetch waits for.");
    inCluster(
        "replica.fetch.max.bytes",
        INT,
        "1048576",
        0,
        "The most bytes of one partition in a follower's fetch.");
    inCluster(
        "replica.fetch.response.max.bytes",
        INT,
        "10485760",
        0,
        "The most bytes in a follower's fetch.");
    inCluster("replica.fetch.backoff.ms", INT, "1000", 0, "A follower's pause after an error.");
    inCluster(
        "replica.socket.timeout.ms", INT, "30000", 1, "How long a follower waits for a response.");
    inCluster(
        "replica.socket.receive.buffer.bytes",
        INT,
        "65536",
        -1,
        "The receive buffer of a follower's connection. -1 leaves it to the operating system.");
    inCluster(
        "replica.high.watermark.checkpoint.interval.ms",
        LONG,
        "5000",
        1,
        "The time between checkpoints of the high watermarks.");
    inCluster(
        "replica.selector.class",
        STRING,
        null,
        "Chooses the replica that a consumer reads. With `org.apache.kafka.common.replica.RackAwareReplicaSelector` it is one in the consumer's `client.rack`.");
    add(
        "num.replica.fetchers",
        INT,
        "1",
        new Range(1, MAX_INT, false),
        Effect.CLUSTER_DYNAMIC,
        "Fetcher threads for each leader.");
    throttle(
        "leader.replication.throttled.rate",
        Effect.CLUSTER_DYNAMIC,
        "The bytes per second that the broker sends for the replicas in a topic's `leader.replication.throttled.replicas`.");
    throttle(
        "follower.replication.throttled.rate",
        Effect.CLUSTER_DYNAMIC,
        "The bytes per second that the broker fetches for the replicas in a topic's `follower.replication.throttled.replicas`.");
    add(
        new Setting(
            section,
            "unclean.leader.election.enable",
            BOOLEAN,
            "false",
            null,
            Effect.CLUSTER_DYNAMIC,
            "unclean.leader.election.enable",
            1,
            "Whether a replica outside the ISR may become leader, which loses records."));
  }

  /** Listed because a topic config inherits them, or because Kafka's own file sets them. */
  private void withoutEffect() {
    section = Section.WITHOUT_EFFECT;
    unused("log.preallocate", "preallocate", BOOLEAN, "false", "Segments are not preallocated.");
    unused(
        "transaction.two.phase.commit.enable",
        null,
        BOOLEAN,
        "false",
        "Two-phase commit is not supported.");
    for (String pool : List.of("thread.pool.size", "follower.thread.pool.size")) {
      add(
          "remote.log.manager." + pool,
          INT,
          "2",
          new Range(1, MAX_INT, false),
          Effect.NONE,
          "Followers of tiered partitions need no threads of their own.");
    }
    unused("metric.reporters", null, LIST, "", "No metrics reporter is loaded.");
  }

  private void define(String name, ConfigDef.Type type, String defaultValue, String doc) {
    add(name, type, defaultValue, null, Effect.STATIC, doc);
  }

  private void number(
      String name, ConfigDef.Type type, String defaultValue, long min, long max, String doc) {
    add(name, type, defaultValue, new Range(min, max, false), Effect.STATIC, doc);
  }

  private void inCluster(String name, ConfigDef.Type type, String defaultValue, String doc) {
    add(name, type, defaultValue, null, Effect.CLUSTER, doc);
  }

  private void inCluster(
      String name, ConfigDef.Type type, String defaultValue, long min, String doc) {
    Range range = new Range(min, type == INT ? MAX_INT : MAX_LONG, false);
    add(name, type, defaultValue, range, Effect.CLUSTER, doc);
  }

  /** A limit that {@link Limits} derives if it is -1. */
  private void derived(String name, ConfigDef.Type type, long min, String doc) {
    add(
        name,
        type,
        "-1",
        new Range(min, type == INT ? MAX_INT : MAX_LONG, true),
        Effect.STATIC,
        doc);
  }

  private void dynamicLimit(String name, long min, String doc) {
    add(name, LONG, "-1", new Range(min, MAX_LONG, true), Effect.DYNAMIC, doc);
  }

  private void threads(String name, int defaultValue, String doc) {
    Range range = new Range(1, MAX_INT, false);
    add(name, INT, Integer.toString(defaultValue), range, Effect.DYNAMIC, doc);
  }

  private void throttle(String name, Effect effect, String doc) {
    add(name, LONG, Long.toString(MAX_LONG), null, effect, doc);
  }

  private void connectionLimit(String name, String doc) {
    add(name, INT, "2147483647", new Range(0, MAX_INT, false), Effect.DYNAMIC, doc);
  }

  private void cleaner(
      String name, ConfigDef.Type type, Number defaultValue, long min, long max, String doc) {
    add(name, type, defaultValue.toString(), new Range(min, max, false), Effect.DYNAMIC, doc);
  }

  /** The storage engine owns the default and the valid values of a topic config. */
  private void topic(String name, String topicConfig, ConfigDef.Type type, String doc) {
    topic(name, topicConfig, type, LogSettings.NAMES.get(topicConfig), doc);
  }

  private void topic(
      String name, String topicConfig, ConfigDef.Type type, String defaultValue, String doc) {
    add(new Setting(section, name, type, defaultValue, null, Effect.DYNAMIC, topicConfig, 1, doc));
  }

  private void inUnit(String name, String topicConfig, long unitMs, String defaultValue) {
    Range anyInt = new Range(Integer.MIN_VALUE, MAX_INT, false);
    String doc =
        "The same in a larger unit. It applies if the setting in a smaller unit is not set.";
    add(
        new Setting(
            section, name, INT, defaultValue, anyInt, Effect.STATIC, topicConfig, unitMs, doc));
  }

  private void unused(
      String name, String topicConfig, ConfigDef.Type type, String defaultValue, String doc) {
    add(new Setting(section, name, type, defaultValue, null, Effect.NONE, topicConfig, 1, doc));
  }

  private void add(
      String name,
      ConfigDef.Type type,
      String defaultValue,
      Range range,
      Effect effect,
      String doc) {
    add(new Setting(section, name, type, defaultValue, range, effect, null, 1, doc));
  }

  private void add(Setting setting) {
    byName.put(setting.name(), setting);
    if (setting.topicConfig() != null) {
      byTopicConfig.putIfAbsent(setting.topicConfig(), new ArrayList<>());
      byTopicConfig.get(setting.topicConfig()).add(setting);
    }
  }
}
