package io.tidelog.faults;

import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** The system's clock plus an offset that only grows. Thread-safe. */
public final class MovableClock implements InstantSource {
  private final AtomicLong offsetMs = new AtomicLong();
  private final long originNanos = System.nanoTime();

  public void advance(long durationMs) {
    offsetMs.addAndGet(durationMs);
  }

  boolean isAdvanced() {
    return offsetMs.get() > 0;
  }

  @Override
  public long millis() {
    return System.currentTimeMillis() + offsetMs.get();
  }

  @Override
  public Instant instant() {
    return Instant.ofEpochMilli(millis());
  }

  /** Time since this clock was created, including the advances. It never goes back. */
  public long elapsedMs() {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - originNanos) + offsetMs.get();
  }
}
