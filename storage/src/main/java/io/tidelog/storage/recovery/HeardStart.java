package io.tidelog.storage.recovery;

/**
 * A resolved log start offset, and how certain it is.
 *
 * @param ruling how the sources compared
 * @param start the first offset that readers may see
 * @param deletedBelow records below this offset were certainly deleted. Between it and {@code
 *     start}, the only evidence is one checkpoint value, which may be corrupt.
 * @param saved the offset in the data directory's checkpoint; 0 if this log has no entry, {@link
 *     KnownState#UNKNOWN} if the checkpoint is lost
 * @param epochs the start of the first leader epoch; {@link KnownState#UNKNOWN} if there is none
 * @param firstLog the base offset in the name of the first segment
 */
public record HeardStart(
    Ruling ruling, long start, long deletedBelow, long saved, long epochs, long firstLog) {

  /** The result of comparing the sources of the log start offset. */
  public enum Ruling {
    /** No source contradicts the offset. */
    AGREED,
    /** One of the two values is lost or was never reached by the log, so the other one is used. */
    DECIDED,
    /** The two values differ, and the log has reached both. */
    CONTRADICTED,
    /** Only the first segment's name is usable, so deleted records may become visible. */
    UNKNOWN
  }

  /** The first offset that should exist. It is below the first segment if earlier ones are lost. */
  public long missingFrom() {
    boolean isTold = saved > 0 || epochs >= 0;
    return isTold ? Math.min(Math.max(saved, epochs), firstLog) : firstLog;
  }

  /** Whether records at or above the start offset may have been deleted on request. */
  public boolean mayShowDeleted() {
    return ruling == Ruling.UNKNOWN || (ruling == Ruling.CONTRADICTED && deletedBelow == start);
  }

  /** Whether segments before the first one are missing. */
  public boolean lacksLogs() {
    return missingFrom() < firstLog;
  }
}
