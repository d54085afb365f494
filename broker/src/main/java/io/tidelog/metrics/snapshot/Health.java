package io.tidelog.metrics.snapshot;

import io.tidelog.metrics.BrokerMetrics.Phase;
import io.tidelog.metrics.ListenerStats;
import io.tidelog.metrics.LoopStats;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The result of a health check. The message names no topic or path, because it is served without a
 * login.
 */
public record Health(boolean isOk, String message) {
  static final long NOT_READY_AFTER_SECONDS = 10;

  /** Longer, because a failed liveness check makes a supervisor kill the broker. */
  static final long NOT_LIVE_AFTER_SECONDS = 60;

  /** Fails only if a restart is the remedy. */
  static Health liveness(
      Phase phase, List<ListenerStats> listeners, List<DirectoryStats> directories) {
    if (phase != Phase.RUNNING) {
      return new Health(true, describe(phase));
    }
    long blockedSeconds = longestRoundSeconds(listeners);
    if (blockedSeconds >= NOT_LIVE_AFTER_SECONDS) {
      return blocked(blockedSeconds);
    }
    return directories.stream().allMatch(DirectoryStats::isOffline)
        ? offline(directories)
        : new Health(true, "The broker is running.");
  }

  /** A full disk is ready: consumers need the broker, and so does whoever deletes a topic. */
  static Health readiness(
      Phase phase, List<ListenerStats> listeners, List<DirectoryStats> directories) {
    if (phase != Phase.RUNNING) {
      return new Health(false, describe(phase));
    }
    long blockedSeconds = longestRoundSeconds(listeners);
    if (blockedSeconds >= NOT_READY_AFTER_SECONDS) {
      return blocked(blockedSeconds);
    }
    if (directories.stream().anyMatch(DirectoryStats::isOffline)) {
      return offline(directories);
    }
    return new Health(
        true,
        directories.stream().anyMatch(DirectoryStats::isFull)
            ? "The broker is ready, but a disk is full, so produce is rejected there."
            : "The broker is ready.");
  }

  private static String describe(Phase phase) {
    return phase == Phase.STARTING ? "The broker is starting." : "The broker is shutting down.";
  }

  private static long longestRoundSeconds(List<ListenerStats> listeners) {
    return TimeUnit.NANOSECONDS.toSeconds(
        listeners.stream()
            .flatMap(listener -> listener.loops().stream())
            .mapToLong(LoopStats::blockedNanos)
            .max()
            .orElse(0));
  }

  private static Health blocked(long seconds) {
    return new Health(
        false, "An event loop or its write has been blocked for " + seconds + " seconds.");
  }

  private static Health offline(List<DirectoryStats> directories) {
    List<DirectoryStats> offline = directories.stream().filter(DirectoryStats::isOffline).toList();
    return new Health(
        false,
        "%d of %d data directories %s offline: %s."
            .formatted(
                offline.size(),
                directories.size(),
                offline.size() == 1 ? "is" : "are",
                offline.get(0).failure()));
  }
}
