package io.tidelog.storage.log.schedules;

import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;

/**
 * Runs threads one at a time, in a repeatable order. A thread keeps its turn until it ends, must
 * wait, or is preempted. Then the next thread that can run follows. {@link SwitchPointLoader}
 * inserts the calls of the static methods, which do nothing on other threads.
 *
 * <p>Only the thread that has the turn uses the fields.
 */
public final class Schedule {
  private static final int MAX_SPINS = 100;

  private final Set<Integer> preemptions;
  private final List<Worker> workers = new ArrayList<>();
  private final List<Throwable> switches = new ArrayList<>();
  private Optional<Throwable> failure = Optional.empty();
  private int switchPoints;
  private int spins;
  private boolean isAtomic;

  /**
   * @param preemptions the numbers of the switch points, from 0, at which a thread loses its turn
   */
  Schedule(Set<Integer> preemptions) {
    this.preemptions = preemptions;
  }

  /** Runs each task on a thread of its own, beginning with the first. */
  void run(List<Runnable> tasks) throws InterruptedException {
    tasks.forEach(task -> workers.add(new Worker(task)));
    workers.forEach(Thread::start);
    workers.get(0).turn.release();
    for (Worker worker : workers) {
      worker.join();
    }
    if (failure.isPresent()) {
      throw new AssertionError(failure.get().getMessage(), failure.get());
    }
  }

  /** How often another thread could have taken over. */
  int switchPoints() {
    return switchPoints;
  }

  /** A stack trace for each time that a thread lost its turn. */
  List<Throwable> switches() {
    return switches;
  }

  public static void switchPoint() {
    if (Thread.currentThread() instanceof Worker worker) {
      worker.switchPoint();
    }
  }

  public static void beforeLock(ReentrantLock lock) {
    if (Thread.currentThread() instanceof Worker worker && !lock.isHeldByCurrentThread()) {
      worker.await(() -> !lock.isLocked());
    }
  }

  public static void beforeMonitor(Object monitor) {
    if (Thread.currentThread() instanceof Worker worker && !Thread.holdsLock(monitor)) {
      worker.awaitMonitor(monitor);
    }
  }

  public static void beforeSpin() {
    if (Thread.currentThread() instanceof Worker worker) {
      worker.spin();
    }
  }

  /** Runs a check without a switch. It must take no lock. */
  public static void atomically(Runnable check) {
    if (Thread.currentThread() instanceof Worker worker) {
      worker.atomically(check);
    } else {
      check.run();
    }
  }

  private void fail(Throwable cause) {
    failure = failure.or(() -> Optional.of(cause));
  }

  /** Ends a thread after a failure. */
  private static final class Abort extends Error {}

  private final class Worker extends Thread {
    private final Runnable task;
    private final Semaphore turn = new Semaphore(0);

    /** While this thread lacks the turn, exactly the monitors that it holds. */
    private final Set<Object> monitors = Collections.newSetFromMap(new IdentityHashMap<>());

    private BooleanSupplier canRun = () -> true;
    private boolean hasEnded;

    Worker(Runnable task) {
      super("thread " + (workers.size() + 1));
      this.task = task;
      setDaemon(true);
    }

    @Override
    public void run() {
      turn.acquireUninterruptibly();
      try {
        task.run();
      } catch (RuntimeException | Error e) {
        fail(e);
      }
      hasEnded = true;
      monitors.clear();
      if (next().isEmpty() && !workers.stream().allMatch(worker -> worker.hasEnded)) {
        fail(new AssertionError("deadlock after the end of " + getName()));
      }
      next().ifPresent(next -> next.turn.release());
    }

    void switchPoint() {
      if (!isAtomic && next().isPresent() && preemptions.contains(switchPoints++)) {
        passTurn(" is preempted");
      }
    }

    void await(BooleanSupplier condition) {
      switchPoint();
      if (!condition.getAsBoolean()) {
        if (next().isEmpty()) {
          fail(new AssertionError("deadlock in " + getName()));
        }
        canRun = condition;
        passTurn(" waits");
        canRun = () -> true;
      }
    }

    void awaitMonitor(Object monitor) {
      monitors.remove(monitor);
      await(() -> workers.stream().noneMatch(worker -> worker.monitors.contains(monitor)));
      monitors.add(monitor);
    }

    void spin() {
      if (++spins > MAX_SPINS) {
        fail(new AssertionError("livelock in " + getName()));
      }
      passTurn(" spins");
    }

    void atomically(Runnable check) {
      isAtomic = true;
      try {
        check.run();
      } finally {
        isAtomic = false;
      }
    }

    private void passTurn(String reason) {
      Optional<Worker> next = next();
      if (failure.isEmpty() && next.isPresent()) {
        switches.add(new Throwable(getName() + reason));
        next.get().turn.release();
        turn.acquireUninterruptibly();
      }
      if (failure.isPresent()) {
        throw new Abort();
      }
    }

    /** The next other thread that can run. After a failure each can, so that it ends. */
    private Optional<Worker> next() {
      if (!monitors.isEmpty()) {
        monitors.removeIf(monitor -> !Thread.holdsLock(monitor));
      }
      for (int i = 1; i < workers.size(); i++) {
        Worker other = workers.get((workers.indexOf(this) + i) % workers.size());
        if (!other.hasEnded && (failure.isPresent() || other.canRun.getAsBoolean())) {
          return Optional.of(other);
        }
      }
      return Optional.empty();
    }
  }
}
