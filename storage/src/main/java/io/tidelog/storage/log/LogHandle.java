package io.tidelog.storage.log;

import io.tidelog.disk.Disk;
import io.tidelog.storage.epoch.LeaderEpochs;
import io.tidelog.storage.loss.LostRanges;
import io.tidelog.storage.segment.Segment;
import io.tidelog.storage.txn.LogProducers;
import io.tidelog.storage.view.LogView;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;

/**
 * The part of {@code LogState} for the packages that change a whole log: healing, replication,
 * tiering, moves and compaction. They pass it a change, which runs under the locks of the log and
 * publishes the next view. Everything else uses {@link PartitionLog}.
 */
@NullMarked
public sealed interface LogHandle permits LogState {
  /** Work that runs under a lock. */
  @FunctionalInterface
  interface Change<E extends Exception> {
    void run() throws E;
  }

  // ---- The parts

  Replication replication();

  LeaderEpochs epochs();

  LogProducers producers();

  LostRanges lost();

  SegmentDisposal disposal();

  ChangeMarker marker();

  LogSurroundings surroundings();

  LogHost host();

  Disk disk();

  long nowMs();

  // ---- The locks

  /** Runs a change while no other thread appends or publishes. */
  <E extends Exception> void betweenAppends(Change<E> change) throws E;

  /** The same, but returns false instead of waiting long for the lock. */
  boolean tryBetweenAppends(Runnable change);

  boolean tryBetweenAppends(Runnable change, long waitMicros);

  /** Runs a change while no other thread flushes or closes the log, or removes a segment. */
  void betweenFlushes(Change<IOException> change) throws IOException;

  /** Like {@link #betweenFlushes}, and calls the listeners if the job has deleted a segment. */
  int deleteSegments(LogSyncs.Job<Integer> deletion) throws IOException;

  /** Runs a change of an open log under both locks. */
  void exclusively(Change<IOException> change) throws IOException;

  /** The same, and then calls the listeners, also after a failure. */
  void exclusivelyAndNotify(Change<IOException> change) throws IOException;

  // ---- Changes

  LogView openView();

  /** Publishes a view whose offsets have not decreased. Only truncation may lower them. */
  void publish(LogView next);

  void advanceHighWatermark(long offset);

  /** Makes all appends so far durable. A failed fsync closes the log. */
  void sync() throws IOException;

  /**
   * Syncs what the journal has of this log, and durably voids it there. Call it between flushes,
   * before a segment is truncated, replaced, moved, or created below the active one.
   */
  void leaveJournal() throws IOException;

  /** A change that fails halfway closes the log, so on a full disk it does not begin. */
  void requireSpaceToFinish() throws IOException;

  /** The state on disk is unknown, so nothing may be written until recovery has run. */
  void fail(IOException cause);

  Segment createSegment(long baseOffset) throws IOException;

  /** The segments of this view are durable copies in another directory. */
  void moved(LogView view) throws IOException;

  /** While it is set, the log rejects clients, because the remote log may end after this one. */
  void setHeldForTier(boolean isHeld);

  boolean isHeldForTier();

  // ---- Settings

  /** Whether compaction may have run on this log, or on one that it has copied. */
  boolean mayHaveGaps();

  Segment.Setting segmentSetting(Path directory);

  /** For a reload of the producers. */
  long producerCutoffMs();
}
