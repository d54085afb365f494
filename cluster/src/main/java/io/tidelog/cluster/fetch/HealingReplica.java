package io.tidelog.cluster.fetch;

import io.tidelog.producer.OffsetRange;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntPredicate;
import org.apache.kafka.common.DirectoryId;
import org.apache.kafka.metadata.LeaderConstants;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;

/**
 * Decides whether a replica with corrupt or missing ranges stays in service. It does no I/O, and
 * one thread uses it. The ranges are fetched by the replica's Follower, so all that it takes is
 * that another replica leads.
 */
final class HealingReplica {
  /** Long enough for a leader that lacks the same range to pass the leadership on. */
  static final long SETTLE_MS = 5000;

  private static final long NEVER = Long.MIN_VALUE;

  enum State {
    /** Reported as offline: it cannot be elected, and is out of the ISR until it fetches again. */
    OFFLINE,
    /** No other replica can lead, but one may come back. Consumers retry. */
    WAITING,
    /** No replica in the ISR has the ranges. The rules of a single node apply while it leads. */
    LAST_COPY
  }

  private final int nodeId;
  private final long waitMs;
  private State state = State.WAITING;

  /** Since when nothing has changed that could end the current state. */
  private long sinceMs = NEVER;

  private int leaderEpoch = -1;
  private List<OffsetRange> givenUp = List.of();
  private int[] isrWhenGivenUp = {};

  /**
   * @param waitMs how long a leader waits for another replica to join the ISR
   */
  HealingReplica(int nodeId, long waitMs) {
    this.nodeId = nodeId;
    this.waitMs = waitMs;
  }

  State state() {
    return state;
  }

  /**
   * Takes the current metadata and the ranges that are still lost.
   *
   * @param canGoOffline false below metadata.version 3.7, which has no directory assignments
   * @param isUp whether a broker is registered and unfenced
   */
  State update(
      PartitionRegistration partition,
      List<OffsetRange> lost,
      boolean canGoOffline,
      IntPredicate isUp,
      long nowMs) {
    if (state == State.LAST_COPY && !hasNewChance(partition, lost)) {
      return state;
    }
    State next = canGoOffline && anotherCanLead(partition) ? State.OFFLINE : State.WAITING;
    // A replica on a broker that is down may have the ranges, so a leader waits for it.
    boolean isStuck =
        next == State.OFFLINE
            ? hasRejoined(partition, nodeId)
            : partition.leader == nodeId && Arrays.stream(partition.replicas).allMatch(isUp);
    if (!isStuck) {
      sinceMs = NEVER;
    } else if (sinceMs == NEVER || next != state || partition.leaderEpoch != leaderEpoch) {
      sinceMs = nowMs;
    }
    leaderEpoch = partition.leaderEpoch;
    state = next;
    long patienceMs = state == State.OFFLINE ? SETTLE_MS : waitMs;
    if (partition.replicas.length == 1 || (isStuck && nowMs - sinceMs >= patienceMs)) {
      state = State.LAST_COPY;
      givenUp = lost;
      isrWhenGivenUp = partition.isr;
    }
    return state;
  }

  private boolean hasNewChance(PartitionRegistration partition, List<OffsetRange> lost) {
    return !lost.stream().allMatch(this::wasGivenUp)
        || Arrays.stream(partition.isr)
            .anyMatch(id -> id != nodeId && !Replicas.contains(isrWhenGivenUp, id));
  }

  private boolean wasGivenUp(OffsetRange range) {
    return givenUp.stream()
        .anyMatch(old -> old.start() <= range.start() && range.end() <= old.end());
  }

  private boolean anotherCanLead(PartitionRegistration partition) {
    if (partition.leader != nodeId) {
      return partition.leader != LeaderConstants.NO_LEADER;
    }
    return Arrays.stream(partition.isr).anyMatch(id -> id != nodeId && !isOffline(partition, id));
  }

  /** A Follower returns to the end of the log only when the leader has sent all that it has. */
  static boolean hasRejoined(PartitionRegistration partition, int brokerId) {
    return isOffline(partition, brokerId) && Replicas.contains(partition.isr, brokerId);
  }

  static boolean isOffline(PartitionRegistration partition, int brokerId) {
    return partition.directory(brokerId).equals(DirectoryId.LOST);
  }
}
