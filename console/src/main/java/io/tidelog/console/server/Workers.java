package io.tidelog.console.server;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;

/**
 * The threads of one HTTP server. The JDK's server reads and writes with blocking calls, so a slow
 * client holds a thread. A client that takes too long is dropped, and so is the slowest one when a
 * new request needs a thread.
 *
 * <p>Dropping interrupts the thread, which closes its socket. An interrupt would also close any log
 * file that the thread reads, so it is delivered only while the thread waits for its client.
 */
final class Workers implements Executor {
  /** Well above the sum of all lanes, whose threads cannot be dropped. */
  static final int MAX_THREADS = 96;

  static final long HEAD_TIMEOUT_S = 10;
  static final long TRANSFER_TIMEOUT_S = 30;
  private static final long IDLE_S = 30;

  private final LongSupplier nanoTime;
  private final ThreadPoolExecutor pool;
  private final ThreadLocal<Turn> current = new ThreadLocal<>();

  /** The turns that wait for their client, longest first. Guarded by this. */
  private final Set<Turn> waiting = new LinkedHashSet<>();

  /** The turns that have neither ended nor been dropped. Guarded by this. */
  private int turns;

  /** A read or write on the client's socket. */
  interface Transfer<T> {
    T run() throws IOException;
  }

  /** One request. Its fields are guarded by the workers. */
  private static final class Turn {
    Thread thread;
    long deadlineNanos;
    boolean isDropped;
  }

  Workers(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    AtomicInteger numbers = new AtomicInteger();
    pool =
        new ThreadPoolExecutor(
            0,
            MAX_THREADS,
            IDLE_S,
            TimeUnit.SECONDS,
            new SynchronousQueue<>(),
            task -> {
              Thread thread = new Thread(task, "tidelog-http-" + numbers.incrementAndGet());
              thread.setDaemon(true);
              return thread;
            },
            Workers::awaitThread);
  }

  /** A dropped turn frees its thread a moment later. */
  private static void awaitThread(Runnable task, ThreadPoolExecutor pool) {
    try {
      if (!pool.isShutdown() && pool.getQueue().offer(task, 2, TimeUnit.SECONDS)) {
        return;
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    throw new RejectedExecutionException("No HTTP thread is free");
  }

  /** Starts a request, whose first step is to read its head. */
  @Override
  public void execute(Runnable request) {
    Turn turn = new Turn();
    synchronized (this) {
      if (turns >= MAX_THREADS && !waiting.isEmpty()) {
        drop(waiting.iterator().next());
      }
      turns++;
      beginWait(turn, HEAD_TIMEOUT_S);
    }
    try {
      pool.execute(() -> run(turn, request));
    } catch (RejectedExecutionException e) {
      end(turn);
      throw e;
    }
  }

  private void run(Turn turn, Runnable request) {
    synchronized (this) {
      turn.thread = Thread.currentThread();
      if (turn.isDropped) {
        turn.thread.interrupt();
      }
    }
    current.set(turn);
    try {
      request.run();
    } finally {
      current.remove();
      end(turn);
      Thread.interrupted();
    }
  }

  private synchronized void end(Turn turn) {
    waiting.remove(turn);
    if (!turn.isDropped) {
      turns--;
    }
  }

  /**
   * Ends the calling thread's wait for its client. From here on it is not interrupted.
   *
   * @throws IOException if the client was dropped
   */
  synchronized void endWait() throws IOException {
    Turn turn = current.get();
    waiting.remove(turn);
    if (turn.isDropped) {
      Thread.interrupted();
      throw new InterruptedIOException("The client was too slow");
    }
  }

  /** Runs a read or write during which the client may be dropped. */
  <T> T transfer(Transfer<T> transfer) throws IOException {
    synchronized (this) {
      endWait();
      beginWait(current.get(), TRANSFER_TIMEOUT_S);
    }
    T result;
    try {
      result = transfer.run();
    } catch (IOException | RuntimeException | Error e) {
      endWait();
      throw e;
    }
    endWait();
    return result;
  }

  /** Lets the client be dropped while the server closes its connection, which may write to it. */
  synchronized void abandon() {
    Turn turn = current.get();
    if (turn.isDropped) {
      turn.thread.interrupt();
    } else {
      beginWait(turn, HEAD_TIMEOUT_S);
    }
  }

  /** Drops the clients whose time is up. */
  synchronized void dropOverdue() {
    long nowNanos = nanoTime.getAsLong();
    for (Turn turn : new ArrayList<>(waiting)) {
      if (nowNanos - turn.deadlineNanos >= 0) {
        drop(turn);
      }
    }
  }

  synchronized int waitingCount() {
    return waiting.size();
  }

  /** Drops all waiting clients, and lets the threads end. */
  void close() {
    pool.shutdown();
    synchronized (this) {
      new ArrayList<>(waiting).forEach(this::drop);
    }
    try {
      pool.awaitTermination(5, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void beginWait(Turn turn, long timeoutS) {
    turn.deadlineNanos = nanoTime.getAsLong() + TimeUnit.SECONDS.toNanos(timeoutS);
    waiting.add(turn);
  }

  private void drop(Turn turn) {
    waiting.remove(turn);
    turn.isDropped = true;
    turns--;
    if (turn.thread != null) {
      turn.thread.interrupt();
    }
  }
}
