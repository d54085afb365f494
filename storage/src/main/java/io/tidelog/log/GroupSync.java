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
 * Commits after a sync that is shared by all appends that came while the one before it ran. One run
 * at a time, on the given executor; each log that was written since is synced once and its high
 * watermark moved to the end that it had when its sync began.
 *
 * <p>Producers that wait for each acknowledgement would fall into two groups that take turns, each
 * waiting for the other's sync and then its own. So a round begins when as many appends have come
 * as were unacknowledged after the sync before it; but it waits for them no longer than that sync
 * took, and at most a millisecond. A lone producer of that kind never waits.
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
   * @param clock tells how long a sync takes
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

  /** Counts once in a round, before anybody has been acknowledged and could come again. */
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
