package io.tidelog.console.metrics;

import io.tidelog.metrics.LoopStats;
import java.util.List;

/**
 * Turns the loops' counters into a recent idle share, for dashboards that expect Kafka's gauge. The
 * window starts at an earlier scrape that is at least 10 s old, or at startup. Thread-safe.
 */
final class IdleWindow {
  private static final double MIN_WINDOW_NANOS = 10e9;

  /** The mean times of one loop since startup. */
  private record Reading(double idleNanos, double ageNanos) {}

  private Reading start = new Reading(0, 0);
  private Reading nextStart = start;

  /** Returns the idle share, from 0 to 1. */
  synchronized double update(List<LoopStats> loops) {
    Reading now =
        new Reading(
            loops.stream().mapToDouble(LoopStats::idleNanos).average().orElse(0),
            loops.stream()
                .mapToDouble(loop -> loop.idleNanos() + loop.busyNanos() + loop.roundNanos())
                .average()
                .orElse(0));
    if (now.ageNanos - nextStart.ageNanos >= MIN_WINDOW_NANOS) {
      start = nextStart;
      nextStart = now;
    }
    double windowNanos = now.ageNanos - start.ageNanos;
    return windowNanos <= 0
        ? 1
        : Math.max(0, Math.min(1, (now.idleNanos - start.idleNanos) / windowNanos));
  }
}
