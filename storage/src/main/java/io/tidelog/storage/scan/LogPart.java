package io.tidelog.storage.scan;

/**
 * A byte range of a {@code .log} file, and the offsets that its batches may have.
 *
 * @param from its first byte, where a batch should begin
 * @param to the byte after its last one
 * @param firstOffset the batches begin at or after this offset, or {@link #AS_FOUND}
 * @param endOffset the batches end below this offset
 */
public record LogPart(int from, int to, long firstOffset, long endOffset) {
  /** As a first offset: accept whatever base offset the first batch has. */
  public static final long AS_FOUND = -1;

  /** As an end offset: the end is unknown. */
  public static final long OPEN = Long.MAX_VALUE;

  /** The rest of the range from a position on, where the given offset may come next. */
  public LogPart rest(int at, long offset) {
    return new LogPart(at, to, offset, endOffset);
  }
}
