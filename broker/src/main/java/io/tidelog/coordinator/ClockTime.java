package io.tidelog.coordinator;

import java.time.InstantSource;
import org.apache.kafka.common.utils.Time;

/** Adapts the broker's clock to Kafka's {@link Time}. Elapsed time comes from the system. */
public record ClockTime(InstantSource clock) implements Time {

  @Override
  public long milliseconds() {
    return clock.millis();
  }

  @Override
  public long nanoseconds() {
    return System.nanoTime();
  }

  @Override
  public void sleep(long ms) {
    throw new UnsupportedOperationException("A coordinator must use its timer instead of sleeping");
  }
}
