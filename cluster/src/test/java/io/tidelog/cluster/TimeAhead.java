package io.tidelog.cluster;

import java.time.Duration;
import java.util.function.Supplier;
import org.apache.kafka.common.utils.Time;

/** The real time, with a monotonic clock that a test can move forward. */
public final class TimeAhead implements Time {
  private volatile Duration ahead = Duration.ZERO;

  public synchronized void advance(Duration more) {
    ahead = ahead.plus(more);
  }

  @Override
  public long nanoseconds() {
    return Time.SYSTEM.nanoseconds() + ahead.toNanos();
  }

  @Override
  public long milliseconds() {
    return Time.SYSTEM.milliseconds();
  }

  @Override
  public void sleep(long ms) {
    throw new UnsupportedOperationException();
  }

  @Override
  public void waitObject(Object monitor, Supplier<Boolean> condition, long deadlineMs) {
    throw new UnsupportedOperationException();
  }
}
