package io.tidelog.protocol;

import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/**
 * Threads for the parts of requests that would hold up an event loop. They start on demand and end
 * when idle. Thread-safe.
 *
 * <p>A connection has at most one task here at a time. That bounds the queue, and makes first come,
 * first served a round robin between connections. A long task checks {@link #shouldYield} between
 * its steps and submits the rest anew.
 */
public final class WorkerPool {
  private static final long IDLE_SECONDS = 30;
  private static final long SHUTDOWN_SECONDS = 60;

  private final long sliceNanos;
  private final ThreadPoolExecutor executor;

  private static final class Worker extends Thread {
    private long taskStartNanos;

    Worker(Runnable work, String name) {
      super(work, name);
      setDaemon(true);
    }
  }

  /** Work that was submitted. */
  public final class Task implements Runnable {
    private final Request request;
    private final Runnable work;
    private final Consumer<Throwable> onEnd;

    private Task(Request request, Runnable work, Consumer<Throwable> onEnd) {
      this.request = request;
      this.work = work;
      this.onEnd = onEnd;
    }

    @Override
    public void run() {
      long startNanos = System.nanoTime();
      ((Worker) Thread.currentThread()).taskStartNanos = startNanos;
      Throwable failure = null;
      try {
        work.run();
      } catch (Throwable thrown) {
        failure = thrown;
      }
      if (request.quota() != null) {
        request.quota().recordWorkerTime(System.nanoTime() - startNanos);
      }
      onEnd.accept(failure);
    }

    /** Removes the task from the queue. Returns false if it has started. */
    public boolean cancel() {
      return executor.remove(this);
    }
  }

  /**
   * @param sliceNanos how long a task runs at least before it yields
   */
  WorkerPool(String namePrefix, int threads, long sliceNanos) {
    this.sliceNanos = sliceNanos;
    AtomicInteger started = new AtomicInteger();
    executor =
        new ThreadPoolExecutor(
            threads,
            threads,
            IDLE_SECONDS,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            work -> new Worker(work, namePrefix + started.getAndIncrement()),
            new ThreadPoolExecutor.DiscardPolicy());
    executor.allowCoreThreadTimeOut(true);
  }

  /** Whether the caller is a thread of any worker pool. */
  public static boolean isCurrent() {
    return Thread.currentThread() instanceof Worker;
  }

  /**
   * Runs work for a request, and charges the time to the request's quota. After shutdown the work
   * is dropped.
   *
   * @param onEnd runs afterwards on the worker, with what the work threw or null
   */
  public Task submit(Request request, Runnable work, Consumer<Throwable> onEnd) {
    Task task = new Task(request, work, onEnd);
    executor.execute(task);
    return task;
  }

  /** Like {@link #submit}, but {@code onEnd} runs on the request's loop, unless that has ended. */
  public Task submitAndReturn(Request request, Runnable work, Consumer<Throwable> onEnd) {
    return submit(
        request,
        work,
        failure -> {
          try {
            request.loop().execute(() -> onEnd.accept(failure));
          } catch (RejectedExecutionException loopEnded) {
            // The connection closed with its loop.
          }
        });
  }

  /** Whether the calling task has had its time while others wait, or the pool shuts down. */
  public boolean shouldYield() {
    long startNanos = ((Worker) Thread.currentThread()).taskStartNanos;
    return executor.isShutdown() || (queued() > 0 && System.nanoTime() - startNanos >= sliceNanos);
  }

  /** The number of tasks that wait for a thread. */
  public int queued() {
    return executor.getQueue().size();
  }

  /** The number of threads that run a task. */
  public int busy() {
    return executor.getActiveCount();
  }

  /** The largest number of threads. */
  public int threads() {
    return executor.getMaximumPoolSize();
  }

  /** Drops the queued tasks, and waits for the running ones. An interrupt could fail an fsync. */
  void close() {
    executor.shutdown();
    executor.getQueue().clear();
    executor.shutdown(); // Ends the idle threads of a pool whose queue was not empty.
    try {
      executor.awaitTermination(SHUTDOWN_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
