package io.tidelog.recovery;

import io.tidelog.segment.LogPart;

/**
 * What the data directory's checkpoints say of a partition.
 *
 * @param stop how the store was stopped
 * @param recoveryPoint offset below which all is durable, 0 if unknown
 * @param highWatermark offset that the log had reached when it was last written down, {@link
 *     #UNKNOWN} if it never was
 * @param start log start offset, 0 if there is none but the first segment's, {@link #UNKNOWN} if
 *     nobody knows
 * @param deletedBelow what lies below this offset was deleted for sure; below the start it may be
 *     that one damaged number alone says so
 */
public record KnownState(
    Stop stop, long recoveryPoint, long highWatermark, long start, long deletedBelow) {

  /** Nothing says it. */
  public static final long UNKNOWN = -1;

  /** Of a folder that was just made. */
  public static final KnownState NEW = new KnownState(Stop.CLEAN, 0, UNKNOWN, 0);

  KnownState(Stop stop, long recoveryPoint, long highWatermark, long start) {
    this(stop, recoveryPoint, highWatermark, start, start);
  }

  /** How the store was stopped. */
  public enum Stop {
    /** All was made durable and the indexes are complete. */
    CLEAN,
    /** Whatever lies past the recovery point may be torn. */
    UNCLEAN
  }

  /** Where the log ended when it was stopped, {@link LogPart#OPEN} if nobody noted it. */
  public long end() {
    return stop == Stop.CLEAN && recoveryPoint > 0 ? recoveryPoint : LogPart.OPEN;
  }

  /** Whether what lay between two offsets was durable, and not all of it was deleted. */
  boolean shouldHave(long from, long to) {
    return (stop == Stop.CLEAN || from < recoveryPoint) && to > start;
  }

  /** How far the log has come, by all that they say. */
  public long reached() {
    return Math.max(start, Math.max(recoveryPoint, highWatermark));
  }

  /**
   * Whether the recovery point alone says that the log has come so far: of a log that ends before
   * it, and whose high watermark was never higher than that end, no records are lost.
   */
  public boolean isOverstated(long end) {
    return recoveryPoint > end && highWatermark != UNKNOWN && highWatermark <= end;
  }

  /** Whether no checkpoint names the partition, as Kafka's do not name its metadata log. */
  boolean isUnnamed() {
    return recoveryPoint == 0 && highWatermark == UNKNOWN && start <= 0;
  }

  /** A replica's high watermark lags, so it is no evidence against the recovery point. */
  KnownState ofReplica() {
    return highWatermark == UNKNOWN || highWatermark >= recoveryPoint
        ? this
        : new KnownState(stop, recoveryPoint, recoveryPoint, start, deletedBelow);
  }

  /** The same with another start. */
  KnownState startingAt(HeardStart heard) {
    return new KnownState(stop, recoveryPoint, highWatermark, heard.start(), heard.deletedBelow());
  }

  /** The same with another recovery point. */
  KnownState durableTo(long offset) {
    return new KnownState(stop, offset, highWatermark, start, deletedBelow);
  }
}
