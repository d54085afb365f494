package io.tidelog.storage.view;

/** An offset is below the log start offset or above the highest one that may be requested. */
public final class OffsetOutOfRangeException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public OffsetOutOfRangeException(String log, long offset, long start, long bound) {
    super("%s: offset %d is out of range (%d to %d)".formatted(log, offset, start, bound));
  }
}
