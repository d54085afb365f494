package io.tidelog.log;

import io.tidelog.checkpoint.EpochEntry;
import io.tidelog.disk.DiskFullException;
import io.tidelog.disk.Internal;
import io.tidelog.log.ReplicaRole.Kind;
import io.tidelog.producer.OffsetRange;
import io.tidelog.segment.AbortedTransaction;
import io.tidelog.segment.DamagedStretch;
import io.tidelog.segment.LostOffsetsException;
import io.tidelog.segment.Segment;
import io.tidelog.segment.SegmentFiles;
import io.tidelog.segment.SoundWalk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * The operations that tiered storage performs on a log. The log knows nothing of the remote store,
 * except that its {@linkplain LogView#localStart local start} can be above its start offset.
 * Thread-safe.
 */
@Internal
public final class LogTier {
  private final PartitionLog log;

  /**
   * The state of a log after a remote segment.
   *
   * @param offset the offset after that segment
   * @param epochs the leader epochs below it
   * @param producers a valid producer snapshot; null if no segment precedes the offset
   */
  public record RemoteEnd(long offset, List<EpochEntry> epochs, ByteBuffer producers) {}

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

  LogTier(PartitionLog log) {
    this.log = log;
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
    log.setHeld(true);
  }

  public boolean isHeld() {
    return log.isHeldByTier();
  }

  public void release() {
    log.setHeld(false);
    log.notifyListeners();
  }

  /** The offset from which the leader epochs are known. */
  public long epochsBegin() {
    return log.state().epochs().begin();
  }

  /** The aborted transactions in the local segments that overlap a range of offsets. */
  public List<AbortedTransaction> abortedBetween(LogView seen, long from, long upTo)
      throws IOException {
    List<AbortedTransaction> found = log.abortedBetween(from, upTo);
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
    for (OffsetRange lost : log.healing().awaited()) {
      // An earlier range may hold the first records of a transaction that is aborted here.
      if (lost.start() < end) {
        throw new IOException(
            "%s: %s must be restored first".formatted(log.topicPartition(), lost.describe()));
      }
    }
    log.completeSideFiles(view, index);
    log.flush();
    try {
      // So that a log which loses these files does not assign their offsets again.
      log.surroundings().host().saveRecoveryPoint(log, end);
    } catch (DiskFullException full) {
      // The upload is what frees space.
    }
    segment.syncIndexes();
    return new Sealed(
        new SegmentInfo(segment),
        end,
        SegmentFiles.path(segment.directory(), end, SegmentFiles.SNAPSHOT),
        !segment.aborted().isEmpty(),
        log.state().epochs().between(view.start(), end),
        () -> !segment.isRetired());
  }

  private void requireValid(LogView view, int index) throws IOException {
    Segment segment = view.segment(index);
    if (!segment.pin()) {
      throw SegmentPatch.changed(log);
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
    return log.offloadBelow(offset, seen);
  }

  /** Gives up the remote records, so that the log starts at its first local segment. */
  public void dropRemote() throws IOException {
    LogView view = log.view();
    log.advanceStart(Math.min(view.localStart(), view.highWatermark()));
    log.tieredMarker().remove();
  }

  /** Takes the leader epochs that this log has lost from a remote segment. */
  public void restoreEpochs(RemoteEnd remote) throws IOException {
    log.state()
        .exclusively(
            () -> {
              log.state().epochs().prepend(remote.epochs());
              log.state().epochs().advanceTo(log.view().start());
              log.state().epochs().save();
            });
  }

  /** Makes a replica restore the offsets between the remote log and its first segment. */
  public void restoreFrom(RemoteEnd remote, LogView seen) throws IOException {
    log.state()
        .exclusively(
            () -> {
              LogView now = log.view();
              if (now.segment(0) == seen.segment(0)
                  && now.start() <= remote.offset()
                  && remote.offset() < now.localStart()) {
                log.reachBackTo(remote);
              }
            });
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
      log.replica().becomeLeader(leaderEpoch);
    }

    log.state()
        .exclusively(
            () -> {
              if (log.isReplica()) {
                log.replica().requireRole(Kind.LEADER, leaderEpoch);
              }
              List<EpochEntry> later =
                  keepsEpochs ? log.state().epochs().between(remote.offset(), end) : List.of();
              long start = Math.min(log.view().start(), remote.offset());
              log.truncation().restart(start, remote);
              if (end > remote.offset()) {
                log.extend(later, end);
              }
              log.state().epochs().note(leaderEpoch, end);
              if (log.healing().isSole()) {
                log.state().advanceHighWatermark(log.view().end());
                log.healing().beginLeading();
              }
            });
    log.flush();
  }
}
