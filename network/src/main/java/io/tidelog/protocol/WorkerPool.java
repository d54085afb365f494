package io.tidelog.protocol;

import io.tidelog.storage.runtime.Platform;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Threads for the parts of requests that would hold up an event loop. They start on demand and end
 * when idle. Thread-safe.
 *
 * <p>A connection has at most one task here at a time. That bounds the queue, and makes first come,
 * first served a round robin between connections. A long task checks {@link #shouldYield} between
 * its steps and submits the rest anew. Only {@link Forks} and read-ahead add to that, on
 * {@linkplain #spareThreads spare threads}.
 */
public final class WorkerPool {

  private static final long SHUTDOWN_SECONDS = 60;

  /** The task that this thread runs, if any. */
  private static final ThreadLocal<Task> RUNNING = new ThreadLocal<>();

  private final Platform platform;
  private final long sliceNanos;
  private final Platform.Pool executor;
  private volatile int threads;

  /** Work that was submitted. */
  public final class Task implements Runnable {
    private final Request request;
    private final Runnable work;
    private final Consumer<Throwable> onEnd;
    private long startNanos;

    private Task(Request request, Runnable work, Consumer<Throwable> onEnd) {
      this.request = request;
      this.work = work;
      this.onEnd = onEnd;
    }

    @Override
    public void run() {
      startNanos = platform.nanoTime();
      RUNNING.set(this);
      try {
        runAndReport();
      } finally {
        RUNNING.set(null);
      }
    }

    private void runAndReport() {
      Throwable failure = null;
      try {
        work.run();
      } catch (Throwable thrown) {
        failure = thrown;
      }
      if (request.quota() != null) {
        request.quota().recordWorkerTime(platform.nanoTime() - startNanos);
      }
      onEnd.accept(failure);
    }

    /** Removes the task from the queue. Returns false if it has started. */
    public boolean cancel() {
      return executor.remove(this);
    }
  }

  /** Steps of one task that may run at the same time. Only that task's thread uses this. */
  public final class Forks implements AutoCloseable {
    /** The newest first, since it is the least likely to have started. */
    private final Deque<Fork> forks = new ArrayDeque<>();

    private Forks() {}

    /** Starts the step on a spare thread, or else runs it. */
    public void fork(Runnable step) {
      if (spareThreads() == 0) {
        step.run();
        return;
      }
      Fork fork = new Fork(step);
      forks.push(fork);
      execute(fork::runOnce);
    }

    /** Like that of the pool, but a step that an idle thread is about to take is no reason. */
    public boolean shouldYield() {
      return WorkerPool.this.shouldYield() && (forks.isEmpty() || isNeeded());
    }

    /**
     * Returns or throws only when all steps have ended. It runs those that no thread has started,
     * so it never waits for a free thread.
     */
    @Override
    public void close() {
      forks.forEach(Fork::runOnce);
      for (Fork fork : forks) {
        if (fork.failure != null) {
          throw new CompletionException(fork.failure);
        }
      }
    }
  }

  private static final class Fork {
    private final Runnable step;
    private boolean hasRun;
    private Throwable failure;

    Fork(Runnable step) {
      this.step = step;
    }

    synchronized void runOnce() {
      if (!hasRun) {
        hasRun = true;
        try {
          step.run();
        } catch (Throwable thrown) {
          failure = thrown;
        }
      }
    }
  }

  /**
   * @param sliceNanos how long a task runs at least before it yields
   */
  WorkerPool(Platform platform, String namePrefix, int threads, long sliceNanos) {
    this.platform = platform;
    this.threads = threads;
    this.sliceNanos = sliceNanos;
    this.executor = platform.newPool(namePrefix, threads);
  }

  /** Whether the caller is a thread of any worker pool. */
  public static boolean isCurrent() {
    return RUNNING.get() != null;
  }

  /**
   * Runs work for a request, and charges the time to the request's quota. After shutdown the work
   * is dropped.
   *
   * @param onEnd runs afterwards on the worker, with what the work threw or null
   */
  public Task submit(Request request, Runnable work, Consumer<Throwable> onEnd) {
    Task task = new Task(request, work, onEnd);
    execute(task);
    return task;
  }

  private void execute(Runnable task) {
    try {
      executor.execute(task);
    } catch (RejectedExecutionException shutDown) {
      // The connection has closed with its listener.
    }
  }

  /** For the calling task. Its quota pays for the time until all steps have ended. */
  public Forks newForks() {
    return new Forks();
  }

  /** Runs the stages of a request's future, which catch what they throw. */
  public Executor executorFor(Request request) {
    return stage -> submit(request, stage, failure -> {});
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
    long startNanos = RUNNING.get().startNanos;
    return executor.isShutdown()
        || (queued() > 0 && platform.nanoTime() - startNanos >= sliceNanos);
  }

  /** Whether a task waits although all threads are busy, or the pool shuts down. */
  public boolean isNeeded() {
    return executor.isShutdown() || busy() + queued() > threads;
  }

  /** The number of tasks that wait for a thread. */
  public int queued() {
    return executor.getQueue().size();
  }

  /** The number of threads that run a task. */
  public int busy() {
    return executor.getActiveCount();
  }

  /** The threads that optional work may take now. Half of the pool is left to other requests. */
  public int spareThreads() {
    return Math.max(0, threads / 2 - busy() - queued());
  }

  /** The largest number of threads. */
  public int threads() {
    return threads;
  }

  void resize(int threads) {
    this.threads = threads;
    executor.resize(threads);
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
