package io.tidelog.metrics;

/**
 * How one event loop has spent its time since it started.
 *
 * @param number its number within its listener
 * @param busyNanos outside the selector, including time blocked on the disk or a lock
 * @param idleNanos waiting in the selector
 * @param roundNanos since it last left the selector; 0 while it waits there
 * @param writeNanos the age of the oldest write that it has left behind; 0 without one
 */
public record LoopStats(
    int number, long busyNanos, long idleNanos, long roundNanos, long writeNanos) {
  /** How long its oldest unfinished work has taken. */
  public long blockedNanos() {
    return Math.max(roundNanos, writeNanos);
  }
}
