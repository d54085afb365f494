package io.tidelog.coordinator;

import io.tidelog.coordinator.LazyCoordinator.Hosted;
import io.tidelog.coordinator.LedPartitions.Led;
import io.tidelog.replica.Partition;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Makes a coordinator serve the partitions that this broker leads. Each leadership gets a load of
 * its own, because the log may have been truncated since the last one. A load that failed at a lost
 * range is repeated within its epoch.
 *
 * <p>A partition is unloaded only after its load has settled. Kafka's runtime would otherwise take
 * the end of the old load for that of the next one, and serve a partial state. Thread-safe.
 */
final class Elections {
  private final Hosted coordinator;
  private final Map<Integer, Led> held = new HashMap<>();
  private Map<Integer, Partition> wanted = Map.of();
  private boolean isStopped;

  Elections(Hosted coordinator) {
    this.coordinator = coordinator;
  }

  /**
   * @param led all partitions of the coordinator's topic that this broker leads now
   */
  synchronized void follow(List<Partition> led) {
    Map<Integer, Partition> byIndex = new HashMap<>();
    led.forEach(partition -> byIndex.put(partition.index(), partition));
    wanted = byIndex;
    reconcile();
  }

  private synchronized void reconcile() {
    if (isStopped) {
      return;
    }
    for (Led led : List.copyOf(held.values())) {
      Partition current = wanted.get(led.partition().index());
      if (current != null && !coordinator.loadsInEachEpoch()) {
        led.continueIn(current);
      }
      if (led.settled().isDone() && (led.needsReload().isDone() || !isWanted(led.partition()))) {
        held.remove(led.partition().index());
        coordinator.resign(led.partition().index());
      }
    }
    for (Partition partition : wanted.values()) {
      if (!held.containsKey(partition.index())) {
        Led led = coordinator.lead(partition);
        held.put(partition.index(), led);
        CompletableFuture<?> unused = led.settled().thenRun(this::reconcile);
        CompletableFuture<?> unusedReload = led.needsReload().thenRun(this::reconcile);
      }
    }
  }

  private boolean isWanted(Partition partition) {
    Partition now = wanted.get(partition.index());
    return now != null
        && now.leaderEpoch() == partition.leaderEpoch()
        && now.isSameReplica(partition);
  }

  /** The coordinator gets no further call. */
  synchronized void stop() {
    isStopped = true;
  }
}
