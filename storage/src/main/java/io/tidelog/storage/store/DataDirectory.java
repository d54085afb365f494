package io.tidelog.storage.store;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFullException;
import io.tidelog.disk.DiskLock;
import io.tidelog.disk.NewDirectory;
import io.tidelog.storage.checkpoint.CleanShutdownMarker;
import io.tidelog.storage.checkpoint.FsyncTopics;
import io.tidelog.storage.checkpoint.MalformedFileException;
import io.tidelog.storage.checkpoint.OffsetCheckpoint;
import io.tidelog.storage.checkpoint.OffsetCheckpoint.Kind;
import io.tidelog.storage.checkpoint.PartitionFolder;
import io.tidelog.storage.checkpoint.SnapshotMarker;
import io.tidelog.storage.checkpoint.SyncedDecisions;
import io.tidelog.storage.config.Durability;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.ChangeMarker.Scope;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.recovery.KnownState;
import io.tidelog.storage.recovery.SavedOffsets;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;

/** One data directory: its lock, its clean-shutdown marker and its checkpoints. */
final class DataDirectory implements Closeable {
  private static final String LOCK = ".lock";

  /** Limits how many already durable bytes recovery rereads after a crash. */
  private static final long MOST_UNSAVED_BYTES = 64 << 20;

  private final Disk disk;
  private final Path path;
  private final DirectoryHealth health;
  private final DiskLock lock;
  private final CleanShutdownMarker marker;
  private final CleanShutdownMarker fsyncMarker;
  private final boolean ranInFsyncMode;
  private final SyncedDecisions syncedDecisions;
  private final boolean hadSyncedDecisions;
  private final FsyncTopics fsyncTopics;
  private final CachedCheckpoint recoveryPoints;
  private final CachedCheckpoint starts;
  private final CachedCheckpoint highWatermarks;
  private final LogSelection unsaved;
  private final SavedOffsets saved;
  private final Set<TopicPartition> foundPartitions = ConcurrentHashMap.newKeySet();

  /** The partitions that were being moved here before this startup. */
  final Set<TopicPartition> interruptedMoves = new TreeSet<>();

  private final Map<TopicPartition, DataDirectory> movedFrom = new ConcurrentHashMap<>();
  private final Map<TopicPartition, PartitionLog> served;
  private final StoreEvents events;
  private final Set<PartitionLog> expected = ConcurrentHashMap.newKeySet();

  private volatile long brokerEpoch = -1;
  private long unsavedBytes;

  /** Whether the logs are replicas, whose high watermarks are restored at startup. */
  private volatile boolean hasReplicas;

  /** Deleted partitions that the checkpoints may still list. Changed under this. */
  private final Set<TopicPartition> deleted = ConcurrentHashMap.newKeySet();

  /** Whether a full disk has postponed the rewrite of the checkpoints. */
  private volatile boolean namesGone;

  private DataDirectory(
      Surroundings around,
      DirectoryHealth health,
      Path path,
      DiskLock lock,
      Map<TopicPartition, PartitionLog> served,
      LogChanges changes)
      throws IOException {
    this.disk = around.disk();
    this.path = path;
    this.health = health;
    this.lock = lock;
    this.served = served;
    this.marker = new CleanShutdownMarker(disk, path);
    this.fsyncMarker = CleanShutdownMarker.ofFsyncMode(disk, path);
    this.ranInFsyncMode = fsyncMarker.exists();
    this.syncedDecisions = new SyncedDecisions(disk, path);
    this.hadSyncedDecisions = syncedDecisions.exists();
    this.fsyncTopics = new FsyncTopics(disk, path);
    this.recoveryPoints = checkpoint(Kind.RECOVERY_POINT, PartitionLog::recoveryPoint);
    this.starts = checkpoint(Kind.LOG_START, one -> one.logStart().toSave());
    this.highWatermarks = checkpoint(Kind.HIGH_WATERMARK, log -> log.view().highWatermark());
    this.events = around.events();
    this.saved = SavedOffsets.read(disk, path, this::tellDamaged);
    this.unsaved = changes.select("the checkpoints", Scope.CONDITION_AND_OFFSETS, this::isUnsaved);
  }

  private synchronized boolean isUnsaved(PartitionLog log) {
    TopicPartition partition = log.topicPartition();
    if (served.getOrDefault(partition, log) != log) {
      return false; // The entries of this name belong to a newer log, which is marked itself.
    }
    return highWatermarks.isStaleFor(partition)
        || recoveryPoints.isStaleFor(partition)
        || starts.isStaleFor(partition);
  }

  /**
   * A corrupt log start checkpoint is fatal after a clean shutdown, because deleted records would
   * reappear. After a crash the leader epochs give the start offsets.
   */
  private void tellDamaged(Kind kind, IOException damage) throws IOException {
    if (kind == Kind.CLEANER) {
      return; // The cleaner reads this file itself.
    }
    if (!(damage instanceof MalformedFileException) || kind == Kind.LOG_START && marker.exists()) {
      throw damage;
    }
    String outcome =
        switch (kind) {
          case RECOVERY_POINT -> " All logs in " + path + " will be scanned.";
          case LOG_START ->
              " The last shutdown was unclean, so each log start offset is taken from its leader epoch checkpoint.";
          default -> "";
        };
    events.happened(StoreEvents.Kind.REPAIRED, damage.getMessage() + outcome);
  }

  /** Locks the directory, creating it if it is missing. */
  private static DataDirectory open(
      Surroundings around,
      DirectoryHealth health,
      Path path,
      Map<TopicPartition, PartitionLog> served,
      LogChanges changes)
      throws IOException {
    NewDirectory.createDurably(around.disk(), path);
    new SnapshotMarker(around.disk(), path).requireAbsent();
    DiskLock lock = around.disk().lock(path.resolve(LOCK));
    try {
      return new DataDirectory(around, health, path, lock, served, changes);
    } catch (IOException | RuntimeException e) {
      lock.close();
      throw e;
    }
  }

  /**
   * Locks all online directories, or none.
   *
   * @param served the logs of all directories, which the store keeps up to date
   */
  static List<DataDirectory> openAll(
      Surroundings around,
      DirectoryHealth health,
      Map<TopicPartition, PartitionLog> served,
      LogChanges changes)
      throws IOException {
    List<DataDirectory> directories = new ArrayList<>();
    try {
      for (Path path : health.directories()) {
        if (!health.isOffline(path)) {
          directories.add(open(around, health, path, served, changes));
        }
      }
      return List.copyOf(directories);
    } catch (IOException | RuntimeException e) {
      for (DataDirectory directory : directories) {
        directory.close();
      }
      throw e;
    }
  }

  Path path() {
    return path;
  }

  boolean canLoseLock() {
    return lock.canBeDropped();
  }

  /**
   * Returns false if another process has entered since {@link #markInUse}: it has the lock, or has
   * come and gone and left its clean-shutdown marker.
   */
  boolean renewLock() {
    return lock.renew() && !marker.exists();
  }

  boolean isOnline() {
    return !health.isOffline(path);
  }

  /** The directories that are online now. */
  static List<DataDirectory> online(List<DataDirectory> directories) {
    return directories.stream().filter(DataDirectory::isOnline).toList();
  }

  /** The logs that are in this directory now. */
  Collection<PartitionLog> logs() {
    return served.values().stream().filter(this::holds).toList();
  }

  /** Whether a log is in this directory now. */
  boolean holds(PartitionLog log) {
    return log.directory().getParent().equals(path);
  }

  /** Whether the log of a partition is in this directory now. */
  boolean holds(TopicPartition partition) {
    PartitionLog log = served.get(partition);
    return log != null && holds(log);
  }

  /** Lists a log that is about to move here in the checkpoints. */
  void expect(PartitionLog log) {
    expected.add(log);
    log.markChanged();
  }

  /** The move has completed or was abandoned. */
  void expectNoMore(PartitionLog log) {
    if (expected.remove(log)) {
      log.markChanged();
    }
  }

  boolean wasStoppedCleanly() {
    return saved.isOfCleanStop();
  }

  KnownState known(TopicPartition partition) {
    return originOf(partition).saved.of(partition);
  }

  /** Whether the cleaner checkpoint listed the partition at startup. */
  boolean hadCompacted(TopicPartition partition) {
    return saved.of(Kind.CLEANER).containsKey(partition);
  }

  /** Records that the partition has a directory here, in any state. */
  void found(PartitionFolder folder) {
    foundPartitions.add(folder.partition());
  }

  /** The checkpointed partitions that have no directory here. */
  Set<TopicPartition> missing() {
    Set<TopicPartition> missing = new TreeSet<>(saved.partitions());
    missing.removeAll(foundPartitions);
    return missing;
  }

  /**
   * Takes over the checkpoint entries of a partition that was moved here by hand after a clean
   * shutdown. Without its log start offset, deleted records would become visible again.
   */
  void adoptIfMoved(TopicPartition partition, List<DataDirectory> directories) {
    if (isCheckpointed(partition) || !(wasStoppedCleanly() || saved.partitions().isEmpty())) {
      return; // After a crash, a partition without entries may just be new.
    }
    for (DataDirectory other : directories) {
      if (other.wasStoppedCleanly() && other.isCheckpointed(partition)) {
        movedFrom.put(partition, other);
      }
    }
  }

  private boolean isCheckpointed(TopicPartition partition) {
    return saved.of(Kind.RECOVERY_POINT).containsKey(partition)
        || saved.of(Kind.LOG_START).containsKey(partition);
  }

  /** The directory whose checkpoints described a partition at startup. */
  DataDirectory originOf(TopicPartition partition) {
    return movedFrom.getOrDefault(partition, this);
  }

  boolean hasAdopted() {
    return !movedFrom.isEmpty();
  }

  /** Reports the checkpointed partitions that are in none of the store's directories. */
  void reportMissing() {
    missing().stream().filter(each -> !served.containsKey(each)).forEach(this::reportMissing);
  }

  private void reportMissing(TopicPartition partition) {
    long end = saved.of(partition).recoveryPoint();
    if (end > 0) {
      events.happened(
          StoreEvents.Kind.REPAIRED,
          "%s is missing, but %s says that it held records up to offset %d. If its topic was not deleted, shut down and restore the directory; otherwise the partition restarts at offset 0"
              .formatted(
                  path.resolve(partition.folderName()), Kind.RECOVERY_POINT.fileName(), end - 1));
    }
  }

  /**
   * Whether the checkpoints must be rewritten before the first append. A stale entry would be
   * applied to a new partition of the same name, and a recovery point beyond the end of a log would
   * mark new appends as durable. An inferred recovery point would be forgotten in a crash. The log
   * start offset of an interrupted deletion could hide new appends.
   */
  boolean hasStaleCheckpoints() {
    Collection<PartitionLog> logs = logs();
    Set<TopicPartition> others = new TreeSet<>(saved.partitions());
    logs.forEach(log -> others.remove(log.topicPartition()));
    return hasAdopted()
        || !saved.withInferredRecoveryPoint().isEmpty()
        || !others.isEmpty()
        || logs.stream().anyMatch(this::isBehindCheckpoints);
  }

  private boolean isBehindCheckpoints(PartitionLog log) {
    return log.recoveryPoint() < saved.of(log.topicPartition()).recoveryPoint()
        || (!log.isClosed() && log.view().start() < saved.of(log.topicPartition()).start())
        || (hasReplicas
            && log.view().highWatermark()
                < saved.of(Kind.HIGH_WATERMARK).getOrDefault(log.topicPartition(), 0L));
  }

  /** Makes the checkpoints list exactly the logs that are here now. */
  synchronized void rewriteCheckpoints() throws IOException {
    saveStarts();
    saveRecoveryPoints();
    if (hasReplicas) {
      highWatermarks.save();
    }
    namesGone = false;
    deleted.clear();
  }

  /** Rewrites the checkpoints after a log has left; on a full disk that is postponed. */
  void forgetRemoved() throws IOException {
    try {
      rewriteCheckpoints();
    } catch (DiskFullException full) {
      namesGone = true;
    }
  }

  /**
   * Leaves the entries of a deleted log to the next checkpoint, because a rewrite takes time linear
   * in all logs. Until then its renamed directory tells startup that it is not missing.
   */
  synchronized void forgetLater(TopicPartition partition) {
    deleted.add(partition);
  }

  /** Startup distrusts a log start checkpoint that lists a partition without a directory. */
  void forgetStarts() throws IOException {
    try {
      saveStarts();
    } catch (DiskFullException full) {
      namesGone = true;
    }
  }

  /** Whether the checkpoints may still list a deleted partition of this name. */
  boolean listsDeleted(TopicPartition partition) {
    return deleted.contains(partition);
  }

  /** Completes a postponed rewrite, so that a new log does not inherit an old one's entries. */
  void requireForgotten(Collection<NewPartition> wanted) throws IOException {
    if (namesGone || wanted.stream().anyMatch(each -> listsDeleted(each.partition()))) {
      rewriteCheckpoints();
    }
  }

  /** Removes the clean-shutdown marker: after all logs are open, before the first append. */
  void markInUse() throws IOException {
    forgetFsyncTopics();
    marker.remove();
  }

  /** Sets the broker epoch for the clean-shutdown marker. */
  void registeredAs(long epoch) {
    brokerEpoch = epoch;
  }

  /**
   * Makes this a directory of replicas. Call it before {@link #markInUse}.
   *
   * @return the last broker epoch if the broker ended it without losing a write; otherwise -1
   */
  long openReplicas() throws IOException {
    hasReplicas = true;
    return (marker.exists() ? marker : fsyncMarker).brokerEpoch().orElse(-1);
  }

  /** Records that a crash in this broker epoch loses nothing replicated; -1 withdraws that. */
  void markFsyncEpoch(long epoch) throws IOException {
    if (epoch < 0) {
      fsyncMarker.remove();
    } else if (fsyncMarker.brokerEpoch().orElse(-1) != epoch) {
      fsyncMarker.write(epoch);
    }
  }

  /** Whether the marker of fsync mode existed at startup. */
  boolean ranInFsyncMode() {
    return ranInFsyncMode;
  }

  /** Whether {@link SyncedDecisions} existed at startup. */
  boolean hadSyncedDecisions() {
    return hadSyncedDecisions;
  }

  boolean hadSyncedCommits(TopicPartition partition) {
    return fsyncTopics.listed(partition.topic());
  }

  private synchronized void forgetFsyncTopics() throws IOException {
    fsyncTopics.set(Set.of());
  }

  private void saveFsyncTopics() throws IOException {
    fsyncTopics.set(
        logs().stream()
            .filter(log -> log.settings().durability() == Durability.FSYNC)
            .map(log -> log.topicPartition().topic())
            .collect(Collectors.toSet()));
  }

  void markDecisions(boolean areSynced) throws IOException {
    syncedDecisions.set(areSynced);
  }

  /** The last step of a clean shutdown. */
  void markStopped() throws IOException {
    // A transaction that the last crash left open needs the fact at the next startup too.
    if (!hadSyncedDecisions
        || logs().stream().noneMatch(one -> one.transactions().hasInheritedTransaction())) {
      markDecisions(false);
    }
    forgetFsyncTopics();
    marker.write(brokerEpoch);
  }

  synchronized void saveRecoveryPoints() throws IOException {
    recoveryPoints.save();
  }

  synchronized void saveRecoveryPointOf(PartitionLog log, long atLeast) throws IOException {
    recoveryPoints.saveUnlessBetween(log.topicPartition(), atLeast, log.recoveryPoint());
  }

  synchronized void saveOnlyRecoveryPointOf(PartitionLog log) throws IOException {
    recoveryPoints.saveEntry(log.topicPartition(), log.recoveryPoint());
  }

  synchronized void lowerHighWatermarkOf(PartitionLog log) throws IOException {
    highWatermarks.saveUnlessBetween(log.topicPartition(), 0, log.view().highWatermark());
  }

  synchronized void saveHighWatermarkOf(PartitionLog log, long atLeast) throws IOException {
    highWatermarks.saveUnlessBetween(log.topicPartition(), atLeast, Long.MAX_VALUE);
  }

  /** Writes the recovery points and the high watermarks, each only if it has changed. */
  synchronized void saveReplicaOffsets() throws IOException {
    Set<PartitionLog> changed = unsaved.current();
    recoveryPoints.saveIfChanged(changed);
    highWatermarks.saveIfChanged(changed);
  }

  /** Counts newly durable bytes and returns whether it is time for a checkpoint. */
  synchronized boolean isCheckpointDueAfter(int flushedBytes) {
    unsavedBytes += flushedBytes;
    return unsavedBytes >= MOST_UNSAVED_BYTES;
  }

  /** Writes the checkpoints that have changed. */
  synchronized void saveCheckpoints() throws IOException {
    unsavedBytes = 0;
    Set<PartitionLog> changed = unsaved.current();
    boolean hasWritten = recoveryPoints.saveIfChanged(changed);
    hasWritten |= starts.saveIfChanged(changed);
    hasWritten |= highWatermarks.saveIfChanged(changed);
    if (hasWritten && !hasReplicas) {
      saveFsyncTopics();
    }
    deleted.clear();
    if (!hasWritten) { // An idle node must notice a failed disk too.
      DirectoryProbe.write(disk, path.resolve(Kind.RECOVERY_POINT.fileName() + ".tmp"));
    }
  }

  /** Makes the next checkpoint include a change that another thread has yet to mark. */
  synchronized void retestAll() {
    unsaved.retestAll();
  }

  /** The directory is offline, and writes no more checkpoints. */
  void endCheckpoints() {
    unsaved.close();
  }

  /** Writes all checkpoints, because the next startup trusts them and one may be corrupt by now. */
  synchronized void saveForShutdown() throws IOException {
    recoveryPoints.save();
    starts.save();
    highWatermarks.save();
  }

  /** Writes the log start offsets that are above 0. */
  synchronized void saveStarts() throws IOException {
    starts.save();
  }

  synchronized void saveStartOf(PartitionLog log) throws IOException {
    long start = log.logStart().toSave();
    starts.saveUnlessBetween(log.topicPartition(), start, start);
  }

  private CachedCheckpoint checkpoint(Kind kind, ToLongFunction<PartitionLog> offsetOf) {
    return new CachedCheckpoint(
        new OffsetCheckpoint(disk, path, kind),
        served.keySet(),
        partition -> entry(partition, kind, offsetOf));
  }

  private OptionalLong entry(
      TopicPartition partition, Kind kind, ToLongFunction<PartitionLog> offsetOf) {
    PartitionLog log = served.get(partition);
    // In this order, or a move is missed.
    if (log == null || !(expected.contains(log) || holds(log))) {
      return OptionalLong.empty();
    }
    long offset = offsetOf.applyAsLong(log);
    return offset > 0 || kind != Kind.LOG_START ? OptionalLong.of(offset) : OptionalLong.empty();
  }

  @Override
  public void close() throws IOException {
    lock.close();
  }
}
