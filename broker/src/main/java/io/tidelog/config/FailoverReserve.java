package io.tidelog.config;

import io.tidelog.storage.limit.Limit;
import java.util.List;

/**
 * Charges a coordinator's state as if the broker led all partitions of the coordinator's topic that
 * it replicates. It may have to load them at any time, and a load cannot be rejected. Thread-safe.
 *
 * <p>It assumes that the followed partitions hold as much as the led ones. Counting them would need
 * a second coordinator on each follower. So with three replicas, a huge group counts three times on
 * its coordinator, and not at all on the followers.
 */
public final class FailoverReserve {
  private final List<Limit> kinds;
  private int replicas;
  private int replicationFactor;
  private int shards;

  FailoverReserve(Limit... kinds) {
    this.kinds = List.of(kinds);
  }

  /** Sets how many replicas of the topic this broker has. */
  public synchronized void replicates(int replicas, int replicationFactor) {
    this.replicas = replicas;
    this.replicationFactor = replicationFactor;
    addShards(0);
  }

  /**
   * Counts a shard before it loads, or subtracts one after its state was released. In that order, a
   * change of leaders does not fill the pool for a moment.
   */
  public synchronized void addShards(int delta) {
    shards += delta;
    // A few shards say little about the others, so the replication factor bounds the estimate.
    double weight =
        Math.max(1, Math.min(replicationFactor, (double) replicas / Math.max(1, shards)));
    kinds.forEach(kind -> kind.setWeight(weight));
  }
}
