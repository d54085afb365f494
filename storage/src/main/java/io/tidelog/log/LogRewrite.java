package io.tidelog.log;

import io.tidelog.disk.Internal;
import io.tidelog.segment.AbortedTransaction;
import io.tidelog.segment.Segment;
import io.tidelog.segment.SegmentDraft;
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
  private final LogSurroundings around;
  private final List<Segment> left;
  private final long restores;

  private LogRewrite(PartitionLog log, LogSurroundings around, List<Segment> range) {
    this.log = log;
    this.around = around;
    this.left = new ArrayList<>(range);
    this.restores = log.restores();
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
    if (log.recoveryPoint() < (log.hasMarkers() ? log.view().end() : upTo)) {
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
    log.state().openView();
  }

  /** The log's settings for a new segment. */
  public Segment.Setting setting() {
    return around.segmentSetting(log.directory(), log.settings());
  }

  /** The aborted transactions that overlap a range of offsets. */
  public List<AbortedTransaction> aborted(long from, long upTo) throws IOException {
    return log.abortedBetween(from, upTo);
  }

  /** The last batch of each known producer, by producer id. */
  public Map<Long, LastBatch> lastBatches() {
    return log.lastBatches();
  }

  /** Call it before a new segment lacks expired tombstones or markers below an offset. */
  @Internal
  public void willExpireBelow(long offset) throws IOException {
    if (log.isReplica()) {
      requireOpen();
      log.replica().compactedCopy().willLackExpiredBelow(offset, true);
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
    log.replaceSegments(left, count, draft, restores);
    left.subList(0, count).clear();
  }

  /** Deletes an unused draft. If the log is closed, recovery handles the draft instead. */
  public void giveUp(SegmentDraft draft) throws IOException {
    if (!log.isClosed()) {
      draft.swap().undo();
    }
  }
}
