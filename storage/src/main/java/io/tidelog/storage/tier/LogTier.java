package io.tidelog.storage.tier;

import io.tidelog.disk.DiskFullException;
import io.tidelog.storage.checkpoint.EpochEntry;
import io.tidelog.storage.checkpoint.TieredMarker;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.log.LogHandle;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.log.RemoteEnd;
import io.tidelog.storage.log.Replication.Kind;
import io.tidelog.storage.log.SegmentDisposal;
import io.tidelog.storage.replica.LogReplica;
import io.tidelog.storage.scan.DamagedStretch;
import io.tidelog.storage.scan.LostOffsetsException;
import io.tidelog.storage.scan.SoundWalk;
import io.tidelog.storage.segment.AbortedTransaction;
import io.tidelog.storage.segment.Segment;
import io.tidelog.storage.txn.LogProducers;
import io.tidelog.storage.view.BrokenInvariant;
import io.tidelog.storage.view.LogChangedException;
import io.tidelog.storage.view.LogView;
import io.tidelog.storage.view.SegmentInfo;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * The operations that tiered storage performs on a log. The log knows nothing of the remote store,
 * except that its {@linkplain LogView#localStart local start} can be above its start offset.
 * Thread-safe.
 */
public final class LogTier {
  private final PartitionLog log;
  private final LogHandle handle;

  /**
   * A sealed segment that is durable and valid, with all its files.
   *
   * @param end the next segment's base offset
   * @param epochs the leader epochs from the log start offset to that end
   * @param isCurrent whether the files have not been deleted or replaced since
   */
  public record Sealed(
      SegmentInfo files,
      long end,
      Path snapshot,
      boolean hasAborts,
      List<EpochEntry> epochs,
      BooleanSupplier isCurrent) {}

  private LogTier(PartitionLog log) {
    this.log = log;
    this.handle = log.handle();
  }

  /** The result has no state of its own. */
  public static LogTier of(PartitionLog log) {
    return new LogTier(log);
  }

  /** The segments of a view, by ascending base offset. */
  public static List<SegmentInfo> segmentsOf(LogView view) {
    return view.segmentInfos();
  }

  /** Whether the log has no batch and nothing that shows where it ended, as after a loss. */
  public boolean mayHaveLostAll() {
    LogView view = log.view();
    return view.sizeBytes() == 0
        && (view.localStart() < view.end() || log.epochAt(view.end() - 1) < 0);
  }

  /** Rejects clients until {@link #release}, because the remote log may end after this one. */
  public void hold() {
    handle.setHeldForTier(true);
    log.markChanged();
  }

  public boolean isHeld() {
    return handle.isHeldForTier();
  }

  public void release() {
    handle.setHeldForTier(false);
    log.notifyListeners();
  }

  /** The offset from which the leader epochs are known. */
  public long epochsBegin() {
    return handle.epochs().begin();
  }

  /** The leader epochs from the log start offset up to an offset. */
  public List<EpochEntry> epochsBelow(long end) {
    return handle.epochs().between(log.view().start(), end);
  }

  /** The aborted transactions in the local segments that overlap a range of offsets. */
  public List<AbortedTransaction> abortedBetween(LogView seen, long from, long upTo)
      throws IOException {
    List<AbortedTransaction> found = log.transactions().abortedBetween(from, upTo);
    if (log.view().localStart() != seen.localStart()) {
      throw new LogChangedException(log.topicPartition() + " has deleted a local segment");
    }
    return found;
  }

  /**
   * Flushes and checks a sealed segment.
   *
   * @throws LostOffsetsException it is corrupt; a replica then restores it from another one
   */
  public Sealed check(LogView view, int index) throws IOException {
    Segment segment = view.segment(index);
    long end = view.endOf(index);
    BrokenInvariant.check(
        index < view.segmentCount() - 1 && end <= view.stable(),
        "an uploaded segment is sealed and stable",
        end,
        view.stable());
    requireValid(view, index);
    for (OffsetRange lost : LogHealing.of(log).awaited()) {
      // An earlier range may hold the first records of a transaction that is aborted here.
      if (lost.start() < end) {
        throw new IOException(
            "%s: %s must be restored first".formatted(log.topicPartition(), lost.describe()));
      }
    }
    LogView now = log.view();
    if (now.endOf(now.floor(segment.baseOffset())) != end) {
      throw LogChangedException.byRestore(
          log.topicPartition()); // The upload would cover restored offsets that it lacks.
    }
    log.transactions().abortedCheck().checkByScanning(segment);
    completeSnapshot(end);
    log.flush();
    try {
      // So that a log which loses these files does not assign their offsets again.
      handle.host().saveRecoveryPoint(log, end);
    } catch (DiskFullException full) {
      // The upload is what frees space.
    }
    segment.syncIndexes();
    return new Sealed(
        new SegmentInfo(segment),
        end,
        SegmentFiles.path(segment.directory(), end, SegmentFiles.SNAPSHOT),
        !segment.aborted().isEmpty(),
        handle.epochs().between(view.start(), end),
        () -> !segment.isRetired());
  }

  private void completeSnapshot(long end) throws IOException {
    if (!handle.producers().hasValidSnapshot(end)) {
      long restores = LogHealing.of(log).restores();
      LogView at = log.view();
      int next = at.floor(end);
      LogProducers then = log.transactions().producersBefore(at, next);
      handle.exclusively(() -> {
        if (at.segment(next).baseOffset() != end
            || at.hasRetiredSegment()
            || restores != LogHealing.of(log).restores()) {
          throw LogChangedException.byRestore(log.topicPartition());
        }
        handle.producers().dropSnapshotsAt(List.of(end));
        then.writeSnapshot(end);
      });
    }
  }

  private void requireValid(LogView view, int index) throws IOException {
    Segment segment = view.segment(index);
    if (!segment.pin()) {
      throw LogChangedException.byRestore(log.topicPartition());
    }
    try {
      segment.batches().distrust(view.publishedBytes(index));
      SoundWalk walk = segment.batches().walkFrom(segment.baseOffset(), view.extent(index));
      while (walk.next()) {
        // The walk registers and reports each corrupt range.
      }
      for (DamagedStretch corrupt : segment.batches().damage()) {
        if (corrupt.part().endOffset() > view.start()) {
          throw new LostOffsetsException(corrupt);
        }
      }
    } finally {
      segment.unpin();
    }
  }

  /**
   * Deletes local segments that the caller has found in the remote store.
   *
   * @param seen the view that it has compared; segments that were replaced since are kept
   * @return the number of deleted segments
   */
  public int deleteLocalBelow(long offset, LogView seen) throws IOException {
    return handle.deleteSegments(() -> deleteUnchangedBelow(offset, seen));
  }

  private int deleteUnchangedBelow(long offset, LogView seen) throws IOException {
    int count = 0;
    LogView now = handle.openView();
    while (count < Math.min(now.segmentCount(), seen.segmentCount()) - 1
        && now.segment(count) == seen.segment(count)
        && now.endOf(count) <= Math.min(offset, now.stable())) {
      count++;
    }
    if (count == 0) {
      return 0;
    }
    long firstKept = now.segment(count).baseOffset();
    if (log.recoveryPoint() < firstKept) {
      // Recovery could not rebuild the epochs and the snapshot without these segments.
      handle.sync();
    }
    completeSnapshot(firstKept);
    tieredMarker().create();
    int dropped = count;
    handle.betweenAppends(() -> handle.publish(log.view().withoutOldest(dropped)));
    // No checkpoint has the local start offset, so a crash must leave no gap.
    handle
        .disposal()
        .setAside(now.segmentList().subList(0, count), SegmentDisposal.Order.OLDEST_FIRST, 0);
    handle.betweenAppends(() -> handle.producers().dropSnapshotsBelow(firstKept));
    return count;
  }

  private TieredMarker tieredMarker() {
    return new TieredMarker(handle.disk(), log.directory());
  }

  /** Gives up the remote records, so that the log starts at its first local segment. */
  public void dropRemote() throws IOException {
    LogView view = log.view();
    log.advanceStart(Math.min(view.localStart(), view.highWatermark()));
    tieredMarker().remove();
  }

  /** Takes the leader epochs that this log has lost from a remote segment. */
  public void restoreEpochs(RemoteEnd remote) throws IOException {
    handle.exclusively(() -> {
      handle.epochs().prepend(remote.epochs());
      handle.epochs().advanceTo(log.view().start());
      handle.epochs().save();
    });
  }

  /** Makes a replica restore the offsets between the remote log and its first segment. */
  public void restoreFrom(RemoteEnd remote, LogView seen) throws IOException {
    handle.exclusively(() -> {
      LogView now = log.view();
      if (now.segment(0) == seen.segment(0)
          && now.start() <= remote.offset()
          && remote.offset() < now.localStart()) {
        reachBackTo(remote);
      }
    });
  }

  /** Records the offsets from the remote log's end to the first segment as missing. */
  private void reachBackTo(RemoteEnd remote) throws IOException {
    LogView before = log.view();
    handle.leaveJournal();
    handle.lost().addMissing(remote.offset(), before.localStart());
    if (remote.producers() != null) {
      handle.producers().putSnapshot(remote.offset(), remote.producers());
    }
    Segment empty = handle.createSegment(remote.offset());
    empty.seal();
    handle.publish(before.replacing(0, 0, empty));
    LogHealing.of(log).changed();
  }

  /**
   * Makes a leader that serves no client yet continue after the remote log, and deletes its local
   * records. The transactions that are open there are in doubt.
   *
   * @param end where the log continues, at or after the remote log's end
   * @param keepsEpochs whether this log's epochs for the offsets in between are right
   */
  public void leadAfter(int leaderEpoch, RemoteEnd remote, long end, boolean keepsEpochs)
      throws IOException {
    if (log.isReplica()) {
      LogReplica.of(log).becomeLeader(leaderEpoch);
    }

    handle.exclusively(() -> {
      handle.replication().requireRole(Kind.LEADER, leaderEpoch);
      List<EpochEntry> later =
          keepsEpochs ? handle.epochs().between(remote.offset(), end) : List.of();
      long start = Math.min(log.view().start(), remote.offset());
      log.truncation().restart(start, remote);
      if (end > remote.offset()) {
        LogHealing.of(log).extend(later, end);
      }
      handle.epochs().note(leaderEpoch, end);
      if (LogHealing.of(log).isSole()) {
        handle.advanceHighWatermark(log.view().end());
        LogHealing.of(log).beginLeading();
      }
    });
    log.flush();
  }
}
