package io.tidelog.tiered.log;

/** A quota of bytes per second. Work may start until it is a second ahead. Thread-safe. */
final class ByteRate {
  private static final long BURST_MS = 1000;

  private long bytesPerSecond = Long.MAX_VALUE;
  private double paidUntilMs = Double.NEGATIVE_INFINITY;

  synchronized void limitTo(long limit) {
    if (limit != bytesPerSecond) {
      bytesPerSecond = limit;
      paidUntilMs = Double.NEGATIVE_INFINITY;
    }
  }

  synchronized boolean isExceeded(long nowMs) {
    return paidUntilMs > nowMs + BURST_MS;
  }

  synchronized void record(long bytes, long nowMs) {
    paidUntilMs = Math.max(paidUntilMs, (double) nowMs) + bytes * 1000.0 / (double) bytesPerSecond;
  }
}
