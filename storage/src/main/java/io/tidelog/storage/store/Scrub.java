package io.tidelog.storage.store;

import io.tidelog.storage.heal.ColdCheck;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.store.TaskFailures.Task;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Slowly reads all logs from the disk, to find corruption while another copy exists. Each day, the
 * logs that it has finished join the end of its queue. Each corrupt range is reported once, like
 * any other.
 */
final class Scrub {
  /** Recovery and the first clients have the disk to themselves. */
  static final long FIRST_PASS_MS = 300_000;

  static final long PASS_INTERVAL_MS = 86_400_000;
  private static final long PERIOD_MS = 1000;

  /** Thousands of small logs would fit in the quota of bytes, and each needs a seek. */
  private static final int MAX_FILES_PER_PERIOD = 50;

  private final Surroundings around;
  private final TaskFailures failures;
  private final Map<TopicPartition, PartitionLog> logs;
  private final long bytesPerSecond;

  /** Names, because a pass can take days and must not keep deleted logs on the heap. */
  private final Set<TopicPartition> queue = new LinkedHashSet<>();

  /** The check that is running, and those that wait for a retry. */
  private final Map<PartitionLog, ColdCheck> begun = new HashMap<>();

  private long leftBytes;
  private int leftFiles;

  /**
   * @param logs the logs in service, which the store keeps up to date
   * @param bytesPerSecond the read rate limit; 0 disables the scrub
   */
  Scrub(
      Surroundings around,
      TaskFailures failures,
      Map<TopicPartition, PartitionLog> logs,
      long bytesPerSecond) {
    this.around = around;
    this.failures = failures;
    this.logs = logs;
    this.bytesPerSecond = bytesPerSecond;
  }

  void start() {
    if (bytesPerSecond > 0) {
      around.scheduler().every(PERIOD_MS, this::step);
      around.scheduler().after(FIRST_PASS_MS, this::beginPass);
      around.scheduler().every(PASS_INTERVAL_MS, this::beginPass);
    }
  }

  /** The order is random, so that a node that restarts often does not check only the first logs. */
  private synchronized void beginPass() {
    List<TopicPartition> all = new ArrayList<>(logs.keySet());
    Collections.shuffle(all, around.random());
    queue.addAll(all);
  }

  /** Reads one period's quota, less the bytes by which the last batch exceeded the previous one. */
  private synchronized void step() {
    leftBytes = Math.min(0, leftBytes) + bytesPerSecond * PERIOD_MS / 1000;
    leftFiles = MAX_FILES_PER_PERIOD;
    begun.keySet().removeIf(PartitionLog::isClosed);
    for (Iterator<TopicPartition> names = queue.iterator(); hasQuota() && names.hasNext(); ) {
      PartitionLog log = logs.get(names.next());
      if (log == null || finishes(log)) {
        names.remove();
      }
    }
  }

  private boolean finishes(PartitionLog log) {
    if (!failures.isDue(Task.SCRUB, log)) {
      return false;
    }
    ColdCheck check = begun.computeIfAbsent(log, ColdCheck::new);
    failures.attempt(Task.SCRUB, log, _ -> advance(check));
    return !check.hasNext() && begun.remove(log, check);
  }

  private boolean hasQuota() {
    return leftBytes > 0 && leftFiles > 0;
  }

  private void advance(ColdCheck check) throws IOException {
    while (hasQuota() && check.hasNext()) {
      leftFiles--;
      leftBytes -= check.step(Math.clamp(leftBytes, 1, Integer.MAX_VALUE));
    }
  }
}
