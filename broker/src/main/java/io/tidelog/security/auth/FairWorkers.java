package io.tidelog.security.auth;

import io.tidelog.disk.GuardedBy;
import io.tidelog.net.ListenerSecurity;
import io.tidelog.protocol.Peer;
import java.net.InetAddress;
import java.util.LinkedHashSet;
import java.util.SequencedSet;
import java.util.concurrent.Executor;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Runs the steps of logins. The listeners take {@link Turns}, and so do the addresses on each
 * listener. A connection has one step at a time and cancels it when it closes, so the budget for
 * connections bounds the queues. Thread-safe.
 */
@NullMarked
final class FairWorkers implements ListenerSecurity.StepRunner {
  /**
   * A handshake that has begun holds heap, so its steps go first. But a client can split its
   * messages into any number of steps, so a new handshake begins after this many.
   */
  static final int MAX_CONTINUED_IN_A_ROW = 8;

  private final Executor threads;

  @GuardedBy("this")
  private final Steps opening = new Steps();

  @GuardedBy("this")
  private final Steps continued = new Steps();

  @GuardedBy("this")
  private int continuedInARow;

  @GuardedBy("this")
  private int idleThreads;

  private record Step(String listener, InetAddress address, Runnable work) {}

  /** Waiting steps, by listener and address. It keeps no empty queue. */
  private static final class Steps {
    final Turns<String, Turns<InetAddress, SequencedSet<Step>>> listeners =
        new Turns<>(() -> new Turns<>(LinkedHashSet::new));

    void add(Step step) {
      listeners.of(step.listener).of(step.address).add(step);
    }

    void remove(Step step) {
      Turns<InetAddress, SequencedSet<Step>> addresses = listeners.of(step.listener);
      SequencedSet<Step> steps = addresses.of(step.address);
      steps.remove(step);
      if (steps.isEmpty()) {
        addresses.remove(step.address);
      }
      if (addresses.isEmpty()) {
        listeners.remove(step.listener);
      }
    }
  }

  /**
   * @param threads runs up to {@code threadCount} tasks at once
   */
  FairWorkers(Executor threads, int threadCount) {
    this.threads = threads;
    this.idleThreads = threadCount;
  }

  @Override
  public synchronized Runnable submit(Peer peer, boolean opensHandshake, Runnable work) {
    if (idleThreads > 0) {
      threads.execute(this::runWaiting);
      idleThreads--;
    }
    Step step = new Step(peer.listenerName(), peer.remote().getAddress(), work);
    Steps steps = opensHandshake ? opening : continued;
    steps.add(step);
    return () -> {
      synchronized (this) {
        steps.remove(step);
      }
    };
  }

  private void runWaiting() {
    try {
      for (Step step = take(); step != null; step = take()) {
        step.work.run();
        Thread.interrupted(); // A plugin's interrupt must not fail the next client.
      }
    } catch (RuntimeException | Error e) {
      threads.execute(this::runWaiting); // This thread still counts as busy.
      throw e;
    }
  }

  /** Null if none waits. The calling thread then counts as idle. */
  private synchronized @Nullable Step take() {
    boolean mayOpen = !opening.listeners.isEmpty();
    if (!continued.listeners.isEmpty() && !(mayOpen && continuedInARow >= MAX_CONTINUED_IN_A_ROW)) {
      continuedInARow = mayOpen ? continuedInARow + 1 : 0;
      Step oldest = continued.listeners.next().next().getFirst();
      continued.remove(oldest);
      return oldest;
    }
    if (mayOpen) {
      continuedInARow = 0;
      Step newest = opening.listeners.next().next().getLast();
      opening.remove(newest);
      return newest;
    }
    idleThreads++;
    return null;
  }
}
