package io.tidelog.storage.retention;

import io.tidelog.storage.segment.TimedSegment;

/**
 * Retention's decision on one segment, assuming that all older segments are deleted.
 *
 * @param segment the segment
 * @param endOffset the offset after its last one
 * @param reason why it is deleted or kept
 * @param decidingMs the timestamp that its age counts from, ms; {@link #NO_TIME} if its age was not
 *     checked
 * @param decider the source of that timestamp
 * @param dueMs when it expires by age, ms; {@link #NEVER} if it does not
 */
public record Verdict(
    TimedSegment segment,
    long endOffset,
    Reason reason,
    long decidingMs,
    Decider decider,
    long dueMs) {

  /** The deciding timestamp of a segment whose age was not checked. */
  public static final long NO_TIME = Long.MIN_VALUE;

  /** The due time of a segment that does not expire by age. */
  public static final long NEVER = Long.MAX_VALUE;

  /** Why a segment is deleted or kept. */
  public enum Reason {
    /** Deleted: it lies below the log start offset. */
    START_OFFSET,
    /** Deleted: the log is larger than retention.bytes without it. */
    SIZE,
    /** Deleted: its records are older than retention.ms. */
    TIME,
    /** Kept: its records are younger than retention.ms. */
    YOUNG,
    /** Kept: retention.ms is off, and it is needed for retention.bytes, or that is off too. */
    NO_TIME_LIMIT,
    /** Kept: cleanup.policy does not include delete. */
    NOT_DELETED_BY_POLICY,
    /** Kept: not all of it lies below the high watermark. */
    ABOVE_HIGH_WATERMARK,
    /** Kept: it is the last one and has no records. */
    EMPTY
  }

  /** The source of the timestamp that a segment's age counts from. */
  public enum Decider {
    /** The largest timestamp of its records. */
    RECORD,
    /** The file's modification time, if records have no timestamps or the settings ask for it. */
    FILE,
    /** None, because its age was not checked. */
    NOTHING
  }

  /** Whether the segment is deleted. */
  public boolean isCondemned() {
    return switch (reason) {
      case START_OFFSET, SIZE, TIME -> true;
      case YOUNG, NO_TIME_LIMIT, NOT_DELETED_BY_POLICY, ABOVE_HIGH_WATERMARK, EMPTY -> false;
    };
  }
}
