package io.tidelog.cluster.raft;

import io.tidelog.disk.GuardedBy;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Finds out how long the Raft client's thread has been stuck in one poll. That client syncs the
 * metadata log itself and offers no hook, so callers sample the thread. Thread-safe.
 */
final class PollStall {
  private final LongSupplier clockMs;
  private final AtomicLong polls = new AtomicLong();

  @GuardedBy("this")
  private long sampledPoll;

  /** The first sample that found the thread busy in that poll. */
  @GuardedBy("this")
  private OptionalLong busySinceMs = OptionalLong.empty();

  PollStall(LongSupplier clockMs) {
    this.clockMs = clockMs;
  }

  void pollEnded() {
    polls.incrementAndGet();
  }

  /** A poll that has nothing to do waits with a timeout, and one in a sync does not. */
  long sampleMs(Thread thread) {
    return sampleMs(thread.isAlive() && thread.getState() != Thread.State.TIMED_WAITING);
  }

  synchronized long sampleMs(boolean isBusy) {
    long nowMs = clockMs.getAsLong();
    long poll = polls.get();
    if (!isBusy) {
      busySinceMs = OptionalLong.empty();
    } else if (poll != sampledPoll || busySinceMs.isEmpty()) {
      busySinceMs = OptionalLong.of(nowMs);
    }
    sampledPoll = poll;
    return nowMs - busySinceMs.orElse(nowMs);
  }
}
