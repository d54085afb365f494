package io.tidelog.storage.ids;

/**
 * A range of offsets.
 *
 * @param start the first offset
 * @param end the offset after the last one
 */
public record OffsetRange(long start, long end) {
  public OffsetRange {
    if (start > end) {
      throw new IllegalArgumentException("start " + start + " is past end " + end);
    }
  }

  /** All offsets from one on. */
  public static OffsetRange from(long start) {
    return new OffsetRange(start, Long.MAX_VALUE);
  }

  /** Whether the range has no end. */
  public boolean isOpen() {
    return end == Long.MAX_VALUE;
  }

  /** The range for a message, such as {@code offset 3} or {@code offsets 7 to 9}. */
  public String describe() {
    return end - start == 1 ? "offset " + start : "offsets " + start + " to " + (end - 1);
  }
}
