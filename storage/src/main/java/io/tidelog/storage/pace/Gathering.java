package io.tidelog.storage.pace;

import java.util.concurrent.locks.Condition;
import org.jspecify.annotations.NullMarked;

/**
 * Lets a sync wait for the appends that are about to come. The caller holds the condition's lock.
 *
 * <p>Producers that wait for each acknowledgement would split into two alternating groups, each
 * waiting for the other's sync and then its own. So a sync waits for as many appends as were
 * unacknowledged after the previous one. It waits no longer than that sync took, and at most a
 * millisecond. A single such producer never waits.
 */
@NullMarked
public final class Gathering {
  private static final long MAX_PATIENCE_NS = 1_000_000;

  private final Condition gathered;
  private int waiting;
  private int expected;
  private long patientUntilNs;

  public Gathering(Condition gathered) {
    this.gathered = gathered;
  }

  /** Counts appends that wait for the next sync. */
  public void add(int appends) {
    waiting += appends;
    if (waiting >= expected) {
      gathered.signal();
    }
  }

  public boolean expectsSeveral() {
    return expected > 1;
  }

  /** Waits until the next sync should begin, and returns the number of its appends. */
  public int await(long nowNs) {
    long patienceNs = Math.min(patientUntilNs - nowNs, MAX_PATIENCE_NS);
    try {
      while (waiting < expected && patienceNs > 0) {
        patienceNs = gathered.awaitNanos(patienceNs);
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
    int appends = waiting;
    waiting = 0;
    return appends;
  }

  /** Call it before any producer is acknowledged and could append again. */
  public void synced(int appends, long begunNs, long nowNs) {
    expected = appends + waiting;
    patientUntilNs = nowNs + Math.min(nowNs - begunNs, MAX_PATIENCE_NS);
  }
}
