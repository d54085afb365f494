package io.tidelog.config;

import io.tidelog.limit.Limit;
import io.tidelog.store.Platform;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.function.LongSupplier;
import org.slf4j.LoggerFactory;

/**
 * The limits of one broker. A limit that is not set is a share of the heap or of the file
 * descriptors; docs/reference/limits.md lists the shares, and a test compares the two. Thread-safe.
 */
public final class Limits {
  private static final long KIB = 1 << 10;

  /** What a broker with running coordinators needs before it holds anything for clients. */
  private static final long IDLE_HEAP_BYTES = 20L << 20;

  private static final String RAISE = "raise the setting and the heap.";

  /** Checkpoints and other short-lived files, and the console. */
  private static final int RESERVED_DESCRIPTORS = 96;

  /** The JVM and its jars. A program that embeds the broker may have more open. */
  private static final int USUAL_OPEN_DESCRIPTORS = 64;

  /** A selector, and the files that the loop opens for a moment. */
  private static final int DESCRIPTORS_PER_LOOP = 5;

  private static final int DESCRIPTORS_PER_DIRECTORY = 2;
  private static final int LEAST_DESCRIPTORS = 16;

  /** Connections to the controller and HTTP listeners, beside those of {@code max.connections}. */
  private static final int OTHER_CONNECTIONS = 64;

  private final ServerSettings settings;
  private final SystemLimits system;
  private final Limit.Reporting reporting;
  private final List<Limit> all = new ArrayList<>();

  /** The heap that the limits share. */
  private final long heap;

  private final long connectionsInHeap;
  private final int openSegments;
  private final int connectionDescriptors;
  private final Limit connections;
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

  /** The limits of a broker in this process, which log their rejections. */
  public static Limits of(ServerSettings settings, Platform platform) {
    return new Limits(
        settings,
        SystemLimits.ofThisProcess(),
        new Limit.Reporting(LoggerFactory.getLogger(Limits.class)::warn, platform::nanoTime));
  }

  public Limits(ServerSettings settings, SystemLimits system, Limit.Reporting reporting) {
    this.settings = settings;
    this.system = system;
    this.reporting = reporting;
    heap = Math.max(system.heapBytes() / 3, system.heapBytes() - IDLE_HEAP_BYTES);
    connectionsInHeap = heap / ((hasTlsListener() ? 160 : 16) * KIB);
    long available = availableDescriptors();
    openSegments = (int) given("tidelog.max.open.segments", defaultOpenSegments(available));
    connectionDescriptors = (int) Math.max(LEAST_DESCRIPTORS, available - openSegments);
    connections =
        add(
            "connections",
            "max.connections",
            connectionsWith(settings.integer("max.connections")),
            "");
    partitions =
        define(
            "partitions",
            "tidelog.max.partitions",
            Math.min(heap / (20 * KIB), 25_000),
            "Delete topics, or " + RAISE);
    segments = define("segments", "tidelog.max.segments", heap / (2 * KIB), "");
    metadataBytes =
        define(
            "metadata_bytes",
            "tidelog.max.metadata.bytes",
            heap / 12,
            "Delete configs, ACLs, quotas, credentials or tokens, or " + RAISE);
    producerStates =
        define(
            "producer_states",
            "tidelog.max.producer.states",
            heap / (2 * KIB),
            "Reuse producers, lower producer.id.expiration.ms, or " + RAISE);
    groups =
        define("groups", "tidelog.max.groups", heap / (20 * KIB), "Delete groups, or " + RAISE);
    groupMemberBytes =
        define(
            "group_member_bytes",
            "tidelog.max.group.member.bytes",
            heap / 10,
            "Stop consumers, or " + RAISE);
    committedOffsetBytes =
        define(
            "committed_offset_bytes",
            "tidelog.max.committed.offset.bytes",
            heap / 10,
            "Delete groups, lower offsets.retention.minutes, or " + RAISE);
    transactionalIds =
        define(
            "transactional_ids",
            "tidelog.max.transactional.ids",
            heap / (20 * KIB),
            "Reuse transactional ids, lower transactional.id.expiration.ms, or " + RAISE);
    transactionPartitions =
        define(
            "transaction_partitions",
            "tidelog.max.transaction.partitions",
            heap / (4 * KIB),
            "End open transactions, or " + RAISE);
    String fullFetches = "The client sends full fetches instead.";
    fetchSessions =
        define("fetch_sessions", "max.incremental.fetch.session.cache.slots", 0, fullFetches);
    fetchSessionPartitions =
        define(
            "fetch_session_partitions",
            "tidelog.max.fetch.session.partitions",
            heap / (8 * KIB),
            fullFetches);
    sharePartitions =
        define(
            "share_partitions",
            "tidelog.max.share.partitions",
            heap / (16 * KIB),
            "Stop share consumers, or " + RAISE);
    shareRanges =
        define(
            "share_ranges",
            "tidelog.max.share.ranges",
            heap / (4 * KIB),
            "Acknowledge records sooner, or " + RAISE);
    requestElements =
        define(
            "request_elements",
            "tidelog.max.request.elements",
            Math.min(heap / (6 * KIB), 500_000),
            "Send smaller requests, or " + RAISE);
    requestMemoryBytes =
        define(
            "request_memory_bytes",
            "tidelog.max.request.memory.bytes",
            heap / 8,
            "Send fewer or smaller requests, or " + RAISE);
    requestDecompressedBytes =
        define(
            "request_decompressed_bytes",
            "tidelog.max.request.decompressed.bytes",
            0,
            "Send smaller requests, or raise the setting.");
    long oneRequest = Math.min(requestMemoryBytes.max(), Long.MAX_VALUE / 2);
    connectionMemoryBytes =
        define(
            "connection_memory_bytes",
            "tidelog.max.connection.memory.bytes",
            Math.max(heap / 6, oneRequest + oneRequest / 4),
            "Send fewer or smaller requests, or " + RAISE);
    loginMemoryBytes =
        define(
            "login_memory_bytes",
            "tidelog.max.login.memory.bytes",
            Math.min(heap / 8, 128L << 20),
            "");
  }

  private Limit define(String name, String setting, long derived, String advice) {
    return add(name, setting, given(setting, derived), advice);
  }

  private Limit add(String name, String setting, long max, String advice) {
    Limit limit = new Limit(name, setting, max, advice, reporting);
    all.add(limit);
    return limit;
  }

  private long given(String setting, long derived) {
    long value = settings.number(setting);
    return value < 0 ? derived : value;
  }

  private long availableDescriptors() {
    long loops = settings.number("num.network.threads") * entries("listeners");
    long directories = entries("log.dirs") + entries("log.dir");
    return Math.min(system.fileDescriptors(), Integer.MAX_VALUE)
        - Math.max(USUAL_OPEN_DESCRIPTORS, system.openDescriptors())
        - RESERVED_DESCRIPTORS
        - DESCRIPTORS_PER_LOOP * loops
        - DESCRIPTORS_PER_DIRECTORY * directories;
  }

  private int entries(String list) {
    String value = settings.text(list);
    return value == null ? 0 : value.split(",", -1).length;
  }

  /** Segments get what connections cannot use: normally half, and at least a tenth. */
  private long defaultOpenSegments(long available) {
    long wanted = settings.number("max.connections");
    long forConnections =
        wanted == ConnectionLimits.UNLIMITED
            ? Math.min(available / 2, connectionsInHeap)
            : Math.min(wanted + OTHER_CONNECTIONS, available - available / 10);
    long inHeap = heap / (8 * KIB);
    return Math.max(LEAST_DESCRIPTORS, Math.min(available - forConnections, inHeap));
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
    return (int) Math.min(connectionDescriptors, wanted);
  }

  /**
   * The most open connections of all listeners together.
   *
   * @param largestMax the highest {@code max.connections} that is set, or 0
   */
  public int connectionCapacity(int largestMax) {
    long wanted = Math.max(connectionsInHeap, (long) largestMax + OTHER_CONNECTIONS);
    return (int) Math.min(connectionDescriptors, wanted);
  }

  /** The file descriptors that connections may take. */
  public int connectionDescriptors() {
    return connectionDescriptors;
  }

  /** The most segment files that are open at a time. */
  public int openSegments() {
    return openSegments;
  }

  /** The most heap for cached pages of index files. */
  public long indexCacheBytes() {
    return given("tidelog.index.cache.bytes", heap / 16);
  }

  /** The startup line. */
  public String describe() {
    // Without string concatenation, whose first use of each shape costs startup a millisecond.
    StringBuilder line = new StringBuilder("Budgets: ");
    line.append(system.fileDescriptors()).append(" file descriptors (");
    line.append(openSegments).append(" segments, ");
    line.append(connections.max()).append(" connections), ");
    if (system.memoryMaps() >= 0) {
      line.append(system.memoryMaps()).append(" memory maps (the logs use none), ");
    }
    line.append(system.heapBytes() >> 20).append(" MiB of heap (");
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
