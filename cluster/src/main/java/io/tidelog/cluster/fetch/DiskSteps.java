package io.tidelog.cluster.fetch;

import io.tidelog.replication.Follower;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * The steps of a fetcher's followers that may sync. Each is a job of its log or a round of the
 * journal, and the fetcher leaves the follower alone until it has ended. For one thread.
 *
 * <p>The end of a step cannot interrupt a fetch that waits at the leader. So the fetcher first
 * gives new steps a moment, which is enough on most disks, and then keeps its fetches short.
 */
final class DiskSteps {
  /** The longest that a response's steps delay the other partitions. */
  static final long GRACE_MS = 3;

  /** The end of a step is noticed after this part of its duration at most. */
  private static final int LATENESS_DIVISOR = 4;

  /** Oldest first. */
  private final Map<FollowedPartition, Step> running = new LinkedHashMap<>();

  private volatile Runnable wakeUp = () -> {};
  private long newestMs;
  private long heldBytes;

  /** A step, and what the fetcher does with its result. */
  record Step(
      FollowedPartition partition,
      CompletableFuture<Follower.Next> result,
      Consumer<Follower.Next> then,
      long begunMs,
      int heldBytes) {}

  /** Sets what is called, on any thread, when a step has ended. */
  void whenEnded(Runnable call) {
    wakeUp = call;
  }

  /**
   * @param bytes the size of the records that the step holds
   */
  void begin(
      FollowedPartition partition,
      CompletableFuture<Follower.Next> result,
      Consumer<Follower.Next> then,
      long nowMs,
      int bytes) {
    running.put(partition, new Step(partition, result, then, nowMs, bytes));
    newestMs = nowMs;
    heldBytes += bytes;
    CompletableFuture<?> unused = result.whenComplete((next, failure) -> wakeUp.run());
  }

  /** Runs an action now, or when the partition's step has ended. */
  void afterStepOf(FollowedPartition partition, Runnable action) {
    Step step = running.get(partition);
    if (step == null) {
      action.run();
    } else {
      CompletableFuture<?> unused = step.result.whenComplete((next, failure) -> action.run());
    }
  }

  /** Removes and returns the steps that have ended. */
  List<Step> takeEnded() {
    if (running.isEmpty()) {
      return List.of();
    }
    List<Step> ended = new ArrayList<>();
    for (Step step : running.values()) {
      if (step.result.isDone()) {
        ended.add(step);
        heldBytes -= step.heldBytes;
      } else {
        newestMs = step.begunMs;
      }
    }
    ended.forEach(step -> running.remove(step.partition));
    return ended;
  }

  /** The partitions whose step has not ended. */
  Set<FollowedPartition> partitions() {
    return running.keySet();
  }

  long heldBytes() {
    return heldBytes;
  }

  /** How much longer the next fetch waits for the steps of the last response. */
  long graceMs(long respondedMs, long nowMs) {
    return running.isEmpty() || newestMs < respondedMs
        ? 0
        : Math.max(0, respondedMs + GRACE_MS - nowMs);
  }

  /** How long a fetch may wait at the leader. */
  long maxWaitMs(long nowMs) {
    return running.isEmpty() ? Long.MAX_VALUE : Math.max(1, (nowMs - newestMs) / LATENESS_DIVISOR);
  }
}
