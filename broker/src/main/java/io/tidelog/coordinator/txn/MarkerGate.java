package io.tidelog.coordinator.txn;

import java.io.IOException;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.TopicPartition;

/**
 * Delays the markers of newly decided transactions for a moment. Once the markers in flight have
 * committed, and while the hold is valid, each transaction of this broker has either all its
 * markers or none. A stuck transaction is the exception, and the hold names the partitions that
 * lack its marker. Thread-safe.
 */
public final class MarkerGate {
  private final Set<Markers> writing = new HashSet<>();

  /** They outlasted a hold, so no later one waits for them. */
  private final Set<Markers> stuck = new HashSet<>();

  private final Set<Markers> waiting = new LinkedHashSet<>();
  private Hold active;
  private long unloads;

  /** The markers of one transaction. */
  interface Markers {
    void write();

    /** The partitions in which it commits, and that may not have its marker yet. */
    Set<TopicPartition> uncommitted();
  }

  /** One use of the gate. */
  public final class Hold {
    private final long unloadsBefore = unloads;
    private final CompletableFuture<Void> drained = new CompletableFuture<>();

    private Hold() {}

    /**
     * Closes the gate. Completes when the markers that had passed it are committed. The result has
     * the partitions in which a stuck marker is not committed.
     */
    public CompletableFuture<Set<TopicPartition>> begin() {
      List<Markers> passed;
      synchronized (MarkerGate.this) {
        if (active != null || drained.isDone()) {
          return CompletableFuture.failedFuture(notDrained());
        }
        active = this;
        passed = List.copyOf(stuck);
      }
      Set<TopicPartition> lacking = new HashSet<>();
      passed.forEach(markers -> lacking.addAll(markers.uncommitted()));
      completeIfDrained();
      return drained.thenApply(done -> lacking);
    }

    /** Opens the gate, and returns whether the hold was drained and valid until now. */
    public boolean release() {
      List<Markers> released;
      boolean wasValid;
      synchronized (MarkerGate.this) {
        if (active != this) {
          return false;
        }
        wasValid = stuck.containsAll(writing) && unloads == unloadsBefore;
        active = null;
        stuck.addAll(writing);
        released = List.copyOf(waiting);
        writing.addAll(waiting);
        waiting.clear();
      }
      drained.completeExceptionally(notDrained());
      released.forEach(Markers::write);
      return wasValid;
    }
  }

  private static IOException notDrained() {
    return new IOException("a transaction is still writing its markers");
  }

  synchronized Hold newHold() {
    return new Hold();
  }

  /** Starts the markers of one transaction, now or after the hold. */
  void enter(Markers markers) {
    synchronized (this) {
      if (active != null) {
        waiting.add(markers);
        return;
      }
      writing.add(markers);
    }
    markers.write();
  }

  /** They are committed, or were given up after {@link #unloading}. */
  void leave(Markers markers) {
    synchronized (this) {
      waiting.remove(markers);
      writing.remove(markers);
      stuck.remove(markers);
    }
    completeIfDrained();
  }

  /** A shard may leave transactions with only some of their markers. */
  synchronized void unloading() {
    unloads++;
  }

  private void completeIfDrained() {
    Hold done;
    synchronized (this) {
      done = stuck.containsAll(writing) ? active : null;
    }
    if (done != null) {
      done.drained.complete(null);
    }
  }
}
