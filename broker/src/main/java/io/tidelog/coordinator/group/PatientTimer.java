package io.tidelog.coordinator.group;

import java.util.Optional;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.common.runtime.CoordinatorTimer;
import org.jspecify.annotations.NullMarked;

/**
 * The timer of one shard, which extends the session and rebalance timeouts of all protocols by the
 * {@link Stalls} of its partition. During a stall a live member can be silent, because its
 * heartbeat queues behind its commits, or is lost when it reconnects after a failed request.
 *
 * <p>The invariant: <b>a timeout that was running when a stall began does not expire during that
 * stall</b>, unless it was all but over. After the stall, a member has the rest of its timeout and
 * one extension to be heard.
 *
 * @param unread filters the expiration of offsets; it exists only once the shard is built
 */
@NullMarked
record PatientTimer(
    CoordinatorTimer<CoordinatorRecord> timer,
    Stalls stalls,
    Supplier<Optional<UnreadCommits>> unread)
    implements CoordinatorTimer<CoordinatorRecord> {

  /** A shorter extension helps no member, and would repeat at that rate during a stall. */
  private static final long MIN_EXTENSION_MS = 200;

  /**
   * Enough to find the coordinator, reconnect and send a heartbeat. A long timeout is extended by
   * up to a third, which is the longest heartbeat interval that Kafka recommends.
   */
  private static final long MAX_EXTENSION_MS = 15_000;

  @Override
  public void schedule(
      String key,
      long delay,
      TimeUnit unit,
      boolean retry,
      TimeoutOperation<CoordinatorRecord> operation) {
    timer.schedule(key, delay, unit, retry, patient(key, unit.toMillis(delay), retry, operation));
  }

  @Override
  public void scheduleIfAbsent(
      String key,
      long delay,
      TimeUnit unit,
      boolean retry,
      TimeoutOperation<CoordinatorRecord> operation) {
    if (!isScheduled(key)) {
      schedule(key, delay, unit, retry, operation);
    }
  }

  /** Only the periodic expiry of offsets has a backoff, and no member depends on it. */
  @Override
  public void schedule(
      String key,
      long delay,
      TimeUnit unit,
      boolean retry,
      long retryBackoff,
      TimeoutOperation<CoordinatorRecord> operation) {
    UnreadCommits commits = unread.get().orElse(null);
    if (commits == null) {
      timer.schedule(key, delay, unit, retry, retryBackoff, operation);
      return;
    }
    TimeoutOperation<CoordinatorRecord> filtered =
        () -> {
          var tombstones = commits.filter(operation.generateRecords());
          if (commits.awaitsLeaders() && unit.toMillis(delay) > UnreadCommits.RESPONSE_MS) {
            // This replaces the next run, which the operation has just scheduled.
            schedule(
                key,
                UnreadCommits.RESPONSE_MS,
                TimeUnit.MILLISECONDS,
                retry,
                retryBackoff,
                operation);
          }
          return tombstones;
        };
    timer.schedule(key, delay, unit, retry, retryBackoff, filtered);
  }

  private TimeoutOperation<CoordinatorRecord> patient(
      String key, long timeoutMs, boolean retry, TimeoutOperation<CoordinatorRecord> operation) {
    long stalledBeforeMs = stalls.totalMs();
    return () -> {
      long stalledMs = stalls.totalMs() - stalledBeforeMs;
      if (stalledMs < MIN_EXTENSION_MS) {
        return operation.generateRecords();
      }
      long extensionMs = Math.min(stalledMs, Math.max(MAX_EXTENSION_MS, timeoutMs / 3));
      timer.schedule(
          key,
          extensionMs,
          TimeUnit.MILLISECONDS,
          retry,
          patient(key, timeoutMs, retry, operation));
      // The runtime takes this for a cancelled timer. An empty result would wait for the pending
      // writes and time out, and its retry would replace the timer of a later heartbeat.
      throw new RejectedExecutionException("Timer " + key + " was extended");
    };
  }

  @Override
  public void cancel(String key) {
    timer.cancel(key);
  }

  @Override
  public boolean isScheduled(String key) {
    return timer.isScheduled(key);
  }
}
