package io.tidelog.library;

import io.tidelog.checkpoint.DirectoryNames;
import io.tidelog.checkpoint.MetaProperties;
import io.tidelog.checkpoint.PendingTopics;
import io.tidelog.checkpoint.TopicId;
import io.tidelog.checkpoint.TopicPartition;
import io.tidelog.disk.NioDisk;
import io.tidelog.log.Durability;
import io.tidelog.log.LogSettings;
import io.tidelog.log.PartitionLog;
import io.tidelog.store.LogStore;
import io.tidelog.store.StoreEvents;
import io.tidelog.store.StoreSettings;
import io.tidelog.store.Surroundings;
import io.tidelog.store.ThreadScheduler;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.random.RandomGenerator;

/**
 * A directory of named logs in Kafka's format. It is locked while it is open. Afterwards {@code
 * tidelog serve} can serve each log as a topic. No record is deleted except by {@link
 * Log#deleteBefore}.
 *
 * <pre>{@code
 * try (var directory = LogDirectory.open("data")) {
 *   directory.log("orders").append("order-1", "2 books");
 *   directory.log("orders").readFrom(0).forEach(System.out::println);
 * }
 * }</pre>
 *
 * <p>Thread-safe.
 */
public final class LogDirectory implements Closeable {
  private static final System.Logger LOG = System.getLogger(LogDirectory.class.getName());
  private static final int BACKGROUND_THREADS = 3;
  private static final String INTERNAL_PREFIX = "__";

  private final LogStore store;
  private final LogSettings settings;
  private final InstantSource clock;
  private final RandomGenerator random;
  private final PendingTopics pendingFile;
  private final DirectoryNames names;
  private final SortedMap<TopicPartition, TopicId> pending;
  private final Map<TopicPartition, Log> logs = new ConcurrentHashMap<>();
  private volatile boolean isClosed;

  private LogDirectory(Path path, Durability durability, Surroundings around) throws IOException {
    if (MetaProperties.isInCluster(around.disk(), path)) {
      throw new IOException(
          path
              + " belongs to a node of a cluster, and its replicas must stay equal to the others. Use a Kafka client.");
    }
    this.settings = settings(durability);
    this.clock = around.clock();
    this.random = new SplittableRandom(around.random().nextLong());
    this.names = new DirectoryNames(around.disk(), List.of(path));
    this.pendingFile = new PendingTopics(around.disk(), path);
    SortedMap<TopicPartition, TopicId> listed = Handover.prepare(around.disk(), path);
    this.pending = new TreeMap<>(listed);
    StoreSettings defaults = StoreSettings.DEFAULTS;
    LogSettings ofEachLog = settings;
    StoreSettings storeSettings =
        new StoreSettings(
                partition -> ofEachLog,
                defaults.flushCheckIntervalMs(),
                defaults.retentionCheckIntervalMs(),
                defaults.checkpointIntervalMs(),
                defaults.recoveryThreads())
            .withTopicIds(
                partition ->
                    partition.equals(TopicPartition.METADATA)
                        ? TopicId.METADATA
                        : listed.getOrDefault(partition, TopicId.ZERO));
    this.store = LogStore.open(List.of(path), storeSettings, around);
  }

  /** Like {@link #open(Path)}. */
  public static LogDirectory open(String path) throws IOException {
    return open(Path.of(path));
  }

  /**
   * Opens a directory, and creates it if it is missing. An append returns when it is on disk.
   *
   * @throws io.tidelog.disk.DiskLockedException if a broker or another program has it open
   * @throws IOException if it cannot be read, or a broker left it without a clean shutdown
   */
  public static LogDirectory open(Path path) throws IOException {
    return open(path, Durability.FSYNC);
  }

  /**
   * Like {@link #open(Path)}, with a choice of what has happened when an append returns.
   *
   * @param durability with {@code PAGE_CACHE}, a power failure can lose the records since the last
   *     {@link Log#flush}
   */
  public static LogDirectory open(Path path, Durability durability) throws IOException {
    return open(
        path,
        durability,
        new Surroundings(
            new NioDisk(),
            InstantSource.system(),
            new SplittableRandom(),
            ThreadScheduler.start(
                BACKGROUND_THREADS,
                (message, cause) -> LOG.log(System.Logger.Level.ERROR, message, cause)),
            LogDirectory::report));
  }

  /**
   * Like {@link #open(Path, Durability)}, with the given disk, clock, randomness and scheduler.
   *
   * @param around its scheduler is closed with the directory, and also if opening fails
   */
  public static LogDirectory open(Path path, Durability durability, Surroundings around)
      throws IOException {
    try {
      return new LogDirectory(path.toAbsolutePath(), durability, around);
    } catch (IOException | RuntimeException e) {
      around.scheduler().close();
      throw e;
    }
  }

  private static void report(StoreEvents.Kind kind, String message) {
    LOG.log(
        kind == StoreEvents.Kind.DELETED ? System.Logger.Level.DEBUG : System.Logger.Level.WARNING,
        message);
  }

  /**
   * The library cannot read a broker's topic configs, so it expires nothing: no record of any log,
   * and no producer state that the broker may still need.
   */
  private static LogSettings settings(Durability durability) {
    Map<String, String> values = new HashMap<>(PendingTopics.KEEP_ALL);
    values.put("tidelog.durability", Objects.requireNonNull(durability, "durability").name());
    values.put("max.message.bytes", Integer.toString(Log.MAX_APPEND_BYTES));
    values.put("producer.id.expiration.ms", Integer.toString(Integer.MAX_VALUE));
    values.put("file.delete.delay.ms", "0");
    return LogSettings.of(values);
  }

  /**
   * Returns the log with this name, after creating it durably if it is missing. For a broker's
   * topic this is partition 0.
   *
   * @param name 1 to 249 of the characters a-z, A-Z, 0-9, dot, underscore and dash; it must not
   *     start with two underscores
   * @throws IllegalArgumentException if the name is invalid, or differs from an existing one only
   *     in dots and underscores
   */
  public Log log(String name) throws IOException {
    Optional<Log> found = find(name, 0);
    return found.isPresent() ? found.get() : create(new TopicPartition(name, 0));
  }

  /**
   * Returns an existing log. Only a broker's topics have partitions other than 0.
   *
   * @throws IllegalArgumentException if the name is invalid
   */
  public Optional<Log> find(String name, int partition) {
    requireOpen();
    TopicPartition key = new TopicPartition(name, partition);
    if (name.startsWith(INTERNAL_PREFIX)) {
      throw new IllegalArgumentException(
          "Invalid log name " + name + ": names that start with __ are reserved for the broker.");
    }
    return store.find(key).map(this::logOf);
  }

  /** All logs by name and partition, without the broker's internal topics. */
  public List<Log> logs() {
    requireOpen();
    return store.partitions().stream()
        .map(PartitionLog::topicPartition)
        .filter(key -> !key.topic().startsWith(INTERNAL_PREFIX))
        .sorted()
        .map(key -> logOf(store.find(key).orElseThrow()))
        .toList();
  }

  private Log logOf(PartitionLog log) {
    return logs.computeIfAbsent(log.topicPartition(), key -> Log.over(log, store, clock));
  }

  private synchronized Log create(TopicPartition key) throws IOException {
    requireOpen();
    Optional<PartitionLog> createdMeanwhile = store.find(key);
    if (createdMeanwhile.isPresent()) {
      return logOf(createdMeanwhile.get());
    }
    checkNew(key.topic());
    TopicId id = TopicId.random(random);
    // Listed first: the broker would reject a partition directory that a crash left unlisted.
    SortedMap<TopicPartition, TopicId> next = new TreeMap<>(pending);
    next.put(key, id);
    pendingFile.write(next);
    PartitionLog log = store.create(key, id, settings);
    pending.put(key, id);
    return logOf(log);
  }

  private void checkNew(String name) throws IOException {
    if (pending.size() >= PendingTopics.MAX_TOPICS) {
      throw new IOException(
          "Cannot create log %s: the library creates at most %d logs in one directory."
              .formatted(name, PendingTopics.MAX_TOPICS));
    }
    Optional<String> problem =
        names.whyNot(name, store.partitions().stream().map(log -> log.topicPartition().topic()));
    if (problem.isPresent()) {
      throw new IllegalArgumentException("Invalid log name %s: %s.".formatted(name, problem.get()));
    }
    String metricName = name.replace('.', '_');
    for (PartitionLog log : store.partitions()) {
      String other = log.topicPartition().topic();
      if (other.equals(name)) {
        throw new IOException(
            "Cannot create log %s: %s belongs to a broker's topic whose partition 0 is elsewhere."
                .formatted(name, log.directory()));
      }
      if (other.replace('.', '_').equals(metricName)) {
        throw new IllegalArgumentException(
            "Invalid log name %s: it collides with %s, because Kafka treats . and _ as equal."
                .formatted(name, other));
      }
    }
  }

  private void requireOpen() {
    if (isClosed) {
      throw new IllegalStateException(store.directories().get(0) + " is closed.");
    }
  }

  /**
   * Makes all records durable and unlocks the directory. Readers that wait throw {@link
   * IllegalStateException}. A second call has no effect.
   */
  @Override
  public synchronized void close() throws IOException {
    isClosed = true;
    store.close();
  }
}
