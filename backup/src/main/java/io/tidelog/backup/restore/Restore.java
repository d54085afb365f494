package io.tidelog.backup.restore;

import io.tidelog.backup.format.Archive;
import io.tidelog.backup.format.LogCopy;
import io.tidelog.backup.format.LogId;
import io.tidelog.backup.format.Point;
import io.tidelog.backup.format.RestoreMark;
import io.tidelog.backup.format.Run;
import io.tidelog.config.SystemLimits;
import io.tidelog.disk.Disk;
import io.tidelog.metadata.Ids;
import io.tidelog.metadata.MetadataDirectory;
import io.tidelog.metadata.NodeIdentity;
import io.tidelog.metadata.RetentionHold;
import io.tidelog.objectstore.owner.NewEpochs;
import io.tidelog.objectstore.owner.Ownership;
import io.tidelog.storage.checkpoint.MetaProperties;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.ids.TopicId;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.producer.ActiveProducer;
import io.tidelog.storage.producer.AppendSource;
import io.tidelog.storage.producer.EndTransactionMarker;
import io.tidelog.storage.producer.EndTransactionMarker.Outcome;
import io.tidelog.storage.producer.TransactionProtocol;
import io.tidelog.storage.replica.LogReplica;
import io.tidelog.storage.runtime.ParallelWork;
import io.tidelog.storage.runtime.Scheduler;
import io.tidelog.storage.store.FileLimits;
import io.tidelog.storage.store.LogStore;
import io.tidelog.storage.store.NewPartition;
import io.tidelog.storage.store.StoreSettings;
import io.tidelog.storage.store.Surroundings;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/**
 * Builds the data directory of a single node from a point. The logs take the batches as followers
 * do, so the engine builds their indexes and producer state, and recovers an interrupted restore.
 */
public final class Restore {
  /** Retention catches up after an outage of this length, as it does after a restart. */
  private static final long SHORT_OUTAGE_MS = 3_600_000;

  private static final int FLUSH_THREADS = 4;
  private static final int MAX_OPEN_SEGMENTS = 16_384;

  /** Receives the progress. */
  public interface Listener {
    void restored(long bytes, long totalBytes);

    /** The broker had lost these offsets before it could back them up. */
    void lacks(LogId log, long from, long to);

    /** A transaction that was open at the point is aborted in this partition. */
    default void aborts(LogId log, long producerId, long firstOffset) {}

    /** These topics have expired records, so the node starts with its retention paused. */
    default void pausesRetention(Set<String> topics) {}
  }

  private final PointReader reader;
  private final Archive archive;
  private final Point point;
  private final RestoredMetadata metadata;
  private final RestoredCommits commits;
  private final Disk disk;
  private final Path directory;
  private final RestoreMark inProgress;
  private final Destination destination;

  /**
   * Changes nothing.
   *
   * @throws IOException if the directory holds anything but an unfinished restore of this point
   */
  public Restore(PointReader reader, RestoredMetadata metadata, Disk disk, Path directory)
      throws IOException {
    this(
        reader,
        metadata,
        disk,
        directory,
        new NewDestination(reader, disk, directory.toAbsolutePath().normalize()));
  }

  Restore(
      PointReader reader,
      RestoredMetadata metadata,
      Disk disk,
      Path directory,
      Destination destination) {
    this.reader = reader;
    this.archive = reader.archive;
    this.point = reader.point;
    this.metadata = metadata;
    this.commits = new RestoredCommits(point);
    this.disk = disk;
    this.directory = directory.toAbsolutePath().normalize();
    this.inProgress = RestoreMark.inProgress(disk, this.directory);
    this.destination = destination;
  }

  /** Whether a directory is new, is empty, or holds an unfinished restore. */
  public static boolean isUnused(Disk disk, Path directory) throws IOException {
    RestoreMark inProgress = RestoreMark.inProgress(disk, directory);
    List<String> names = disk.exists(directory) ? disk.list(directory) : List.of();
    Set<String> harmless =
        Set.of(
            "lost+found",
            MetadataDirectory.BOOTSTRAP_FILE,
            inProgress.file().path().getFileName() + ".tmp");
    return !names.contains(MetaProperties.FILE_NAME)
        && (inProgress.file().exists() || harmless.containsAll(names));
  }

  public boolean isResumed() {
    return inProgress.file().exists();
  }

  /**
   * Restores. The scheduler is closed afterwards.
   *
   * @param takesOver whether the node replaces the original, and so continues its backup
   */
  public void run(int nodeId, boolean takesOver, Surroundings around, Listener listener)
      throws IOException {
    Map<LogId, Integer> epochs = new LinkedHashMap<>();
    Point newest;
    Scheduler scheduler = around.scheduler();
    try (scheduler) {
      // A point that is written during the restore shows that the original lives.
      newest = archive.head().map(Archive.Head::point).orElse(point);
      StoredRecords records = new StoredRecords(reader);
      destination.begin();
      Map<TopicPartition, TopicId> ids = new HashMap<>();
      point.logs().forEach(log -> ids.put(log.id().partition(), Ids.topicId(log.id().topicId())));
      StoreSettings settings =
          StoreSettings.of(
                  partition -> metadata.settingsWhileRestoring(partition.topic()),
                  60_000,
                  60_000,
                  10_000,
                  2)
              .withTopicIds(partition -> ids.getOrDefault(partition, TopicId.ZERO))
              .withReservedBytes(0)
              .withFileLimits(fileLimits())
              .inCluster();
      try (LogStore store = LogStore.open(List.of(directory), settings, around)) {
        long gap = NewEpochs.GAP + electionsSincePoint(newest, around.clock().millis());
        for (LogCopy copy : point.logs()) {
          epochs.put(copy.id(), Math.toIntExact(commits.highestEpochOf(copy) + gap));
        }
        fill(prepare(store), epochs, records, around, listener);
        pauseRetentionIfNeeded(store, newest, around.clock().millis(), listener);
      }
    }
    Uuid directoryId = Ids.next(around.random());
    NodeIdentity node =
        new NodeIdentity(point.origin().clusterId(), nodeId, Map.of(directory, directoryId));
    metadata.write(MetadataDirectory.in(disk, directory), node, epochs, around);
    RetentionHold.recordRestored(disk, directory, point.origin().settings());
    if (takesOver) {
      new Ownership(Ownership.Use.BACKUP, archive.location(), disk, List.of(directory))
          .continueAfter(newest.claim());
    }
    destination.completed();
    new MetaProperties(node.clusterId(), nodeId, Optional.of(Ids.topicId(directoryId)), Map.of())
        .write(disk, directory);
    inProgress.file().remove();
  }

  /** Somebody may have chosen an earlier point for the records that retention has deleted since. */
  private void pauseRetentionIfNeeded(LogStore store, Point newest, long nowMs, Listener listener)
      throws IOException {
    if (point.number() >= newest.number() && nowMs - point.timeMs() < SHORT_OUTAGE_MS) {
      return;
    }
    Set<String> topics = new TreeSet<>();
    for (LogCopy copy : point.logs()) {
      if (metadata.hasExpiredRecords(store.find(copy.id().partition()).orElseThrow(), nowMs)) {
        topics.add(copy.id().topic());
      }
    }
    if (!topics.isEmpty()) {
      metadata.pauseRetention();
      listener.pausesRetention(topics);
    }
  }

  /** A flush reads back what was written to a segment that has been closed in between. */
  private static FileLimits fileLimits() {
    long openSegments =
        Math.min(MAX_OPEN_SEGMENTS, SystemLimits.ofThisProcess().fileDescriptors() / 2);
    return new FileLimits((int) openSegments, FileLimits.DEFAULTS.maxIndexBytes());
  }

  /** One a second, or the most that the newest point shows, as after another take-over. */
  private long electionsSincePoint(Point newest, long nowMs) {
    Map<LogId, Integer> later = new HashMap<>();
    newest.logs().forEach(log -> later.put(log.id(), log.leaderEpoch()));
    return point.logs().stream()
        .mapToLong(log -> later.getOrDefault(log.id(), 0) - log.leaderEpoch())
        .reduce(Math.max(0, nowMs - point.timeMs()) / 1000, Math::max);
  }

  /** Creates the logs, and truncates those of an interrupted restore to batches of the point. */
  private List<LogFill> prepare(LogStore store) throws IOException {
    destination.opened(store);
    Map<String, LogSettings> settings = new HashMap<>();
    Map<TopicPartition, Long> starts = new HashMap<>();
    List<NewPartition> missing = new ArrayList<>();
    for (LogCopy copy : point.logs()) {
      LogId id = copy.id();
      if (store.find(id.partition()).isEmpty()) {
        starts.put(id.partition(), copy.start());
        missing.add(
            new NewPartition(
                id.partition(),
                Ids.topicId(id.topicId()),
                settings.computeIfAbsent(id.topic(), metadata::settingsWhileRestoring)));
      }
    }
    store.createAll(missing, starts::get);
    store.saveCheckpoints();
    List<LogFill> fills = new ArrayList<>();
    for (LogCopy copy : point.logs()) {
      PartitionLog log = store.find(copy.id().partition()).orElseThrow();
      LogReplica.of(log).becomeFollower(copy.leaderEpoch());
      destination.rewind(copy, log);
      // Recovery may doubt the end, and would later take what is appended here for missing.
      LogHealing.of(log).endIsKnown();
      log.logStart().plan(copy.start()); // All logs share one write of the checkpoint.
      fills.add(new LogFill(reader, copy, log));
    }
    return fills;
  }

  /** Appends the missing runs, and lets each complete log begin its leader epoch. */
  private void fill(
      List<LogFill> fills,
      Map<LogId, Integer> epochs,
      StoredRecords records,
      Surroundings around,
      Listener listener)
      throws IOException {
    List<LogFill.Step> steps = LogFill.order(fills);
    List<Run> runs = steps.stream().map(LogFill.Step::run).toList();
    long totalBytes = point.sizeBytes();
    long restoredBytes = totalBytes - runs.stream().mapToLong(Run::sizeBytes).sum();
    for (LogFill fill : fills) {
      if (!fill.lacksRuns()) {
        lead(fill, epochs.get(fill.copy.id()), records, around.clock().millis(), listener);
      }
    }
    try (ParallelWork flushes = ParallelWork.start(around.platform(), FLUSH_THREADS);
        Download download = new Download(archive, runs)) {
      for (LogFill.Step step : steps) {
        LogFill fill = step.fill();
        fill.appendNextRun(download, listener);
        if (!fill.lacksRuns()) {
          lead(fill, epochs.get(fill.copy.id()), records, around.clock().millis(), listener);
        }
        fill.flushIfDue(flushes);
        destination.appended(step.run(), fills);
        restoredBytes += step.run().sizeBytes();
        listener.restored(restoredBytes, totalBytes);
      }
    }
  }

  /**
   * Begins a leader epoch, by which consumers detect the truncation. It ends the open transactions,
   * and removes the transactional ids, which fences their producers.
   */
  private void lead(LogFill fill, int epoch, StoredRecords records, long nowMs, Listener listener)
      throws IOException {
    LogCopy copy = fill.copy;
    PartitionLog log = fill.log;
    fill.requireEnd(copy.end());
    destination.beforeAdditions(log);
    LogReplica.of(log).becomeLeader(epoch);
    for (ActiveProducer producer : log.transactions().activeProducers()) {
      if (producer.transactionStart().isPresent()) {
        if (!records.commits(producer.producerId())) {
          listener.aborts(
              copy.id(), producer.producerId(), producer.transactionStart().getAsLong());
        }
        log.appendMarker(
            new EndTransactionMarker(
                producer.producerId(),
                producer.epoch(),
                Math.max(0, producer.coordinatorEpoch()),
                records.commits(producer.producerId()) ? Outcome.COMMIT : Outcome.ABORT,
                TransactionProtocol.ofLevel((short) 1)),
            epoch);
      }
    }
    List<SimpleRecord> additions = new ArrayList<>(commits.recordsOf(copy.id(), nowMs));
    records
        .transactionalIdsIn(copy.id())
        .forEach(key -> additions.add(new SimpleRecord(nowMs, key.duplicate(), null)));
    for (SimpleRecord record : additions) {
      log.append(
          MemoryRecords.withRecords(org.apache.kafka.common.compress.Compression.NONE, record)
              .buffer(),
          epoch,
          AppendSource.COORDINATOR);
    }
    LogReplica.of(log).raiseHighWatermark(epoch, log.view().end());
    log.logStart().applyPlan();
    log.advanceStart(copy.start());
    log.dropSegmentsBelow(copy.start());
  }
}
