package io.tidelog.coordinator;

import io.tidelog.storage.runtime.Platform;
import java.time.InstantSource;
import org.apache.kafka.common.utils.Time;

/** Adapts the broker's clocks to Kafka's {@link Time}. */
public record ClockTime(InstantSource clock, Platform platform) implements Time {

  @Override
  public long milliseconds() {
    return clock.millis();
  }

  @Override
  public long nanoseconds() {
    return platform.nanoTime();
  }

  @Override
  public void sleep(long ms) {
    throw new UnsupportedOperationException("A coordinator must use its timer instead of sleeping");
  }
}
