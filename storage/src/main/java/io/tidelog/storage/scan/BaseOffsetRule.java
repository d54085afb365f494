package io.tidelog.storage.scan;

import io.tidelog.record.RecordBatch;
import java.util.OptionalLong;

/**
 * Decides whether the base offset of a batch is right. The CRC does not cover that field, so the
 * evidence is the neighbouring batches, the indexes and the checkpoints. Reads, recovery, {@code
 * verify} and {@code repair} all use these pure functions.
 *
 * <p>Throughout, {@code first} is the offset after the previous batch. {@code end} is the base
 * offset of whatever follows, or {@link LogPart#OPEN}.
 *
 * <p>A wrong base offset passes if it fits into a compaction gap that the indexes do not
 * contradict, or if the neighbouring batches are corrupt or lost too. After a crash, a single node
 * takes a compaction gap before its last batch for a wrong base offset, unless a checkpoint shows
 * that the log reached the batch's end.
 */
public final class BaseOffsetRule {
  private BaseOffsetRule() {}

  /** The first offset that a segment cannot hold: its indexes store 31-bit relative offsets. */
  public static long limit(long segmentBaseOffset) {
    return segmentBaseOffset + Integer.MAX_VALUE + 1;
  }

  /** Whether all offsets of a batch are in {@code [first, end)}. */
  public static boolean fits(long baseOffset, int lastOffsetDelta, long first, long end) {
    long nextOffset = baseOffset + lastOffsetDelta + 1;
    return lastOffsetDelta >= 0
        && baseOffset >= first
        && nextOffset > baseOffset
        && nextOffset <= end;
  }

  public static boolean fits(RecordBatch header, LogPart part) {
    return fits(
        header.baseOffset(), header.lastOffsetDelta(), part.firstOffset(), part.endOffset());
  }

  /** Whether a batch has no gap on either side. It can then have no other base offset. */
  public static boolean isContiguous(long baseOffset, int lastOffsetDelta, long first, long end) {
    return baseOffset == first && baseOffset + lastOffsetDelta + 1 == end;
  }

  /**
   * Whether the indexes overrule the header: they give another position in the log that fits.
   *
   * @param indexedLastOffset from {@code OffsetWitness}
   */
  public static boolean isOverruled(
      long baseOffset, int lastOffsetDelta, long indexedLastOffset, long first, long end) {
    long indexed = indexedLastOffset - lastOffsetDelta;
    return indexed != baseOffset && fits(indexed, lastOffsetDelta, first, end);
  }

  /**
   * The base offset that an otherwise intact batch must have; empty if several are possible.
   *
   * @param indexedLastOffset from {@code OffsetWitness}
   * @param part the corrupt range that the batch fills
   */
  public static OptionalLong restore(RecordBatch header, long indexedLastOffset, LogPart part) {
    long own = header.baseOffset();
    int delta = header.lastOffsetDelta();
    long first = part.firstOffset();
    long end = part.endOffset();
    if (isOverruled(own, delta, indexedLastOffset, first, end)) {
      return OptionalLong.of(indexedLastOffset - delta);
    }
    if (end == LogPart.OPEN || isContiguous(first, delta, first, end)) {
      return OptionalLong.of(first);
    }
    return fits(own, delta, first, end) ? OptionalLong.of(own) : OptionalLong.empty();
  }

  /**
   * Whether the base offset of a log's last batch is too high, which no later batch can expose.
   *
   * <p>The invariant: <b>an unexplained gap before the last batch never moves the end of a log.</b>
   * If the batch ends beyond the known end, and would fit before it, the batch is wrong. Otherwise
   * the gap needs an explanation, unless the batch ends exactly there. Appends leave a gap only
   * below the log start offset.
   *
   * @param first the segment's base offset if the batch is its first valid one
   * @param knownEnd the log end offset if it was recorded, else {@link LogPart#OPEN}
   * @param mayHaveGaps whether compaction or a corrupt range can explain the gap
   */
  public static boolean isLastBatchMisplaced(
      long baseOffset,
      long nextOffset,
      long first,
      long logStartOffset,
      long knownEnd,
      boolean mayHaveGaps) {
    long gap = baseOffset - first;
    boolean fitsBeforeEnd = nextOffset - gap <= knownEnd && knownEnd < nextOffset;
    boolean isUnexplained = gap > 0 && !mayHaveGaps && baseOffset > logStartOffset;
    return fitsBeforeEnd || (isUnexplained && nextOffset != knownEnd);
  }
}
