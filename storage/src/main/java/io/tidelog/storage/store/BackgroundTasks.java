package io.tidelog.storage.store;

import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.log.ChangeMarker.Scope;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.runtime.Scheduler;
import io.tidelog.storage.store.TaskFailures.Task;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.function.Supplier;

/**
 * The periodic tasks of a store. A failure on one log is reported, does not stop the others, and is
 * retried with backoff.
 */
final class BackgroundTasks {
  static final long PRODUCER_EXPIRY_INTERVAL_MS = 600_000;

  /** A disk can change what this process has written or checked, so reads check it again. */
  static final long TRUST_MS = 60_000;

  /** Less than this is not worth an fsync of its own. */
  private static final int MAX_UNCONFIRMED_BYTES = 1 << 20;

  private final Surroundings around;
  private final Supplier<Collection<PartitionLog>> logs;
  private final TaskFailures failures;
  private final RetentionPass retention;
  private final StoreCheckpoints checkpoints;
  private final LogSelection awaitingFlush;
  private final LogSelection largeUnflushed;

  BackgroundTasks(
      Surroundings around,
      Supplier<Collection<PartitionLog>> logs,
      LogChanges changes,
      TaskFailures failures,
      RetentionPass retention,
      StoreCheckpoints checkpoints) {
    this.around = around;
    this.logs = logs;
    this.failures = failures;
    this.retention = retention;
    this.checkpoints = checkpoints;
    this.awaitingFlush =
        changes.selectOpen("flush.ms", Scope.CONDITION_AND_OFFSETS, this::awaitsFlush);
    this.largeUnflushed =
        changes.selectOpen(
            "the flush of evicted files",
            Scope.CONDITION_AND_OFFSETS,
            log -> isUnflushed(log) && log.sizeBytes() >= MAX_UNCONFIRMED_BYTES);
  }

  private static boolean isUnflushed(PartitionLog log) {
    return log.view().end() > log.recoveryPoint();
  }

  private boolean awaitsFlush(PartitionLog log) {
    return (isUnflushed(log)
            && (log.settings().flushMs() != Long.MAX_VALUE || log.syncs().isFlushDue()))
        || failures.has(Task.FLUSH, log);
  }

  void start(StoreSettings settings) {
    Scheduler scheduler = around.scheduler();
    scheduler.every(
        settings.retentionCheckIntervalMs(), () -> retention.run(due(Task.RETENTION, logs.get())));
    scheduler.every(settings.flushCheckIntervalMs(), this::flushDue);
    scheduler.every(settings.checkpointIntervalMs(), this::checkpoint);
    scheduler.every(TRUST_MS, this::distrust);
    expireProducersEvery(PRODUCER_EXPIRY_INTERVAL_MS);
  }

  private void distrust() {
    for (PartitionLog log : logs.get()) {
      LogHealing.of(log).distrust();
    }
  }

  void expireProducersEvery(long intervalMs) {
    around
        .scheduler()
        .every(
            intervalMs,
            () -> onEachLog(Task.PRODUCER_EXPIRATION, one -> one.transactions().expireProducers()));
  }

  /** Runs retention on all logs, even on those that wait for a retry. */
  void enforceRetention() {
    retention.run(logs.get());
  }

  /** Runs retention on some logs, even if they wait for a retry. */
  void enforceRetentionOf(List<PartitionLog> some) {
    retention.run(some);
  }

  private void flushDue() {
    for (PartitionLog log : due(Task.FLUSH, awaitingFlush.current())) {
      if (!log.syncs().isFlushDue()) {
        failures.clear(Task.FLUSH, log.topicPartition());
      } else if (log.syncs().isIdle()) { // Jobs must not pile up behind a sync that hangs.
        log.syncs().add(() -> failures.attempt(Task.FLUSH, log, PartitionLog::flushIfDue));
      }
    }
  }

  private void checkpoint() {
    // An fsync reads back what was written through evicted descriptors. Doing that now, while the
    // bytes are in the page cache, keeps it from piling up for the shutdown.
    for (PartitionLog log : due(Task.FLUSH, largeUnflushed.current())) {
      if (log.view().unconfirmedBytes() >= MAX_UNCONFIRMED_BYTES) {
        failures.attempt(Task.FLUSH, log, PartitionLog::flush);
      }
    }
    try {
      checkpoints.saveMarked();
    } catch (IOException e) {
      around
          .events()
          .happened(
              StoreEvents.Kind.FAILED,
              "writing checkpoints failed and will be retried: " + e.getMessage());
    }
  }

  private void onEachLog(Task task, TaskFailures.Work work) {
    for (PartitionLog log : due(task, logs.get())) {
      failures.attempt(task, log, work);
    }
  }

  private List<PartitionLog> due(Task task, Collection<PartitionLog> among) {
    return among.stream().filter(log -> failures.isDue(task, log)).toList();
  }
}
