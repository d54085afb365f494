package io.tidelog.cluster;

import io.tidelog.storage.runtime.SteadyClock;
import java.time.Instant;
import org.apache.kafka.common.utils.Time;

/**
 * A {@link SteadyClock} for Kafka's classes. Their elections, appends and reconnects would
 * otherwise wait for as long as the wall clock was set back.
 */
final class SteadyTime implements Time {
  private final Time system;
  private final SteadyClock clock;

  SteadyTime(Time system) {
    this.system = system;
    this.clock =
        new SteadyClock(() -> Instant.ofEpochMilli(system.milliseconds()), system::nanoseconds);
  }

  @Override
  public long milliseconds() {
    return clock.millis();
  }

  @Override
  public long nanoseconds() {
    return system.nanoseconds();
  }

  @Override
  public void sleep(long ms) {
    system.sleep(ms);
  }
}
