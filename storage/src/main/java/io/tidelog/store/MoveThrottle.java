package io.tidelog.store;

import java.util.function.LongSupplier;

/** Limits the bytes that all moves between data directories copy together. Thread-safe. */
final class MoveThrottle {
  private final LongSupplier nowMs;
  private long bytesPerSecond = Long.MAX_VALUE;
  private double owedBytes;
  private long paidMs;

  MoveThrottle(LongSupplier nowMs) {
    this.nowMs = nowMs;
  }

  synchronized void limitTo(long bytesPerSecond) {
    pay();
    this.bytesPerSecond = bytesPerSecond;
  }

  synchronized void record(long bytes) {
    pay();
    owedBytes += bytes;
  }

  /** How long the moves must pause at the current limit. */
  synchronized long delayMs() {
    pay();
    return (long) (owedBytes * 1000 / bytesPerSecond);
  }

  private void pay() {
    long now = nowMs.getAsLong();
    owedBytes = Math.max(0, owedBytes - bytesPerSecond * (Math.max(0, now - paidMs) / 1000.0));
    paidMs = now;
  }
}
