package io.tidelog.metrics;

import java.util.List;

/**
 * The unfinished records of one share group in one partition. Times are durations, because the
 * reader has another clock.
 *
 * @param startOffset the first unfinished record
 * @param endOffset the first offset that was never delivered
 * @param blockedMs how long the start offset has stood still while the limit of record locks keeps
 *     new records from being delivered; -1 if the window is not full
 * @param acquired the number of records in that state, as are the next three
 * @param deadLetterError why the last write of a dead letter failed; null after a success
 * @param ranges by offset; may be only the first ones
 */
public record ShareWindow(
    String group,
    String topic,
    int partition,
    long startOffset,
    long endOffset,
    long blockedMs,
    long acquired,
    long available,
    long delayed,
    long archiving,
    String deadLetterError,
    List<Range> ranges) {

  /** What an unfinished record waits for. */
  public enum State {
    /** An acknowledgement. */
    ACQUIRED,
    /** Its next delivery. */
    AVAILABLE,
    /** The end of its retry delay. */
    DELAYED,
    /** The write of its dead letter. */
    ARCHIVING
  }

  /**
   * Consecutive records in the same state.
   *
   * @param memberId the owner; null unless they are acquired
   * @param remainingMs until the lock expires or the delay ends; -1 in other states
   */
  public record Range(
      long firstOffset,
      long lastOffset,
      State state,
      int deliveryCount,
      String memberId,
      long remainingMs) {}

  public boolean isBlocked() {
    return blockedMs >= 0;
  }

  /** Whether the ranges lack some of the unfinished records. */
  public boolean isTruncated() {
    return ranges.stream().mapToLong(one -> one.lastOffset - one.firstOffset + 1).sum()
        < acquired + available + delayed + archiving;
  }
}
