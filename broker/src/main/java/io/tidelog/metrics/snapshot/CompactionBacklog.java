package io.tidelog.metrics.snapshot;

import io.tidelog.storage.compaction.CompactionPlan;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.store.CompactionOutlook;
import io.tidelog.storage.store.LogStore;
import java.io.IOException;
import java.util.Optional;

/**
 * What compaction has yet to do.
 *
 * @param dirtyBytes of the segments that may be compacted and have not been
 * @param maxDirtyRatio the highest dirty ratio of any partition, from 0 to 1
 * @param maxDelayMs by how much the oldest dirty record is past max.compaction.lag.ms
 */
public record CompactionBacklog(
    long dirtyBytes, double maxDirtyRatio, long maxDelayMs, int uncleanablePartitions) {

  static CompactionBacklog of(LogStore store) {
    long dirtyBytes = 0;
    double maxDirtyRatio = 0;
    long maxDelayMs = 0;
    for (PartitionLog log : store.partitions()) {
      CompactionPlan plan = planOf(store, log).orElse(null);
      if (plan != null) {
        dirtyBytes += plan.dirtyBytes();
        maxDirtyRatio = Math.max(maxDirtyRatio, plan.dirtyRatio());
        maxDelayMs = Math.max(maxDelayMs, plan.overdueMs());
      }
    }
    return new CompactionBacklog(
        dirtyBytes, maxDirtyRatio, maxDelayMs, store.compactor().uncleanable().size());
  }

  private static Optional<CompactionPlan> planOf(LogStore store, PartitionLog log) {
    if (!log.settings().compacts() || log.isClosed()) {
      return Optional.empty();
    }
    try {
      return store.compactor().outlook(log.topicPartition()).map(CompactionOutlook::plan);
    } catch (IOException unreadable) {
      return Optional.empty(); // The compactor meets the same error and marks the log uncleanable.
    }
  }
}
