package io.tidelog.storage.runtime;

import java.util.function.LongSupplier;

/** Keeps work within a byte rate: the work is done first, and paid for by a pause. Thread-safe. */
public final class Throttle {
  private static final double MS_PER_SECOND = 1000;

  private final LongSupplier elapsedMs;
  private final long maxSavedMs;
  private double bytesPerSecond = Double.MAX_VALUE;

  /** Negative after idle time. */
  private double owedBytes;

  private long paidMs;

  /** A rate saves nothing before its first bytes, or the work would begin with a burst. */
  private boolean isInUse;

  /**
   * Begins without a limit.
   *
   * @param elapsedMs a monotonic clock
   * @param maxSavedMs how much idle time later work may make up for
   */
  public Throttle(LongSupplier elapsedMs, long maxSavedMs) {
    this.elapsedMs = elapsedMs;
    this.maxSavedMs = maxSavedMs;
  }

  /** A different rate discards what was owed or saved. */
  public synchronized void limitTo(double bytesPerSecond) {
    if (bytesPerSecond != this.bytesPerSecond) {
      this.bytesPerSecond = bytesPerSecond;
      owedBytes = 0;
      isInUse = false;
    }
  }

  public synchronized void record(long bytes) {
    pay();
    owedBytes += (double) bytes;
    isInUse |= bytes > 0;
  }

  /**
   * Like {@link #record}, for work that never pauses itself. It delays other work by this much at
   * most.
   */
  public synchronized void recordUpTo(long bytes, long maxDelayMs) {
    pay();
    record((long) Math.min((double) bytes, Math.max(0, bytesIn(maxDelayMs) - owedBytes)));
  }

  /** How long the work must pause. */
  public synchronized long delayMs() {
    pay();
    return owedBytes > 0 ? (long) (owedBytes * MS_PER_SECOND / bytesPerSecond) : 0;
  }

  /** The size of the next step: one second's bytes, but at most {@code mostBytes}. */
  public synchronized long piece(long mostBytes) {
    return (long) Math.max(1, Math.min((double) mostBytes, bytesPerSecond));
  }

  private void pay() {
    long nowMs = elapsedMs.getAsLong();
    if (isInUse) {
      owedBytes = Math.max(owedBytes - bytesIn(nowMs - paidMs), -bytesIn(maxSavedMs));
    }
    paidMs = nowMs;
  }

  private double bytesIn(long durationMs) {
    return durationMs > 0 ? bytesPerSecond * (durationMs / MS_PER_SECOND) : 0;
  }
}
