package io.tidelog.library;

import org.jspecify.annotations.NullMarked;

/** Which records of transactions a read-only directory returns, as a consumer's isolation.level. */
@NullMarked
public enum Isolation {
  /** Leaves out aborted records, and ends before the first open transaction. */
  READ_COMMITTED,
  /** Returns every record. */
  READ_UNCOMMITTED
}
