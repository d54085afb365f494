package io.tidelog.storage.runtime;

import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * The wall clock, except that it runs on when that clock is set back. It is for code that measures
 * delays with a wall clock, as Kafka's Raft client does. Thread-safe.
 */
public final class SteadyClock implements InstantSource {
  private final InstantSource wall;
  private final LongSupplier nanoTime;
  private final AtomicLong originMs = new AtomicLong(Long.MIN_VALUE);

  public SteadyClock(InstantSource wall, LongSupplier nanoTime) {
    this.wall = wall;
    this.nanoTime = nanoTime;
  }

  @Override
  public long millis() {
    long wallMs = wall.millis(); // Read first, so that a pause of this thread is no step forward.
    long elapsedMs = TimeUnit.NANOSECONDS.toMillis(nanoTime.getAsLong());
    return originMs.accumulateAndGet(wallMs - elapsedMs, Math::max) + elapsedMs;
  }

  @Override
  public Instant instant() {
    return Instant.ofEpochMilli(millis());
  }
}
