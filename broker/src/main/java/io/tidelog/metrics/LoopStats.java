package io.tidelog.metrics;

/**
 * How one event loop has spent its time since it started.
 *
 * @param number its number within its listener
 * @param busyNanos outside the selector, including time blocked on the disk or a lock
 * @param idleNanos waiting in the selector
 * @param roundNanos since it last left the selector; 0 while it waits there
 */
public record LoopStats(int number, long busyNanos, long idleNanos, long roundNanos) {}
