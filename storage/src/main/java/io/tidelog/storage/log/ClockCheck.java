package io.tidelog.storage.log;

import org.jspecify.annotations.NullMarked;

/**
 * Decides whether the wall clock may delete anything. The invariant: <b>nothing expires by a time
 * that is not confirmed.</b> Each method takes the reading that its caller will use, so a step of
 * the clock cannot come between the check and the deletion. Thread-safe.
 */
@NullMarked
public interface ClockCheck {
  /** For a node that has no other clock to compare with. An AOT cache could not hold a lambda. */
  ClockCheck NONE =
      new ClockCheck() {
        @Override
        public boolean confirms(long nowMs) {
          return true;
        }
      };

  /** Whether this reading of the wall clock, which was just taken, is confirmed. */
  boolean confirms(long nowMs);

  /** The latest time that has certainly been reached: this reading, or else the epoch. */
  default long expiryMs(long nowMs) {
    return confirms(nowMs) ? nowMs : 0;
  }

  /**
   * The time by which a log drops expired producers while it loads them. That cannot wait for a
   * confirmation, because all the producers of a segment may not fit into the heap.
   */
  default long loadMs(long nowMs) {
    return nowMs;
  }
}
