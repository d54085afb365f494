package io.tidelog.storage.runtime;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;

/**
 * Runs tasks on a few threads. Closing waits for all tasks and rethrows the first failure. With one
 * thread, tasks run on the caller's thread.
 */
public final class ParallelWork implements AutoCloseable {
  private final ExecutorService pool;
  private final List<Future<?>> pieces = new ArrayList<>();

  /** A piece of work. */
  @FunctionalInterface
  public interface Piece {
    void run() throws IOException;
  }

  private ParallelWork(ExecutorService pool) {
    this.pool = pool;
  }

  public static ParallelWork start(Platform platform, int threads) {
    return new ParallelWork(threads <= 1 ? null : platform.newPool("tidelog-open", threads));
  }

  public void add(Piece piece) throws IOException {
    if (pool == null) {
      piece.run();
      return;
    }
    pieces.add(
        pool.submit(() -> {
          piece.run();
          return null;
        }));
  }

  @Override
  public void close() throws IOException {
    if (pool == null) {
      return;
    }
    pool.shutdown();
    Throwable failure = null;
    for (Future<?> piece : pieces) {
      Throwable outcome = await(piece);
      failure = failure == null ? outcome : failure;
    }
    if (failure instanceof IOException e) {
      throw e;
    }
    if (failure instanceof RuntimeException e) {
      throw e;
    }
    if (failure instanceof Error e) {
      throw e;
    }
  }

  private static Throwable await(Future<?> piece) {
    boolean interrupted = false;
    try {
      while (true) {
        try {
          piece.get();
          return null;
        } catch (InterruptedException e) {
          interrupted = true;
        } catch (ExecutionException e) {
          return e.getCause();
        }
      }
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
