package io.tidelog.storage.log;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFullException;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.epoch.LeaderEpochs;
import io.tidelog.storage.segment.Segment;
import io.tidelog.storage.txn.LogProducers;
import io.tidelog.storage.view.LogView;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Makes a view of a log durable and tracks the recovery point. Guarded by the log's flush lock,
 * except for {@link #recoveryPoint}, {@link #syncedEnd}, {@link #isDue}, the decisions and {@link
 * #abandonRecordSync}.
 */
final class Flusher {
  private static final long NO_NAMES = -1;

  private final Disk disk;
  private final LogSurroundings around;
  private final LeaderEpochs epochs;
  private final LogProducers producers;
  private final ChangeMarker marker;

  private final AtomicBoolean isSyncingRecords = new AtomicBoolean();
  private volatile long recoveryPoint;
  private volatile long lastFlushMs;

  /**
   * The segments have synced the records below this offset, even if a full disk holds the recovery
   * point.
   */
  private volatile long syncedEnd;

  /** The offset after the last decision of a transaction. Changed under the log's lock. */
  private volatile long decidedEnd;

  /** The indexes of segments with a lower base offset are durable. */
  private long indexesSyncedTo;

  /** The disk-full error that left the last flush incomplete; null if it was complete. */
  private DiskFullException missing;

  /** The base offset of the last segment whose name is durable. */
  private long namesSyncedTo = NO_NAMES;

  /** What a {@link FinalFlush} has done ahead of {@link #finish}. */
  private enum Ahead {
    NOTHING,
    WRITTEN,
    SYNCED
  }

  private Ahead ahead = Ahead.NOTHING;

  Flusher(LogSurroundings around, LogContents contents, ChangeMarker marker) {
    this.marker = marker;
    this.disk = around.disk();
    this.around = around;
    this.epochs = contents.epochs();
    this.producers = contents.producers();
    this.recoveryPoint = contents.recoveryPoint();
    this.syncedEnd = contents.recoveryPoint();
    this.indexesSyncedTo = baseBefore(contents.recoveryPoint(), contents.segments());
    this.lastFlushMs = around.elapsedMs();
  }

  /**
   * If a segment starts at the recovery point, recovery has rebuilt the indexes of the one before.
   */
  private static long baseBefore(long offset, List<Segment> segments) {
    long base = segments.get(0).baseOffset();
    for (Segment segment : segments) {
      base = segment.baseOffset() < offset ? segment.baseOffset() : base;
    }
    return base;
  }

  /** The offset below which everything is durable. */
  long recoveryPoint() {
    return recoveryPoint;
  }

  private void setRecoveryPoint(long offset) {
    recoveryPoint = offset;
    marker.offsetsMoved();
  }

  long syncedEnd() {
    return syncedEnd;
  }

  /** The log has a decision that must be synced, just below this offset. */
  void decided(long end) {
    decidedEnd = end;
  }

  long decidedEnd() {
    return decidedEnd;
  }

  /** Whether flush.messages or flush.ms requires a flush. */
  boolean isDue(LogView view, LogSettings settings) {
    return isDueAt(view.end(), settings);
  }

  /** Whether a flush would be due if the log had this end offset. */
  boolean isDueAt(long end, LogSettings settings) {
    long unflushed = end - recoveryPoint;
    return unflushed >= settings.flushMessages()
        || (unflushed > 0
            && settings.flushMs() != Long.MAX_VALUE
            && around.elapsedMs() - lastFlushMs >= settings.flushMs());
  }

  /**
   * Makes a view durable and advances the recovery point to its end. If the disk is too full for
   * indexes, snapshots or epochs, the recovery point stays, so that recovery rebuilds them.
   *
   * @throws SyncFailedException if it is unknown what is durable
   * @throws IOException on other failures; a later flush may succeed
   */
  void flush(LogView view) throws IOException {
    missing = null;
    IOException epochsFailure = saveEpochs();
    unlessFull(() -> orFail(producers::syncSnapshots));
    for (int i = view.floor(Math.min(recoveryPoint, indexesSyncedTo));
        i < view.segmentCount();
        i++) {
      sync(view, i);
    }
    syncNames(view);
    if (epochsFailure != null) {
      throw epochsFailure;
    }
    lastFlushMs = around.elapsedMs();
    syncedEnd = view.end();
    if (missing == null) {
      indexesSyncedTo = view.active().baseOffset();
      setRecoveryPoint(Math.max(recoveryPoint, view.end()));
    }
  }

  /** Whether a flush must also sync files that recovery can rebuild, as after a roll. */
  boolean hasDerivedFilesToSync(LogView view) {
    return indexesSyncedTo != view.active().baseOffset() || !epochs.isSaved();
  }

  /**
   * Makes the records of a view durable, which is all that an acknowledgement needs. The recovery
   * point stays, so that recovery rebuilds the other files.
   */
  void syncRecords(LogView view) throws IOException {
    for (int i = view.floor(syncedEnd); i < view.segmentCount(); i++) {
      syncRecords(view, i);
    }
    syncNames(view);
    syncedEnd = view.end();
  }

  /** No pin is needed: the flush lock keeps the segments in the log. */
  private void syncRecords(LogView view, int index) throws IOException {
    if (view.endOf(index) > syncedEnd) {
      syncLog(view.segment(index));
    }
  }

  /**
   * Returns the failure, if any. It is not fatal, because a retry writes a whole new file. The
   * segments are synced all the same, so that a broken disk closes the log.
   */
  private IOException saveEpochs() {
    try {
      unlessFull(epochs::save);
      return null;
    } catch (IOException e) {
      return e;
    }
  }

  /**
   * The final flush of a clean shutdown. Also writes a producer snapshot and completes the active
   * segment's indexes, because Kafka takes the last time index entry as the largest timestamp. An
   * unchanged log needs no fsync.
   *
   * @param flushed runs once the records are durable, even if the rest fails
   */
  void finish(LogView view, Runnable flushed) throws IOException {
    if (ahead != Ahead.SYNCED) {
      view.active().seal();
      if (ahead == Ahead.NOTHING && !hasChanged(view) && view.active().isAsFound()) {
        return;
      }
      producers.takeSnapshot(view.end());
      view.active().cutExcess();
    }
    flush(view);
    flushed.run();
    if (missing != null) {
      throw missing;
    }
    if (ahead != Ahead.SYNCED) {
      view.active().syncIndexes();
      disk.syncDirectory(view.directory());
    }
  }

  /** Whether {@link #finish} is known to need syncs, without a look at the files. */
  boolean hasChanged(LogView view) {
    return view.end() != Math.min(recoveryPoint, view.highWatermark())
        || indexesSyncedTo != view.active().baseOffset()
        || !epochs.isSaved()
        || !producers.knowsBefore(view.end());
  }

  /** See {@link FinalFlush#write}. */
  void writeAhead(LogView view) throws IOException {
    ahead = Ahead.WRITTEN;
    view.active().seal();
    producers.takeSnapshot(view.end());
    view.active().cutExcess();
    epochs.writeTemporary();
    if (!view.active().areIndexesWritten()) {
      throw new IOException("The indexes of " + view.active() + " could not be written");
    }
  }

  /** See {@link FinalFlush#syncFiles}. */
  void syncFilesAhead(LogView view) throws IOException {
    orFail(producers::syncSnapshotContents);
    orFail(view.active()::syncIndexes);
    epochs.syncTemporary();
  }

  /** See {@link FinalFlush#syncDirectory}. */
  void syncDirectoryAhead(LogView view) throws IOException {
    orFail(() -> disk.syncDirectory(view.directory()));
    syncedAhead(view);
  }

  /** See {@link FinalFlush#rename}. */
  void renameAhead() throws IOException {
    epochs.renameTemporary();
  }

  /** See {@link FinalFlush#synced}. */
  void syncedAhead(LogView view) {
    epochs.temporaryIsDurable();
    producers.snapshotsAreDurable(view.end());
    namesSyncedTo = view.active().baseOffset();
    ahead = Ahead.SYNCED;
  }

  private void sync(LogView view, int index) throws IOException {
    Segment segment = view.segment(index);
    syncRecords(view, index);
    if (index < view.segmentCount() - 1 && segment.baseOffset() >= indexesSyncedTo) {
      unlessFull(segment::syncIndexes);
    }
  }

  /** An fsync that hits a full disk is fatal too: what it wrote is unknown. */
  private void syncLog(Segment segment) throws IOException {
    boolean isAbandoned;
    isSyncingRecords.set(true);
    try {
      segment.syncLog();
    } catch (java.io.SyncFailedException e) {
      throw new SyncFailedException(e);
    } finally {
      isAbandoned = !isSyncingRecords.getAndSet(false);
    }
    if (isAbandoned) {
      throw new LogClosedException(segment + " was abandoned during its sync", null);
    }
  }

  /** Whether a flush is in the fsync of a segment, which may take long. */
  boolean isSyncingRecords() {
    return isSyncingRecords.get();
  }

  /**
   * Makes a flush end right after its fsync of a segment. It then touches no file by its name,
   * which may belong to a new log. Returns false if no such fsync is running.
   */
  boolean abandonRecordSync() {
    return isSyncingRecords.getAndSet(false);
  }

  private void syncNames(LogView view) throws IOException {
    long activeBase = view.active().baseOffset();
    if (activeBase > namesSyncedTo) {
      orFail(() -> disk.syncDirectory(view.directory()));
      namesSyncedTo = activeBase;
    }
  }

  /** A sync that must not fail. */
  @FunctionalInterface
  interface Sync {
    void run() throws IOException;
  }

  static void orFail(Sync sync) throws IOException {
    try {
      sync.run();
    } catch (DiskFullException | FileSystemException retriable) {
      throw retriable; // The latter is a failed open, as when descriptors run out.
    } catch (IOException e) {
      throw new SyncFailedException(e);
    }
  }

  /** Files that recovery can rebuild may stay unwritten on a full disk. */
  private void unlessFull(Sync sync) throws IOException {
    try {
      sync.run();
    } catch (DiskFullException full) {
      missing = full;
    }
  }

  /** The log has moved to a directory where all its files are durable. */
  void moved(LogView view) {
    indexesSyncedTo = view.active().baseOffset();
    namesSyncedTo = view.active().baseOffset();
  }

  /** The log is empty now, and its only segment is durable. */
  void restarted(LogView view) {
    moved(view);
    setRecoveryPoint(view.end());
    syncedEnd = view.end();
  }

  /** The log is about to be truncated. */
  void truncateTo(long end, long activeBase) {
    setRecoveryPoint(Math.min(recoveryPoint, end));
    syncedEnd = Math.min(syncedEnd, end);
    decidedEnd = Math.min(decidedEnd, end);
    indexesSyncedTo = Math.min(indexesSyncedTo, activeBase);
    namesSyncedTo = NO_NAMES;
  }
}
