package io.tidelog.storage.compaction;

import io.tidelog.storage.checkpoint.SideFile;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.heal.LogLosses;
import io.tidelog.storage.log.LogClosedException;
import io.tidelog.storage.log.LogHandle;
import io.tidelog.storage.log.LogSurroundings;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.log.SegmentDisposal;
import io.tidelog.storage.segment.AbortedTransaction;
import io.tidelog.storage.segment.Segment;
import io.tidelog.storage.segment.SegmentDraft;
import io.tidelog.storage.segment.SegmentSwap;
import io.tidelog.storage.txn.LastBatch;
import io.tidelog.storage.view.LogChangedException;
import io.tidelog.storage.view.LogView;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Replaces a range of sealed segments with new ones, oldest first, while appends and reads
 * continue. The new segments may depend on any old segment of the range, so once one of those is
 * truncated or deleted, nothing more is replaced. Readers keep the segments that they have pinned.
 * For one thread at a time.
 */
public final class LogRewrite {
  private final PartitionLog log;
  private final LogHandle handle;
  private final LogSurroundings around;
  private final List<Segment> left;
  private final long restores;
  private long scannedBytes;

  private LogRewrite(PartitionLog log, LogSurroundings around, List<Segment> range) {
    this.log = log;
    this.handle = log.handle();
    this.around = around;
    this.left = new ArrayList<>(range);
    this.restores = LogHealing.of(log).restores();
  }

  /**
   * Starts a rewrite of the sealed segments below an offset. Flushes them first, because a record
   * must not be dropped in favor of a later one that a power failure could lose, or whose marker it
   * could lose.
   *
   * @param upTo base offset of a segment
   * @throws LogClosedException the log is closed or has failed
   */
  public static LogRewrite begin(PartitionLog log, LogSurroundings around, long upTo)
      throws IOException {
    if (log.recoveryPoint() < (log.transactions().hasMarkers() ? log.view().end() : upTo)) {
      log.flush();
    }
    if (log.isReplica()) {
      // A replica's recovery takes a gap beyond the checkpointed recovery point for a lost write.
      around.host().saveRecoveryPoint(log, upTo);
    }
    List<Segment> closed = List.of(log.view().segments());
    return new LogRewrite(
        log,
        around,
        closed.subList(0, closed.size() - 1).stream()
            .filter(segment -> segment.baseOffset() < upTo)
            .toList());
  }

  /** The segments of the range that are not replaced yet, by ascending base offset. */
  public List<Segment> left() {
    return List.copyOf(left);
  }

  /**
   * Checks that the log is still open.
   *
   * @throws LogClosedException the log is closed or has failed
   */
  public void requireOpen() {
    log.requireOpen();
  }

  /** The log's settings for a new segment. */
  public Segment.Setting setting() {
    return around.segmentSetting(log.directory(), log.settings());
  }

  /** The aborted transactions that overlap a range of offsets. */
  public List<AbortedTransaction> aborted(long from, long upTo) throws IOException {
    return log.transactions().abortedBetween(from, upTo, bytes -> scannedBytes += bytes);
  }

  /** About the bytes that {@link #aborted} has read from segments so far. */
  public long scannedBytes() {
    return scannedBytes;
  }

  /** The last batch of each known producer, by producer id. */
  public Map<Long, LastBatch> lastBatches() {
    return log.transactions().lastBatches();
  }

  /** Call it before a new segment lacks expired tombstones or markers below an offset. */
  public void willExpireBelow(long offset) throws IOException {
    if (log.isReplica()) {
      requireOpen();
      LogLosses.of(log).raiseExpiredBelow(offset);
    }
  }

  /**
   * Durably replaces the first remaining segments with one new segment. If the disk fails halfway,
   * the log is closed and recovery completes the swap.
   *
   * @param count the number of segments to replace
   * @throws LogChangedException if the log has changed; nothing is replaced
   * @throws IOException if nothing is replaced, or the log is closed
   */
  public void replaceFirst(int count, SegmentDraft draft) throws IOException {
    try {
      handle.betweenFlushes(() -> swapIn(count, draft));
    } finally {
      if (log.isClosed()) {
        log.notifyListeners();
      }
    }
    left.subList(0, count).clear();
  }

  private void swapIn(int count, SegmentDraft draft) throws IOException {
    SegmentSwap swap = draft.swap();
    List<Segment> old = List.copyOf(left.subList(0, count));
    List<Segment> pinned = new ArrayList<>();
    try {
      LogView now = handle.openView();
      int rangeEnd = indexOfRange(now) + left.size();
      handle.leaveJournal();
      // CompactedCopy#dependsOn needs it after a crash.
      handle.replication().saveHighWatermark(now.segment(rangeEnd).baseOffset());
      // A lost marker has counted as an abort, even if it has been restored since.
      if (LogHealing.of(log).awaitsRestore() || restores != LogHealing.of(log).restores()) {
        throw new LogChangedException(log.topicPartition() + " has lost offsets");
      }
      // Open the old files before the new segment takes their names.
      for (Segment segment : old) {
        if (!segment.pin()) {
          throw new LogChangedException("Segment " + segment + " is no longer in the log");
        }
        pinned.add(segment);
      }
      long next = log.view().segment(indexOfRange(log.view()) + count).baseOffset();
      handle.lost().change(SideFile.SEGMENTS, known -> known.minus(swap.baseOffset() + 1, next));
      commitSwap(swap);
      completeSwap(old, draft);
    } finally {
      for (Segment segment : pinned) {
        segment.unpin();
      }
    }
  }

  private int indexOfRange(LogView now) throws LogChangedException {
    int first = now.floor(left.get(0).baseOffset());
    for (int i = 0; i < left.size(); i++) {
      if (first + i >= now.segmentCount() - 1 || now.segment(first + i) != left.get(i)) {
        throw new LogChangedException(
            "%s: segment %s was truncated or deleted during compaction"
                .formatted(log.topicPartition(), left.get(i)));
      }
    }
    return first;
  }

  private void commitSwap(SegmentSwap swap) throws IOException {
    try {
      swap.commit();
    } catch (IOException e) {
      try {
        swap.undo();
      } catch (IOException alsoFailed) {
        e.addSuppressed(alsoFailed);
        handle.fail(e);
      }
      throw e;
    }
  }

  private void completeSwap(List<Segment> old, SegmentDraft draft) throws IOException {
    SegmentSwap swap = draft.swap();
    try {
      swap.sync();
      old.forEach(Segment::retire); // Before any rename: LogSnapshot recognizes a swap by it.
      handle
          .disposal()
          .setAside(old, SegmentDisposal.Order.OLDEST_FIRST, log.settings().fileDeleteDelayMs());
      swap.finish();
      Segment replacement = draft.open(handle.segmentSetting(log.directory()));
      try {
        handle.exclusively(() -> {
          int first = indexOfRange(log.view());
          LogView next = log.view().replacing(first, first + old.size(), replacement);
          log.transactions().aborts().compacted(next);
          handle.publish(next);
          handle
              .producers()
              .dropSnapshotsAt(old.stream().skip(1).map(Segment::baseOffset).toList());
        });
      } catch (IOException | LogClosedException e) {
        replacement.unpin();
        throw e;
      }
    } catch (IOException e) {
      handle.fail(e);
      throw e;
    }
  }

  /** Deletes an unused draft. If the log is closed, recovery handles the draft instead. */
  public void giveUp(SegmentDraft draft) throws IOException {
    if (!log.isClosed()) {
      draft.swap().undo();
    }
  }
}
