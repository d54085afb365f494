package io.tidelog.storage.checkpoint;

/**
 * Where a leader epoch begins in a partition.
 *
 * @param epoch from 0
 * @param startOffset the first offset written under it
 */
public record EpochEntry(int epoch, long startOffset) {
  // Explicit, because the generated methods take milliseconds to link on first use.
  @Override
  public boolean equals(Object other) {
    return other instanceof EpochEntry that
        && epoch == that.epoch
        && startOffset == that.startOffset;
  }

  @Override
  public int hashCode() {
    return 31 * epoch + Long.hashCode(startOffset);
  }
}
