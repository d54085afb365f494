package io.tidelog.library;

import io.tidelog.checkpoint.DirectoryNames;
import io.tidelog.checkpoint.MetaProperties;
import io.tidelog.checkpoint.PendingTopics;
import io.tidelog.checkpoint.StoredOptions;
import io.tidelog.checkpoint.TopicId;
import io.tidelog.checkpoint.TopicPartition;
import io.tidelog.disk.Disk;
import io.tidelog.disk.NioDisk;
import io.tidelog.log.Durability;
import io.tidelog.log.LogSettings;
import io.tidelog.log.PartitionLog;
import io.tidelog.store.CleanerSettings;
import io.tidelog.store.LogStore;
import io.tidelog.store.StoreEvents;
import io.tidelog.store.StoreSettings;
import io.tidelog.store.Surroundings;
import io.tidelog.store.ThreadScheduler;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.random.RandomGenerator;

/**
 * A directory of named logs in Kafka's format. It is locked while it is open. Afterwards {@code
 * tidelog serve} can serve each log as a topic. No record is deleted except by a log's {@link
 * LogOptions} or by {@link Log#deleteBefore}.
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
  private static final long RETENTION_INTERVAL_MS = 30_000;

  private final LogStore store;
  private final Shared shared;
  private final Durability durability;
  private final Policy withoutOptions;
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
    this.durability = Objects.requireNonNull(durability, "durability");
    this.withoutOptions = Policy.of(StoredOptions.NONE, new Policy.NoFile(), durability);
    this.random = new SplittableRandom(around.random().nextLong());
    this.names = new DirectoryNames(around.disk(), List.of(path));
    this.pendingFile = new PendingTopics(around.disk(), path);
    SortedMap<TopicPartition, TopicId> listed = Handover.prepare(around.disk(), path);
    this.pending = new TreeMap<>(listed);
    Map<TopicPartition, Policy> policies = new ConcurrentHashMap<>();
    try {
      this.store =
          LogStore.open(
              List.of(path),
              storeSettings(listed, key -> readPolicy(around.disk(), path, key, policies)),
              around);
    } catch (UncheckedIOException unreadableOptions) {
      throw unreadableOptions.getCause();
    }
    this.shared =
        new Shared(
            store,
            new Encoders(),
            completionThreads(),
            () -> logs.values().forEach(Log::freeSpace));
    try {
      for (PartitionLog log : store.partitions()) {
        if (!log.topicPartition().topic().startsWith(INTERNAL_PREFIX)) {
          open(log, policies.getOrDefault(log.topicPartition(), withoutOptions));
        }
      }
    } catch (IOException | RuntimeException e) {
      try (store) {
        throw e;
      }
    }
  }

  private LogSettings readPolicy(
      Disk disk, Path path, TopicPartition key, Map<TopicPartition, Policy> policies) {
    try {
      Optional<Policy> stored = Policy.read(disk, path.resolve(key.folderName()), durability);
      stored.ifPresent(policy -> policies.put(key, policy));
      return stored.orElse(withoutOptions).settings();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static StoreSettings storeSettings(
      Map<TopicPartition, TopicId> listed, Function<TopicPartition, LogSettings> logSettings) {
    StoreSettings defaults = StoreSettings.DEFAULTS;
    CleanerSettings cleaner = defaults.cleaner();
    return new StoreSettings(
            logSettings,
            defaults.flushCheckIntervalMs(),
            RETENTION_INTERVAL_MS,
            defaults.checkpointIntervalMs(),
            defaults.recoveryThreads())
        .withCleaner(
            new CleanerSettings(
                cleaner.schedule(),
                cleaner.threads(),
                Math.min(cleaner.keyBytes(), Runtime.getRuntime().maxMemory() / 8),
                cleaner.keyLoad(),
                cleaner.writeBytes(),
                cleaner.maxBytesPerSecond(),
                cleaner.backoffMs()))
        .withTopicIds(
            partition ->
                partition.equals(TopicPartition.METADATA)
                    ? TopicId.METADATA
                    : listed.getOrDefault(partition, TopicId.ZERO));
  }

  /** They end by themselves, because a callback may be the one that closes the directory. */
  private static Executor completionThreads() {
    return new ThreadPoolExecutor(
        0,
        Integer.MAX_VALUE,
        1,
        TimeUnit.SECONDS,
        new SynchronousQueue<>(),
        work -> {
          Thread thread = new Thread(work, "tidelog-appended");
          thread.setDaemon(true);
          return thread;
        });
  }

  private Log open(PartitionLog log, Policy policy) throws IOException {
    if (policy.origin() instanceof Policy.Corrupt corrupt) {
      shared.warn(corrupt.damage().getMessage());
    } else if (policy.origin() instanceof Policy.Stored && !store.wasStoppedCleanly()) {
      shared.disk().syncDirectory(log.directory()); // The process may have just renamed the file.
    }
    Log opened = new Log(log, shared, policy);
    logs.put(log.topicPartition(), opened);
    return opened;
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
    System.Logger.Level level =
        switch (kind) {
          // The caller of an append hears of a full disk, without the broker's words for it.
          case DELETED, COMPACTED, FULL -> System.Logger.Level.DEBUG;
          default -> System.Logger.Level.WARNING;
        };
    LOG.log(level, message);
  }

  /**
   * Returns the log with this name, after creating it durably if it is missing. For a broker's
   * topic this is partition 0. A log keeps its stored options, and without any it deletes nothing.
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
   * Like {@link #log(String)}, and durably replaces the log's options. They apply to the records
   * that it already has too, and become topic configs when a broker serves the directory.
   *
   * @throws IllegalArgumentException if the codec's jar is missing, or the log is to be compacted
   *     but has a record without a key, or a broker's topic has several partitions or a remote
   *     store
   */
  public Log log(String name, LogOptions options) throws IOException {
    Optional<Log> found = find(name, 0);
    Policy current = found.map(Log::policy).orElse(withoutOptions);
    if (current.origin() instanceof Policy.Stored && current.options().equals(options.stored())) {
      return found.orElseThrow();
    }
    if (logs.containsKey(new TopicPartition(name, 1)) && !options.equals(LogOptions.defaults())) {
      throw new IllegalArgumentException(
          "Cannot set options for %s: it is a broker's topic with several partitions. Use tidelog configs set."
              .formatted(name));
    }
    Policy wanted = Policy.of(options.stored(), new Policy.Stored(), durability);
    try (Encoders.Encoder encoder = shared.encoders().borrow()) {
      encoder.requireCodec(wanted.packing());
    }
    Log log = log(name);
    requireMarked();
    log.apply(wanted);
    return log;
  }

  /** A broker looks for options only if the list exists, which a full disk may have prevented. */
  private synchronized void requireMarked() throws IOException {
    requireOpen();
    if (!pendingFile.exists()) {
      pendingFile.write(pending);
    }
  }

  /**
   * Durably deletes a log with its options and cursors, and returns whether it existed. Its readers
   * and writers then throw {@link IllegalStateException}.
   *
   * @throws IOException if a broker has served the log. The library cannot change the broker's list
   *     of topics.
   */
  public synchronized boolean delete(String name) throws IOException {
    Optional<Log> found = find(name, 0);
    if (found.isEmpty()) {
      return false;
    }
    TopicPartition key = new TopicPartition(name, 0);
    if (!pending.containsKey(key)) {
      throw new IOException(
          "Cannot delete log %s: it is a broker's topic. Serve the directory and run tidelog topics delete, or free its space with deleteBefore."
              .formatted(name));
    }
    logs.remove(key);
    pending.remove(key); // An entry without its directory does not count, so the file can keep it.
    found.get().delete();
    return true;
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
    return Optional.ofNullable(logs.get(key));
  }

  /** All logs by name and partition, without the broker's internal topics. */
  public List<Log> logs() {
    requireOpen();
    return List.copyOf(new TreeMap<>(logs).values());
  }

  private synchronized Log create(TopicPartition key) throws IOException {
    requireOpen();
    Log createdMeanwhile = logs.get(key);
    if (createdMeanwhile != null) {
      return createdMeanwhile;
    }
    checkNew(key.topic());
    TopicId id = TopicId.random(random);
    // Listed first: the broker would reject a partition directory that a crash left unlisted.
    SortedMap<TopicPartition, TopicId> next = new TreeMap<>(pending);
    next.put(key, id);
    pendingFile.write(next);
    PartitionLog log = store.create(key, id, withoutOptions.settings());
    pending.put(key, id);
    return open(log, withoutOptions);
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
   * IllegalStateException}. It returns when the callbacks of all asynchronous appends have run,
   * unless one of them is the caller or takes more than five seconds. A second call has no effect.
   */
  @Override
  public void close() throws IOException {
    try {
      closeLogs();
    } finally {
      awaitCallbacks();
    }
  }

  private void awaitCallbacks() {
    List<PendingAppends> all = logs.values().stream().map(Log::pending).toList();
    if (all.stream().anyMatch(PendingAppends::isInCallback)) {
      return;
    }
    try {
      for (PendingAppends appends : all) {
        if (!appends.awaitCallbacks()) {
          shared.warn("Closing does not wait for a callback of an append, which does not return.");
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private synchronized void closeLogs() throws IOException {
    isClosed = true;
    try (store) {
      for (Log log : logs.values()) {
        log.prepareClose();
      }
    } finally {
      shared.encoders().close();
    }
  }
}
