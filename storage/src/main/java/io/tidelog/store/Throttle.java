package io.tidelog.store;

import java.time.InstantSource;

/** Delays work to keep it within a byte rate. Thread-safe. */
final class Throttle {
  private static final double MS_PER_SECOND = 1000;

  private final InstantSource clock;
  private volatile double bytesPerSecond;
  private double paidUntilMs;

  Throttle(InstantSource clock, double bytesPerSecond) {
    this.clock = clock;
    this.bytesPerSecond = bytesPerSecond;
  }

  /** Sets a new rate and discards the delay accumulated so far. */
  synchronized void limitTo(double bytesPerSecond) {
    this.bytesPerSecond = bytesPerSecond;
    paidUntilMs = 0;
  }

  /** Records completed work and returns how long to wait before doing more. */
  synchronized long delayMs(long bytes) {
    double nowMs = clock.millis();
    paidUntilMs = Math.max(paidUntilMs, nowMs) + bytes * MS_PER_SECOND / bytesPerSecond;
    return (long) (paidUntilMs - nowMs);
  }

  /** Returns the size of the next step: one second's quota, but at most {@code mostBytes}. */
  long piece(long mostBytes) {
    return (long) Math.max(1, Math.min((double) mostBytes, bytesPerSecond));
  }
}
