package io.tidelog.store;

import io.tidelog.log.ColdCheck;
import io.tidelog.log.LogChanges;
import io.tidelog.log.LogChanges.Scope;
import io.tidelog.log.LogSelection;
import io.tidelog.log.PartitionLog;
import io.tidelog.store.TaskFailures.Task;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;

/**
 * Slowly reads sealed segments to find corruption before a consumer does. Reads each byte once
 * after startup, within a rate limit. Each corrupt range is reported once, like any other.
 */
final class Scrub {
  private static final long PERIOD_MS = 1000;

  private final Surroundings around;
  private final LogChanges changes;
  private final TaskFailures failures;
  private final long bytesPerSecond;
  private long leftBytes;
  private final Map<PartitionLog, ColdCheck> checks = new HashMap<>();

  /**
   * @param bytesPerSecond the read rate limit; 0 disables the scrub
   */
  Scrub(Surroundings around, TaskFailures failures, LogChanges changes, long bytesPerSecond) {
    this.around = around;
    this.failures = failures;
    this.changes = changes;
    this.bytesPerSecond = bytesPerSecond;
  }

  void start() {
    if (bytesPerSecond > 0) {
      LogSelection unchecked = changes.select("the scrub", Scope.CONDITION, this::hasWork);
      around.scheduler().every(PERIOD_MS, () -> step(unchecked));
    }
  }

  private synchronized boolean hasWork(PartitionLog log) {
    if (log.isClosed()) {
      checks.remove(log);
      return false;
    }
    return checks.computeIfAbsent(log, ColdCheck::new).hasNext() || failures.has(Task.SCRUB, log);
  }

  /** Reads one period's quota, less the bytes by which the last batch exceeded the previous one. */
  private synchronized void step(LogSelection unchecked) {
    leftBytes = Math.min(0, leftBytes) + bytesPerSecond * PERIOD_MS / 1000;
    for (PartitionLog log : unchecked.current()) {
      if (leftBytes > 0 && failures.isDue(Task.SCRUB, log)) {
        failures.attempt(Task.SCRUB, log, this::check);
      }
    }
  }

  private void check(PartitionLog log) throws IOException {
    ColdCheck check = checks.computeIfAbsent(log, ColdCheck::new);
    int step;
    do {
      step = check.step((int) Math.min(leftBytes, Integer.MAX_VALUE));
      leftBytes -= step;
    } while (step > 0 && leftBytes > 0);
  }
}
