package io.tidelog.storage.log;

import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.limit.Limit;
import io.tidelog.storage.view.LogView;

/**
 * One log's part in the limit on the segments of all logs. It counts the log's segments, and
 * decides whether a roll that the log's settings ask for may happen. Guarded by the log's lock.
 */
final class SegmentBudget {
  /** A segment of this size may always roll. The internal topics use it by default. */
  static final int LARGE_SEGMENT_BYTES = 100 << 20;

  /** Rolls for compaction may exceed the limit by one in this many. */
  private static final int COMPACTION_RESERVE_DIVISOR = 16;

  /** Null if there is none. */
  private Limit limit;

  private int counted;

  /**
   * @param shared null to stop counting
   */
  void limitTo(Limit shared, LogView view) {
    if (limit != null) {
      limit.add(-counted);
    }
    counted = 0;
    limit = shared;
    recount(view);
  }

  void recount(LogView view) {
    if (limit != null) {
      limit.add((long) view.segmentCount() - counted);
      counted = view.segmentCount();
    }
  }

  /**
   * Whether a roll that is due may happen. Reports it if not.
   *
   * @param batchBytes the size of the batch that is about to be appended
   * @param ageMs the age of the active segment
   */
  boolean allowsRoll(LogView view, LogSettings settings, int batchBytes, long ageMs) {
    if (limit == null
        || limit.hasRoomFor(1)
        || (long) view.active().sizeBytes() + batchBytes > LARGE_SEGMENT_BYTES
        || view.segmentCount() == 1 // Retention cannot delete a segment that keeps growing.
        || isNeededByCompaction(view, settings, ageMs)) {
      return true;
    }
    limit.report(
        "Segments roll later than their topics' configs say: a roll would exceed "
            + limit.describeMax()
            + ". No record is rejected. "
            + limit.advice());
    return false;
  }

  /** Compaction skips the active segment, so that must not hold most of the log or overdue data. */
  private boolean isNeededByCompaction(LogView view, LogSettings settings, long ageMs) {
    return settings.compacts()
        && limit.used() - limit.max() <= limit.max() / COMPACTION_RESERVE_DIVISOR
        && (view.active().sizeBytes() >= view.sizeBytes() / 2
            || ageMs > settings.compaction().maxLagMs());
  }
}
