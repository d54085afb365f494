package io.tidelog.library;

/** {@link Log#appendAt} has found another end offset than it expected. Nothing was written. */
public final class OffsetConflictException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final long endOffset;

  OffsetConflictException(String log, long expected, long endOffset) {
    super("Cannot append to %s at offset %d: it ends at %d.".formatted(log, expected, endOffset));
    this.endOffset = endOffset;
  }

  /** The end offset that the log had. All records below it can be read. */
  public long endOffset() {
    return endOffset;
  }
}
