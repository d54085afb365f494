package io.tidelog.library;

import io.tidelog.disk.GuardedBy;
import io.tidelog.storage.append.Appended;
import io.tidelog.storage.log.LogListener;
import io.tidelog.storage.log.PartitionLog;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * The futures of a log's asynchronous appends. One thread at a time completes them, in the order of
 * their offsets. It is not the thread that syncs, so the user's code there may append too.
 */
final class PendingAppends implements LogListener {
  private static final long MAX_CALLBACK_SECONDS = 5;

  private final PartitionLog log;
  private final Executor completions;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition shrunk = lock.newCondition();

  /** Held by the thread that completes futures. */
  private final ReentrantLock completing = new ReentrantLock();

  @GuardedBy("lock")
  private final Queue<Pending> queue = new ArrayDeque<>(1);

  @GuardedBy("lock")
  private boolean hasCompleter;

  /** Null before the first completion. */
  private volatile Pending completingNow;

  private record Pending(long baseOffset, long lastOffset, CompletableFuture<Long> done) {}

  PendingAppends(PartitionLog log, Executor completions) {
    this.log = log;
    this.completions = completions;
  }

  /** Waits until the number of futures is below its limit, unless it would wait for itself. */
  void awaitPlace() throws InterruptedException {
    lock.lock();
    try {
      while (queue.size() >= Log.MAX_PENDING_APPENDS && !isInCallback()) {
        shrunk.await();
      }
    } finally {
      lock.unlock();
    }
  }

  /** Whether the current thread runs a callback of this log. */
  boolean isInCallback() {
    return completing.isHeldByCurrentThread();
  }

  /**
   * For a closed log: waits until all callbacks have run. Returns false if one of them hangs, as in
   * {@code System.exit} while a shutdown hook closes the directory.
   */
  boolean awaitCallbacks() throws InterruptedException {
    lock.lock();
    try {
      while (hasCompleter) {
        Pending before = completingNow;
        if (!shrunk.await(MAX_CALLBACK_SECONDS, TimeUnit.SECONDS)
            && before != null
            && before.equals(completingNow)) {
          return false;
        }
      }
      return true;
    } finally {
      lock.unlock();
    }
  }

  /** Call it in the order of the appends. */
  CompletableFuture<Long> add(Appended appended) {
    CompletableFuture<Long> done = new CompletableFuture<>();
    lock.lock();
    try {
      if (queue.isEmpty()) {
        log.addListener(this);
      }
      queue.add(new Pending(appended.baseOffset(), appended.lastOffset(), done));
    } finally {
      lock.unlock();
    }
    moved(log);
    return done;
  }

  @Override
  public void moved(PartitionLog unused) {
    lock.lock();
    try {
      if (!hasCompleter && isFirstDecided()) {
        completions.execute(this::complete);
        hasCompleter = true;
      }
    } finally {
      lock.unlock();
    }
  }

  @GuardedBy("lock")
  private boolean isFirstDecided() {
    return !queue.isEmpty() && (isCommitted(queue.element()) || log.isClosed());
  }

  private boolean isCommitted(Pending append) {
    return append.lastOffset < log.view().stable();
  }

  private void complete() {
    completing.lock();
    try {
      for (List<Pending> decided = takeDecided(); !decided.isEmpty(); decided = takeDecided()) {
        decided.forEach(this::complete);
      }
    } finally {
      completing.unlock();
    }
  }

  private List<Pending> takeDecided() {
    List<Pending> decided = new ArrayList<>();
    lock.lock();
    try {
      while (isFirstDecided()) {
        decided.add(queue.remove());
      }
      hasCompleter = !decided.isEmpty();
      shrunk.signalAll();
      return decided;
    } finally {
      lock.unlock();
    }
  }

  private void complete(Pending append) {
    completingNow = append;
    try {
      if (!isCommitted(append)) {
        Log.requireOpen(log);
      }
      append.done.complete(append.baseOffset);
    } catch (IOException | IllegalStateException closed) {
      append.done.completeExceptionally(closed);
    }
  }
}
