package io.tidelog.coordinator.txn;

import java.io.IOException;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Delays the markers of newly decided transactions for a moment. While a hold is valid and drained,
 * each transaction of this broker has all its markers committed, or none written. Thread-safe.
 */
public final class MarkerGate {
  private final Set<Runnable> writing = new HashSet<>();

  /** They outlasted a hold, so another one would only delay the other transactions again. */
  private final Set<Runnable> stuck = new HashSet<>();

  private final Set<Runnable> waiting = new LinkedHashSet<>();
  private Hold active;
  private long unloads;

  /** One use of the gate. */
  public final class Hold {
    private final long unloadsBefore = unloads;
    private final CompletableFuture<Void> drained = new CompletableFuture<>();

    private Hold() {}

    /** Closes the gate. Completes when the markers that had passed it are committed. */
    public CompletableFuture<Void> begin() {
      synchronized (MarkerGate.this) {
        if (active != null || !stuck.isEmpty() || drained.isDone()) {
          return CompletableFuture.failedFuture(notDrained());
        }
        active = this;
      }
      completeIfDrained();
      return drained;
    }

    /** Opens the gate, and returns whether the hold was drained and valid until now. */
    public boolean release() {
      List<Runnable> released;
      boolean wasValid;
      synchronized (MarkerGate.this) {
        if (active != this) {
          return false;
        }
        wasValid = writing.isEmpty() && unloads == unloadsBefore;
        active = null;
        stuck.addAll(writing);
        released = List.copyOf(waiting);
        writing.addAll(waiting);
        waiting.clear();
      }
      drained.completeExceptionally(notDrained());
      released.forEach(Runnable::run);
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
  void enter(Runnable markers) {
    synchronized (this) {
      if (active != null) {
        waiting.add(markers);
        return;
      }
      writing.add(markers);
    }
    markers.run();
  }

  /** They are committed, or were given up after {@link #unloading}. */
  void leave(Runnable markers) {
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
      done = writing.isEmpty() ? active : null;
    }
    if (done != null) {
      done.drained.complete(null);
    }
  }
}
