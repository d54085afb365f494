package io.tidelog.log;

import io.tidelog.segment.AbortedTransaction;
import io.tidelog.segment.Segment;
import io.tidelog.segment.SegmentDraft;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Puts new closed segments in the place of old ones, from the oldest on, while the log is appended
 * to and read. What the new ones say may rest on any old one of the range, so none of these may
 * have been cut or dropped meanwhile: then nothing is replaced any more. Readers keep what they
 * have pinned. For one thread at a time.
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
   * Begins with the closed segments that lie below an offset, and makes them durable: a record must
   * not be given up for a later one that a power cut may take.
   *
   * @param upTo base offset of a segment
   * @throws LogClosedException the log is closed or has failed
   */
  public static LogRewrite begin(PartitionLog log, LogSurroundings around, long upTo)
      throws IOException {
    if (log.recoveryPoint() < upTo) {
      log.flush();
    }
    if (log.isReplica()) {
      // A replica's recovery takes a gap beyond the checkpointed recovery point for a lost write.
      around.host().saveRecoveryPoint(log);
    }
    List<Segment> closed = List.of(log.view().segments());
    return new LogRewrite(
        log,
        around,
        closed.subList(0, closed.size() - 1).stream()
            .filter(segment -> segment.baseOffset() < upTo)
            .toList());
  }

  /** The segments of the range that are not replaced yet, by rising base offset. */
  public List<Segment> left() {
    return List.copyOf(left);
  }

  /**
   * Whether there is still a point in it.
   *
   * @throws LogClosedException the log is closed or has failed
   */
  public void requireOpen() {
    log.openView();
  }

  /** What a new segment takes from the log. */
  public Segment.Setting setting() {
    return around.segmentSetting(log.directory(), log.settings());
  }

  /** The aborted transactions that have records from one offset up to another. */
  public List<AbortedTransaction> aborted(long from, long upTo) throws IOException {
    return log.abortedBetween(from, upTo);
  }

  /** The last batches of the producers that the log remembers now, by producer id. */
  public Map<Long, LastBatch> lastBatches() {
    return log.lastBatches();
  }

  /**
   * Puts one segment in the place of the first ones that are left. Durable when it returns. If the
   * disk fails half-way the log is closed, and the next opener ends what was begun.
   *
   * @param count how many it replaces
   * @throws LogChangedException if the log is no longer what it was: nothing is replaced
   * @throws IOException if nothing is replaced, or the log is closed
   */
  public void replaceFirst(int count, SegmentDraft draft) throws IOException {
    log.replaceSegments(left, count, draft.swap(), restores);
    left.subList(0, count).clear();
  }

  /** Takes a draft away that is not to be used; what a closed log left, its next opener ends. */
  public void giveUp(SegmentDraft draft) throws IOException {
    if (!log.isClosed()) {
      draft.swap().undo();
    }
  }
}
