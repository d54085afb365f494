package io.tidelog.storage.epoch;

/**
 * Where a leader epoch ends in a log.
 *
 * @param epoch the largest epoch at or below the requested one, or -1 if unknown
 * @param endOffset the first offset of the next epoch, or the log end offset; -1 if unknown
 */
public record EpochEnd(int epoch, long endOffset) {
  public static final EpochEnd UNKNOWN = new EpochEnd(-1, -1);
}
