package io.tidelog.config;

import io.tidelog.storage.limit.Limit;
import io.tidelog.storage.runtime.Platform;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.LongSupplier;
import org.slf4j.LoggerFactory;

/**
 * The limits of one node. All kinds of stored state share one pool of heap. The other limits are
 * parts of the heap or of the file descriptors. docs/reference/limits.md lists the defaults, and a
 * test compares the two. Thread-safe.
 */
public final class Limits {
  private static final long KIB = 1 << 10;

  /** What a broker with running coordinators needs before it holds anything for clients. */
  private static final long IDLE_HEAP_BYTES = 20L << 20;

  /** The idle broker, the coordinators' write buffers, and the least that requests need. */
  private static final long WORKING_HEAP_BYTES = 128L << 20;

  private static final int PARTITION_BYTES = 4608;

  /** What a partition takes on a node that has no replica of it. */
  private static final int METADATA_OF_PARTITION_BYTES = 512;

  private static final String PREFIX = "tidelog.max.";
  private static final String RAISE = "raise the limit and the heap.";

  private final ServerSettings settings;
  private final SystemLimits system;
  private final Limit.Reporting reporting;
  private final List<Limit> all = new ArrayList<>();

  /** The heap that the limits share. */
  private final long heap;

  private final long connectionsInHeap;
  private final Descriptors descriptors;
  private final long defaultPoolBytes;
  private final Limit connections;
  private final Limit pool;
  private final Limit schemaBytes;
  private final Limit remoteSegmentBytes;
  private final Limit partitions;
  private final Limit segments;
  private final Limit metadataBytes;
  private final Limit producerStates;
  private final Limit groups;
  private final Limit groupMemberBytes;
  private final Limit committedOffsetBytes;
  private final Limit transactionalIds;
  private final Limit transactionPartitions;
  private final Limit fetchSessions;
  private final Limit fetchSessionPartitions;
  private final Limit sharePartitions;
  private final Limit shareRanges;
  private final Limit requestElements;
  private final Limit requestMemoryBytes;
  private final Limit requestDecompressedBytes;
  private final Limit connectionMemoryBytes;
  private final Limit loginMemoryBytes;
  private final FailoverReserve groupReserve;
  private final FailoverReserve transactionReserve;

  /** Guarded by this, like the next field. */
  private Map<String, String> configs;

  private long partitionsElsewhere;

  /** The limits of a broker in this process, which log their rejections. */
  public static Limits of(ServerSettings settings, Platform platform) {
    return new Limits(
        settings,
        SystemLimits.ofThisProcess(),
        new Limit.Reporting(LoggerFactory.getLogger(Limits.class)::warn, platform::nanoTime));
  }

  /**
   * How a broker in this process has divided its descriptors, if it started with these settings.
   */
  static Descriptors descriptorsAtStartup(ServerSettings settings) {
    Limit.Reporting silent = new Limit.Reporting(_ -> {}, () -> 0);
    return new Limits(settings, SystemLimits.ofThisProcess(), silent).descriptors;
  }

  public Limits(ServerSettings settings, SystemLimits system, Limit.Reporting reporting) {
    this.settings = settings;
    this.system = system;
    this.reporting = reporting;
    heap = Math.max(system.heapBytes() / 3, system.heapBytes() - IDLE_HEAP_BYTES);
    connectionsInHeap = heap / ((hasTlsListener() ? 160 : 16) * KIB);
    descriptors = new Descriptors(settings, system, connectionsInHeap, heap / (8 * KIB));
    defaultPoolBytes =
        Math.max(
            heap * 2 / 5,
            Math.min((system.heapBytes() - WORKING_HEAP_BYTES) * 3 / 4, heap * 7 / 10));
    String smaller = "Send fewer or smaller requests, or " + RAISE;
    connections =
        define(
            "connections",
            "max.connections",
            "Close connections, or raise the heap and ulimit -n, or the setting if you have set it.");
    connections.setMax(connectionsWith(settings.integer("max.connections")));
    pool = define("state_bytes", "Raise the heap, or the setting if you have set it.");
    partitions = kind("partitions", PARTITION_BYTES, "Delete topics");
    segments = kind("segments", 1280, "Raise segment.ms and segment.bytes, lower retention");
    metadataBytes =
        kind("metadata_bytes", 1, "Delete configs, ACLs, quotas, credentials or tokens");
    producerStates =
        kind("producer_states", 248, "Reuse producers, lower producer.id.expiration.ms");
    groups = kind("groups", 1536, "Delete groups");
    groupMemberBytes = kind("group_member_bytes", 1, "Stop consumers");
    committedOffsetBytes =
        kind(
            "committed_offset_bytes",
            1,
            "Delete groups, restart with a lower offsets.retention.minutes");
    transactionalIds =
        kind(
            "transactional_ids",
            224,
            "Reuse transactional ids, restart with a lower transactional.id.expiration.ms");
    transactionPartitions = kind("transaction_partitions", 384, "End open transactions");
    String fullFetches = "The client sends full fetches instead.";
    fetchSessions =
        define("fetch_sessions", "max.incremental.fetch.session.cache.slots", fullFetches);
    fetchSessions.setMax(settings.number(fetchSessions.setting()));
    fetchSessionPartitions =
        add(
            pool.newKind(
                "fetch_session_partitions",
                "tidelog.max.fetch.session.partitions",
                fullFetches,
                256));
    sharePartitions = kind("share_partitions", 1024, "Stop share consumers");
    shareRanges = kind("share_ranges", 128, "Acknowledge records sooner");
    // A registry holds two copies of its schemas while it reloads them.
    schemaBytes =
        add(
            pool.newKind(
                "schema_bytes",
                pool.setting(),
                "Delete schemas permanently, or raise the heap.",
                2));
    remoteSegmentBytes =
        add(
            pool.newKind(
                "remote_segment_bytes",
                pool.setting(),
                "Raise segment.bytes or lower retention of tiered topics, or raise the heap.",
                1));
    requestElements = define("request_elements", "Send smaller requests, or " + RAISE);
    requestMemoryBytes = define("request_memory_bytes", smaller);
    requestDecompressedBytes =
        define("request_decompressed_bytes", "Send smaller requests, or raise the setting.");
    connectionMemoryBytes = define("connection_memory_bytes", smaller);
    loginMemoryBytes = define("login_memory_bytes", "Find the client in the log, or " + RAISE);
    groupReserve = new FailoverReserve(groups, groupMemberBytes, committedOffsetBytes);
    transactionReserve = new FailoverReserve(transactionalIds, transactionPartitions);
    configure(Map.of());
  }

  /** Whether a setting is one of those that {@link #configure} reads. */
  public static boolean isDynamic(String name) {
    return name.startsWith(PREFIX)
        && BrokerConfigDef.find(name)
            .filter(row -> row.effect() == Setting.Effect.DYNAMIC)
            .isPresent();
  }

  /**
   * Applies the broker configs that are in effect. The startup setting replaces one that is missing
   * or invalid. A lower limit removes nothing that exists.
   */
  public synchronized void configure(Map<String, String> values) {
    configs = values;
    set(pool, defaultPoolBytes);
    setPartitions();
    for (Limit kind :
        List.of(
            segments,
            producerStates,
            groups,
            committedOffsetBytes,
            transactionalIds,
            transactionPartitions,
            sharePartitions,
            shareRanges)) {
      setKind(kind, Long.MAX_VALUE);
    }
    // Snapshots copy the metadata, rebalances copy the members, and sessions are only a cache.
    setKind(metadataBytes, heap / 12);
    setKind(groupMemberBytes, heap / 5);
    setKind(fetchSessionPartitions, heap / (8 * KIB));
    set(requestElements, Math.min(heap / (6 * KIB), 500_000));
    set(requestMemoryBytes, heap / 8);
    requestDecompressedBytes.setMax(configured(requestDecompressedBytes).orElseThrow());
    long oneRequest = Math.min(requestMemoryBytes.max(), Long.MAX_VALUE / 2);
    set(connectionMemoryBytes, Math.max(heap / 6, oneRequest + oneRequest / 4));
    set(loginMemoryBytes, Math.min(heap / 8, 128L << 20));
  }

  /**
   * Counts the partitions of a cluster. The default limit applies to the replicas of one broker, so
   * the cluster's limit grows with its brokers.
   *
   * @param replicas how many of them that broker has
   */
  public synchronized void countPartitions(long total, long replicas) {
    partitions.addBytes(
        (partitionsElsewhere - (total - replicas))
            * (PARTITION_BYTES - METADATA_OF_PARTITION_BYTES));
    partitionsElsewhere = total - replicas;
    setPartitions();
    partitions.setUsed(total);
  }

  private void setPartitions() {
    setKind(partitions, Math.min(heap / (20 * KIB), 25_000));
  }

  private void set(Limit limit, long derived) {
    limit.setMax(configured(limit).orElse(derived));
  }

  private void setKind(Limit kind, long ceiling) {
    OptionalLong own = configured(kind);
    if (own.isPresent()) {
      kind.setMax(own.getAsLong());
    } else {
      kind.followPool(ceiling, kind.equals(partitions) ? partitionsElsewhere : 0);
    }
  }

  private OptionalLong configured(Limit limit) {
    long value = settings.number(limit.setting());
    String altered = configs.get(limit.setting());
    if (altered != null) {
      try {
        BrokerConfigDef.find(limit.setting()).orElseThrow().validate(altered.trim());
        value = Long.parseLong(altered.trim());
      } catch (IllegalArgumentException invalid) {
        // Kafka and releases before 0.5 store any value under this name.
      }
    }
    return value < 0 ? OptionalLong.empty() : OptionalLong.of(value);
  }

  /**
   * @param unitBytes the measured heap for one unit
   * @param remedy how to need less
   */
  private Limit kind(String name, int unitBytes, String remedy) {
    return add(pool.newKind(name, settingOf(name), remedy.concat(", or " + RAISE), unitBytes));
  }

  private Limit define(String name, String advice) {
    return define(name, settingOf(name), advice);
  }

  private Limit define(String name, String setting, String advice) {
    return add(new Limit(name, setting, 0, advice, reporting));
  }

  private static String settingOf(String name) {
    return PREFIX.concat(name.replace('_', '.'));
  }

  private Limit add(Limit limit) {
    all.add(limit);
    return limit;
  }

  private long given(String setting, long derived) {
    long value = settings.number(setting);
    return value < 0 ? derived : value;
  }

  private boolean hasTlsListener() {
    String protocols = ",".concat(normalized("listener.security.protocol.map")).concat(",");
    for (String listener : normalized("listeners").split(",", -1)) {
      String name = listener.substring(0, Math.max(0, listener.indexOf(':')));
      int mapped = protocols.indexOf(",".concat(name).concat(":"));
      String protocol =
          mapped < 0 ? name : protocols.substring(mapped, protocols.indexOf(',', mapped + 1));
      if (protocol.endsWith("SSL")) {
        return true;
      }
    }
    return false;
  }

  private String normalized(String list) {
    return settings.text(list).replace(" ", "").toUpperCase(Locale.ROOT);
  }

  /**
   * The most open connections. {@code max.connections} replaces the limit that the heap gives, but
   * never takes the descriptors of the logs.
   */
  public int connectionsWith(int maxConnections) {
    long wanted = maxConnections == ConnectionLimits.UNLIMITED ? connectionsInHeap : maxConnections;
    return (int) Math.min(connectionDescriptors(), wanted);
  }

  /**
   * The most open connections of all listeners together.
   *
   * @param largestMax the highest {@code max.connections} that is set, or 0
   */
  public int connectionCapacity(int largestMax) {
    return (int) Math.min(connectionDescriptors(), wantedConnections(largestMax));
  }

  /** Whether more file descriptors would raise {@link #connectionCapacity}. */
  public boolean lacksConnectionDescriptors(int largestMax) {
    return connectionDescriptors() < wantedConnections(largestMax);
  }

  private long wantedConnections(int largestMax) {
    return Math.max(connectionsInHeap, (long) largestMax + Descriptors.OTHER_CONNECTIONS);
  }

  /** The file descriptors that connections may take. */
  public int connectionDescriptors() {
    return descriptors.connections();
  }

  public Descriptors descriptors() {
    return descriptors;
  }

  /** The most segment files that are open at a time. */
  public int openSegments() {
    return descriptors.openSegments();
  }

  /** The most heap for cached pages of index files. */
  public long indexCacheBytes() {
    return given("tidelog.index.cache.bytes", heap / 16);
  }

  /** The most index files that are memory-mapped at a time. */
  public int indexMaps() {
    return (int) settings.number("tidelog.max.index.maps");
  }

  /** The startup line. */
  public String describe() {
    // Without string concatenation, whose first use of each shape costs startup a millisecond.
    StringBuilder line = new StringBuilder("Budgets: ");
    line.append(system.fileDescriptors()).append(" file descriptors (");
    line.append(openSegments()).append(" segments, ");
    line.append(connections.max()).append(" connections), ");
    if (system.memoryMaps() >= 0) {
      line.append(system.memoryMaps()).append(" memory maps (the logs use none), ");
    }
    line.append(system.heapBytes() >> 20).append(" MiB of heap (");
    line.append(pool.max() >> 20).append(" MiB for stored state, at most ");
    line.append(partitions.max()).append(" partitions, ");
    line.append(producerStates.max()).append(" producer states, ");
    line.append(groups.max()).append(" groups, ");
    line.append(transactionalIds.max()).append(" transactional ids), ");
    return line.append(system.directBytes() >> 20).append(" MiB of direct memory").toString();
  }

  /** The clock by which repeated log lines are held back. */
  public LongSupplier reportingClock() {
    return reporting.nanoTime();
  }

  public SystemLimits system() {
    return system;
  }

  /** Every limit with its use, in a fixed order. */
  public List<Limit> all() {
    return Collections.unmodifiableList(all);
  }

  public Limit connections() {
    return connections;
  }

  /** The heap for all stored state. */
  public Limit pool() {
    return pool;
  }

  /**
   * The most heap for one kind that is read from a topic which clients can write to. Other state
   * and a lower setting must not stop that reading.
   */
  public long loadableBytes() {
    return Math.max(defaultPoolBytes, pool.max());
  }

  public long defaultPoolBytes() {
    return defaultPoolBytes;
  }

  /** Whether a setting has made the pool so large that it no longer protects the heap. */
  public boolean isPoolTooLarge() {
    return pool.max() > heap * 4 / 5;
  }

  public FailoverReserve groupReserve() {
    return groupReserve;
  }

  public FailoverReserve transactionReserve() {
    return transactionReserve;
  }

  public Limit schemaBytes() {
    return schemaBytes;
  }

  public Limit remoteSegmentBytes() {
    return remoteSegmentBytes;
  }

  public Limit partitions() {
    return partitions;
  }

  public Limit segments() {
    return segments;
  }

  public Limit metadataBytes() {
    return metadataBytes;
  }

  public Limit producerStates() {
    return producerStates;
  }

  public Limit groups() {
    return groups;
  }

  public Limit groupMemberBytes() {
    return groupMemberBytes;
  }

  public Limit committedOffsetBytes() {
    return committedOffsetBytes;
  }

  public Limit transactionalIds() {
    return transactionalIds;
  }

  public Limit transactionPartitions() {
    return transactionPartitions;
  }

  public Limit fetchSessions() {
    return fetchSessions;
  }

  public Limit fetchSessionPartitions() {
    return fetchSessionPartitions;
  }

  public Limit sharePartitions() {
    return sharePartitions;
  }

  public Limit shareRanges() {
    return shareRanges;
  }

  public Limit requestElements() {
    return requestElements;
  }

  public Limit requestMemoryBytes() {
    return requestMemoryBytes;
  }

  public Limit connectionMemoryBytes() {
    return connectionMemoryBytes;
  }

  public Limit loginMemoryBytes() {
    return loginMemoryBytes;
  }

  public Limit requestDecompressedBytes() {
    return requestDecompressedBytes;
  }
}
