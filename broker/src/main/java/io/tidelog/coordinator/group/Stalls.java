package io.tidelog.coordinator.group;

import io.tidelog.coordinator.LedPartitions;
import io.tidelog.disk.GuardedBy;
import io.tidelog.storage.view.LogView;
import java.util.function.LongSupplier;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Measures how long one partition of {@code __consumer_offsets} has kept its groups waiting for a
 * sync, a follower or a blocked append. It is stalled once it has had pending writes for a second
 * without a new high watermark. Thread-safe.
 */
@NullMarked
final class Stalls {
  private static final Logger LOG = LoggerFactory.getLogger(Stalls.class);

  /** The start of each wait is no stall, so timeouts still expire on a disk that is only slow. */
  private static final long TOLERATED_MS = 1_000;

  private final TopicPartition partition;
  private final LedPartitions led;
  private final LongSupplier elapsedMs;

  @GuardedBy("this")
  private boolean isAppending;

  @GuardedBy("this")
  private boolean isWaiting;

  @GuardedBy("this")
  private boolean isLogged;

  @GuardedBy("this")
  private long highWatermark;

  @GuardedBy("this")
  private long waitsSinceMs;

  /** The sum of the stalls that have ended. */
  @GuardedBy("this")
  private long endedMs;

  Stalls(TopicPartition partition, LedPartitions led, LongSupplier elapsedMs) {
    this.partition = partition;
    this.led = led;
    this.elapsedMs = elapsedMs;
  }

  TopicPartition partition() {
    return partition;
  }

  synchronized void setAppending(boolean isAppending) {
    this.isAppending = isAppending;
    update();
  }

  /**
   * Call it when the high watermark or the leader has changed.
   *
   * @return how long the current wait has lasted; 0 without one
   */
  synchronized long update() {
    LogView log = led.find(partition).map(found -> found.partition().offsets()).orElse(null);
    long committed = log == null ? -1 : log.highWatermark();
    boolean waits = log != null && (isAppending || committed < log.end());
    long nowMs = elapsedMs.getAsLong();
    if (!isWaiting || !waits || committed != highWatermark) {
      endedMs += isWaiting ? stalledMs(nowMs - waitsSinceMs) : 0;
      waitsSinceMs = nowMs;
      isLogged = false;
    }
    isWaiting = waits;
    highWatermark = committed;
    return nowMs - waitsSinceMs;
  }

  private static long stalledMs(long waitedMs) {
    return Math.max(0, waitedMs - TOLERATED_MS);
  }

  boolean isStalled() {
    return stalledMs(update()) > 0;
  }

  /** The sum of all stalls, with the current one. It never falls. */
  synchronized long totalMs() {
    long currentMs = stalledMs(update());
    return endedMs + currentMs;
  }

  /** Whether the current wait has outlasted the timeout of a write. Logs that once per wait. */
  synchronized boolean exceeds(long timeoutMs) {
    long waitedMs = update();
    if (waitedMs >= timeoutMs && !isLogged) {
      isLogged = true;
      LOG.warn(
          "{} has waited {} ms for a sync or a follower. Until it continues, asynchronous offset commits of its groups get COORDINATOR_LOAD_IN_PROGRESS, and their members do not expire. Run \"tidelog health\" for the cause, or raise offsets.commit.timeout.ms to let commits wait longer.",
          partition,
          waitedMs);
    }
    return waitedMs >= timeoutMs;
  }
}
