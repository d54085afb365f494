package io.tidelog.storage.recovery;

import io.tidelog.storage.scan.LogPart;

/**
 * A partition's state according to the data directory's checkpoints.
 *
 * @param stop how the store was shut down
 * @param recoveryPoint offset below which everything is durable, 0 if unknown
 * @param highWatermark the last checkpointed high watermark, {@link #UNKNOWN} if there is none
 * @param start the log start offset; 0 if only the first segment gives one, {@link #UNKNOWN} if the
 *     checkpoint is lost
 * @param deletedBelow records below this offset were certainly deleted. Between it and {@code
 *     start}, the only evidence is one checkpoint value, which may be corrupt.
 */
public record KnownState(
    Stop stop, long recoveryPoint, long highWatermark, long start, long deletedBelow) {

  /** An offset that no checkpoint records. */
  public static final long UNKNOWN = -1;

  /** The state of a newly created partition directory. */
  public static final KnownState NEW = new KnownState(Stop.CLEAN, 0, UNKNOWN, 0);

  KnownState(Stop stop, long recoveryPoint, long highWatermark, long start) {
    this(stop, recoveryPoint, highWatermark, start, start);
  }

  /** How the store was shut down. */
  public enum Stop {
    /** Everything is durable, and the indexes are complete. */
    CLEAN,
    /** Data past the recovery point may be torn. */
    UNCLEAN
  }

  /** The log end offset at shutdown; {@link LogPart#OPEN} if it was not recorded. */
  public long end() {
    return stop == Stop.CLEAN && recoveryPoint > 0 ? recoveryPoint : LogPart.OPEN;
  }

  /** Whether the records between two offsets were durable and not all deleted. */
  boolean shouldHave(long from, long to) {
    return (stop == Stop.CLEAN || from < recoveryPoint) && to > start;
  }

  /** The highest offset that any checkpoint shows the log to have reached. */
  public long reached() {
    return Math.max(start, Math.max(recoveryPoint, highWatermark));
  }

  /**
   * Whether the recovery point is beyond both the log's end and its known high watermark. Then the
   * recovery point is wrong, and no records are lost.
   */
  public boolean isOverstated(long end) {
    return recoveryPoint > end && highWatermark != UNKNOWN && highWatermark <= end;
  }

  /** Whether no checkpoint lists the partition, as with Kafka's metadata log. */
  boolean isUnnamed() {
    return recoveryPoint == 0 && highWatermark == UNKNOWN && start <= 0;
  }

  /** A replica's high watermark lags, so it is no evidence against the recovery point. */
  KnownState ofReplica() {
    return highWatermark == UNKNOWN || highWatermark >= recoveryPoint
        ? this
        : new KnownState(stop, recoveryPoint, recoveryPoint, start, deletedBelow);
  }

  /** Returns a copy with a resolved log start offset. */
  KnownState startingAt(HeardStart heard) {
    return new KnownState(stop, recoveryPoint, highWatermark, heard.start(), heard.deletedBelow());
  }

  /** Returns a copy with another recovery point. */
  KnownState durableTo(long offset) {
    return new KnownState(stop, offset, highWatermark, start, deletedBelow);
  }
}
