package io.tidelog.log;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Group commit: all appends that arrive during one fsync share the next. One round runs at a time,
 * on the given executor. It syncs each written log once, and advances its high watermark to the end
 * offset that the log had when the sync began.
 *
 * <p>Producers that wait for each acknowledgement would split into two alternating groups, each
 * waiting for the other's sync and then its own. To avoid that, a round waits for as many appends
 * as were unacknowledged after the previous sync. It waits no longer than that sync took, and at
 * most a millisecond. A single such producer never waits.
 */
public final class GroupSync implements Commitment {
  private static final long MOST_PATIENCE_NS = 1_000_000;

  private final Executor executor;
  private final InstantSource clock;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition gathered = lock.newCondition();
  private final Set<PartitionLog> waiting = new LinkedHashSet<>();
  private boolean running;
  private int waitingAppends;
  private int roundAppends;
  private int expectedAppends;
  private long patienceNs;

  /**
   * @param clock measures how long a sync takes
   */
  public GroupSync(Executor executor, InstantSource clock) {
    this.executor = executor;
    this.clock = clock;
  }

  @Override
  public long highWatermarkAfter(long highWatermark, long end) {
    return highWatermark;
  }

  @Override
  public void written(PartitionLog log, int batches) {
    lock.lock();
    try {
      waiting.add(log);
      waitingAppends += batches;
      if (waitingAppends >= expectedAppends) {
        gathered.signal();
      }
      if (running) {
        return;
      }
      running = true;
    } finally {
      lock.unlock();
    }
    executor.execute(this::run);
  }

  /** Must not end early: no log would be committed again. */
  private void run() {
    RuntimeException failure = null;
    for (List<PartitionLog> round = takeRound(); !round.isEmpty(); round = takeRound()) {
      for (PartitionLog log : round) {
        try {
          Instant begun = clock.instant();
          log.syncAndCommit();
          expectOthers(Duration.between(begun, clock.instant()));
          log.notifyListeners();
        } catch (RuntimeException e) {
          failure = e;
        } catch (VirtualMachineError | LinkageError e) {
          log.retryCommit(e);
        }
      }
    }
    if (failure != null) {
      throw failure;
    }
  }

  /** Counts once per round, before any producer is acknowledged and could append again. */
  private void expectOthers(Duration sync) {
    lock.lock();
    try {
      if (roundAppends > 0) {
        expectedAppends = roundAppends + waitingAppends;
        roundAppends = 0;
        patienceNs = Math.min(TimeUnit.NANOSECONDS.convert(sync), MOST_PATIENCE_NS);
      }
    } finally {
      lock.unlock();
    }
  }

  private List<PartitionLog> takeRound() {
    lock.lock();
    try {
      awaitOthers();
      List<PartitionLog> round = List.copyOf(waiting);
      waiting.clear();
      roundAppends = waitingAppends;
      waitingAppends = 0;
      running = !round.isEmpty();
      return round;
    } finally {
      lock.unlock();
    }
  }

  private void awaitOthers() {
    try {
      while (waitingAppends < expectedAppends && patienceNs > 0) {
        patienceNs = gathered.awaitNanos(patienceNs);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
