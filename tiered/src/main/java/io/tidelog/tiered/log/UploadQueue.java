package io.tidelog.tiered.log;

import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.runtime.Throttle;
import java.util.LinkedHashMap;
import java.util.Map;

/** Lets partitions take turns within the quota of uploads. Only for the planner's thread. */
final class UploadQueue {
  private final Throttle quota;
  private final Map<PartitionLog, Runnable> waiting = new LinkedHashMap<>();

  UploadQueue(Throttle quota) {
    this.quota = quota;
  }

  /**
   * A partition that waits already keeps its place.
   *
   * @param start counts its segment against the quota before it returns
   */
  void add(PartitionLog log, Runnable start) {
    waiting.put(log, start);
    startDue();
  }

  void startDue() {
    while (!waiting.isEmpty() && !Services.isExceeded(quota)) {
      waiting.remove(waiting.keySet().iterator().next()).run();
    }
  }

  /** Whether a partition may continue with its next segment. */
  boolean isFree() {
    return waiting.isEmpty() && !Services.isExceeded(quota);
  }
}
