package io.tidelog.storage.config;

/**
 * A log's compaction settings.
 *
 * @param minDirtyRatio min.cleanable.dirty.ratio: the share of uncompacted bytes above which
 *     compaction is due
 * @param minLagMs min.compaction.lag.ms: how long records stay uncompacted at least
 * @param maxLagMs max.compaction.lag.ms: when compaction is due regardless of the ratio
 * @param deleteRetentionMs delete.retention.ms: how long tombstones, and the markers of
 *     transactions without records, are kept after their first compaction
 */
public record CompactionSettings(
    double minDirtyRatio, long minLagMs, long maxLagMs, long deleteRetentionMs) {

  /** Rejects a minimum lag above the maximum lag. */
  public CompactionSettings {
    if (minLagMs > maxLagMs) {
      throw new IllegalArgumentException(
          "min.compaction.lag.ms is %d, expected at most max.compaction.lag.ms, %d"
              .formatted(minLagMs, maxLagMs));
    }
  }
}
