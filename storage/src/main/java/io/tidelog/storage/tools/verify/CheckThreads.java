package io.tidelog.storage.tools.verify;

import java.io.IOException;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.Future;

/**
 * The threads of one verification. A task may submit other tasks and wait for them; meanwhile its
 * thread runs those that have not started. With one thread, tasks run on the caller's thread.
 * {@link #close} cancels unfinished tasks.
 */
final class CheckThreads implements AutoCloseable {
  private final int count;
  private final ForkJoinPool others;

  CheckThreads(int count) {
    this.count = count;
    this.others = count == 1 ? null : new ForkJoinPool(count);
  }

  /** A task's result. Getting it waits for the task. */
  @FunctionalInterface
  interface Result<T> {
    T get() throws IOException;
  }

  /** The number of threads. */
  int count() {
    return count;
  }

  <T> Result<T> submit(Callable<T> task) {
    if (others == null) {
      return () -> call(task);
    }
    Future<T> future = others.submit(task);
    return () -> await(future);
  }

  private static <T> T call(Callable<T> task) throws IOException {
    try {
      return task.call();
    } catch (Exception e) {
      throw ofTask(e);
    }
  }

  private static <T> T await(Future<T> future) throws IOException {
    try {
      return future.get();
    } catch (ExecutionException e) {
      throw ofTask(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("the check was interrupted", e);
    }
  }

  /** Unwraps the exception that a task threw. */
  private static IOException ofTask(Exception thrown) {
    for (Throwable cause = thrown; cause != null; cause = cause.getCause()) {
      if (cause instanceof IOException failed) {
        return failed;
      }
    }
    throw new IllegalStateException(thrown);
  }

  @Override
  public void close() {
    if (others != null) {
      others.shutdownNow();
    }
  }
}
