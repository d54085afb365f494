package io.tidelog.storage.pace;

/**
 * Lets a repeated message be logged once in each interval. The first is always due. Thread-safe.
 */
public final class LogInterval {
  private final long intervalMs;
  private long dueMs = Long.MIN_VALUE;

  public LogInterval(long intervalMs) {
    this.intervalMs = intervalMs;
  }

  /** Whether to log at this time of a monotonic clock. If so, the next interval begins. */
  public synchronized boolean tryLog(long nowMs) {
    boolean isDue = nowMs >= dueMs;
    if (isDue) {
      dueMs = nowMs + intervalMs;
    }
    return isDue;
  }

  /** Sets the time from which the next message is logged. */
  public synchronized void dueAt(long timeMs) {
    dueMs = timeMs;
  }
}
