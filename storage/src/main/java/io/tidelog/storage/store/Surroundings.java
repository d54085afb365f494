package io.tidelog.storage.store;

import io.tidelog.disk.Disk;
import io.tidelog.storage.runtime.Platform;
import io.tidelog.storage.runtime.Scheduler;
import java.time.InstantSource;
import java.util.random.RandomGenerator;

/**
 * A store's injected dependencies. Tests pass simulated ones.
 *
 * @param disk all file access
 * @param clock the wall clock, for log append time, retention and expiration
 * @param random for segment.jitter.ms
 * @param scheduler runs background work
 * @param events receives the events that may interest an operator
 */
public record Surroundings(
    Disk disk,
    InstantSource clock,
    RandomGenerator random,
    Scheduler scheduler,
    StoreEvents events) {
  /** The monotonic clock and the threads. */
  public Platform platform() {
    return scheduler.platform();
  }

  /** The time on which delays are measured. A step of the wall clock does not change it. */
  public long elapsedMs() {
    return scheduler.elapsedMs(clock);
  }
}
