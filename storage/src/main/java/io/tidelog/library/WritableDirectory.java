package io.tidelog.library;

import io.tidelog.disk.Disk;
import io.tidelog.disk.GuardedBy;
import io.tidelog.storage.checkpoint.AppliedOptions;
import io.tidelog.storage.checkpoint.DirectoryNames;
import io.tidelog.storage.checkpoint.MetaProperties;
import io.tidelog.storage.checkpoint.PendingTopics;
import io.tidelog.storage.checkpoint.StoredOptions;
import io.tidelog.storage.config.Durability;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.ids.TopicId;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.ClockCheck;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.store.CleanerSettings;
import io.tidelog.storage.store.ClockSteps;
import io.tidelog.storage.store.LogStore;
import io.tidelog.storage.store.StoreEvents;
import io.tidelog.storage.store.StoreSettings;
import io.tidelog.storage.store.Surroundings;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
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
import org.jspecify.annotations.NullMarked;

/** A {@link LogDirectory} that is locked, with the engine running on it. Thread-safe. */
@NullMarked
final class WritableDirectory implements Directory {
  private static final long RETENTION_INTERVAL_MS = 30_000;

  private final LogStore store;
  private final Shared shared;
  private final Durability durability;
  private final Policy withoutOptions;
  private final RandomGenerator random;
  private final PendingTopics pendingFile;
  private final AppliedOptions applied;

  /** Empty if no broker has applied options, or if its metadata log is elsewhere. */
  private final Optional<BrokerMetadata> metadata;

  private final DirectoryNames names;
  private final SortedMap<TopicPartition, TopicId> pending;
  private final Map<TopicPartition, Log> logs = new ConcurrentHashMap<>();
  private volatile boolean isClosed;

  @GuardedBy("this")
  private final List<Snapshot> snapshots = new ArrayList<>();

  WritableDirectory(Path path, Durability durability, Surroundings around, boolean checksClock)
      throws IOException {
    if (MetaProperties.isInCluster(around.disk(), path)) {
      throw new IOException(
          path
              + " belongs to a node of a cluster, and its replicas must stay equal to the others. Use a Kafka client, or LogDirectory.openReadOnly.");
    }
    this.durability = Objects.requireNonNull(durability, "durability");
    this.withoutOptions = Policy.of(StoredOptions.NONE, new Policy.NoFile(), durability);
    this.random = new SplittableRandom(around.random().nextLong());
    this.names = new DirectoryNames(around.disk(), List.of(path));
    this.pendingFile = new PendingTopics(around.disk(), path);
    SortedMap<TopicPartition, TopicId> listed = Handover.prepare(around.disk(), path);
    this.pending = new TreeMap<>(listed);
    this.applied =
        AppliedOptions.read(
            around.disk(),
            path,
            damage -> around.events().happened(StoreEvents.Kind.FAILED, damage.getMessage()));
    this.metadata =
        !applied.configs().isEmpty()
                && around.disk().isDirectory(path.resolve(TopicPartition.METADATA.folderName()))
            ? Optional.of(BrokerMetadata.scan(around.disk(), path))
            : Optional.empty();
    Map<TopicPartition, Policy> policies = new ConcurrentHashMap<>();
    Optional<ClockSteps> steps =
        checksClock ? Optional.of(ClockSteps.resume(around, List.of(path))) : Optional.empty();
    try {
      this.store =
          LogStore.open(
              List.of(path),
              storeSettings(listed, key -> readPolicy(around.disk(), path, key, policies)),
              around,
              steps.isPresent() ? steps.get() : ClockCheck.NONE);
    } catch (UncheckedIOException unreadableOptions) {
      throw unreadableOptions.getCause();
    }
    this.shared =
        new Shared(
            store,
            new Encoders(),
            completionThreads(),
            () -> logs.values().forEach(log -> log.writable().freeSpace()),
            new AppendGate());
    try {
      store.keepLocked();
      steps.ifPresent(clock -> clock.saveIn(store));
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
      Optional<Policy> stored =
          Policy.read(disk, path.resolve(key.folderName()), durability)
              .map(policy -> withTopicConfigs(key.topic(), policy));
      stored.ifPresent(policy -> policies.put(key, policy));
      return stored.orElse(withoutOptions).settings();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Policy withTopicConfigs(String name, Policy policy) {
    return metadata
        .map(known -> known.topicConfigs().getOrDefault(name, Map.of()))
        .map(configs -> policy.with(applied.overrides(name, policy.options(), configs)))
        .orElse(policy);
  }

  private static StoreSettings storeSettings(
      Map<TopicPartition, TopicId> listed, Function<TopicPartition, LogSettings> logSettings) {
    StoreSettings defaults = StoreSettings.DEFAULTS;
    CleanerSettings cleaner = defaults.cleaner();
    return StoreSettings.of(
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
        .withTopicIds(partition ->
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
    Log opened = new WritableLog(log, shared, policy).api();
    logs.put(log.topicPartition(), opened);
    return opened;
  }

  Log log(String name, LogOptions options) throws IOException {
    Optional<Log> found = find(name, 0);
    Policy current = found.map(log -> log.writable().policy()).orElse(withoutOptions);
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
    Log log = create(new TopicPartition(name, 0));
    requireMarked();
    log.writable().apply(withTopicConfigs(name, wanted));
    return log;
  }

  /** A broker looks for options only if the list exists, which a full disk may have prevented. */
  private synchronized void requireMarked() throws IOException {
    requireOpen();
    store.requireNoIntrusion();
    pendingFile.begin();
  }

  synchronized boolean delete(String name) throws IOException {
    awaitSnapshots(new TopicPartition(name, 0));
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
    store.requireNoIntrusion();
    logs.remove(key);
    pending.remove(key); // An entry without its directory does not count, so the file can keep it.
    found.get().writable().delete();
    return true;
  }

  @Override
  public Optional<Log> find(String name, int partition) {
    requireOpen();
    TopicPartition key = new TopicPartition(name, partition);
    if (name.startsWith(INTERNAL_PREFIX)) {
      throw new IllegalArgumentException(
          "Invalid log name " + name + ": names that start with __ are reserved for the broker.");
    }
    return Optional.ofNullable(logs.get(key));
  }

  @Override
  public List<Log> logs() {
    requireOpen();
    return List.copyOf(new TreeMap<>(logs).values());
  }

  @Override
  public synchronized Log create(TopicPartition key) throws IOException {
    requireOpen();
    Log createdMeanwhile = logs.get(key);
    if (createdMeanwhile != null) {
      return createdMeanwhile;
    }
    store.requireNoIntrusion();
    checkNew(key.topic());
    TopicId id = TopicId.random(random);
    // Listed first: the broker would reject a partition directory that a crash left unlisted.
    pendingFile.add(key, id, pending);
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

  synchronized Snapshot beginSnapshot() throws IOException {
    requireOpen();
    Snapshot snapshot = new Snapshot(shared, logs, pending, this::snapshotReleasedLog);
    if (snapshot.hasLogsLeft()) {
      snapshots.add(snapshot);
    }
    return snapshot;
  }

  private synchronized void snapshotReleasedLog() {
    snapshots.removeIf(snapshot -> !snapshot.hasLogsLeft());
    notifyAll();
  }

  /** Its records may have moved to another log after a snapshot's moment. */
  private synchronized void awaitSnapshots(TopicPartition key) throws InterruptedIOException {
    try {
      while (snapshots.stream().anyMatch(snapshot -> snapshot.needs(key))) {
        wait();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException(
          "Interrupted while a snapshot copies log %s. It was not deleted.".formatted(key.topic()));
    }
  }

  private void requireOpen() {
    if (isClosed) {
      throw new IllegalStateException(store.directories().get(0) + " is closed.");
    }
  }

  @Override
  public WritableDirectory writable() {
    return this;
  }

  @Override
  public void close() throws IOException {
    try {
      closeLogs();
    } finally {
      awaitCallbacks();
    }
  }

  private void awaitCallbacks() {
    List<PendingAppends> all = logs.values().stream().map(log -> log.writable().pending()).toList();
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
        log.writable().prepareClose();
      }
    } finally {
      shared.encoders().close();
    }
  }
}
