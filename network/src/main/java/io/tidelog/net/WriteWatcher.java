package io.tidelog.net;

import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * Checks the writes of a listener's loops once in each period. It sleeps while nothing is written.
 * Thread-safe.
 *
 * <p>Its invariant: <b>it does not sleep while a write runs.</b> It needs two quiet checks in a row
 * to fall asleep, so a write either is seen by the second or has changed the state.
 */
@NullMarked
final class WriteWatcher {
  private enum State {
    ASLEEP,
    QUIET,
    ACTIVE
  }

  private final long periodNanos;
  private final BooleanSupplier check;
  private final AtomicReference<State> state = new AtomicReference<>(State.ASLEEP);
  private final Thread thread = new Thread(this::run, "tidelog-write-watcher");
  private volatile boolean isClosed;

  /**
   * @param check returns whether a write is running
   */
  WriteWatcher(long periodNanos, BooleanSupplier check) {
    this.periodNanos = periodNanos;
    this.check = check;
    thread.setDaemon(true);
  }

  void start() {
    thread.start();
  }

  /** Call it when a check can find the write. */
  void writeBegan() {
    if (state.get() != State.ACTIVE && state.getAndSet(State.ACTIVE) == State.ASLEEP) {
      LockSupport.unpark(thread);
    }
  }

  private void run() {
    while (!isClosed) {
      if (state.get() == State.ASLEEP) {
        LockSupport.park(this);
        continue;
      }
      LockSupport.parkNanos(periodNanos);
      if (!check.getAsBoolean() && !state.compareAndSet(State.ACTIVE, State.QUIET)) {
        state.compareAndSet(State.QUIET, State.ASLEEP);
      }
    }
  }

  void close() {
    isClosed = true;
    LockSupport.unpark(thread);
    try {
      thread.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
