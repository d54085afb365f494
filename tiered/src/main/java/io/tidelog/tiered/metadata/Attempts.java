package io.tidelog.tiered.metadata;

import io.tidelog.storage.pace.Backoff;
import io.tidelog.storage.runtime.Platform;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.TimeoutException;

/** The metadata thread, and the retries of operations on it. */
final class Attempts implements Executor {
  private static final long GIVE_UP_MS = 30_000;
  private static final long ATTEMPT_MS = 10_000;
  private static final long FIRST_PAUSE_MS = 50;
  private static final long LONGEST_PAUSE_MS = 1_000;

  private final Platform platform;
  private final ScheduledExecutorService thread;
  private final Set<CompletableFuture<?>> pending = ConcurrentHashMap.newKeySet();
  private volatile boolean isClosed;

  Attempts(Platform platform) {
    this.platform = platform;
    this.thread = platform.newTimer("tidelog-remote-metadata");
  }

  @Override
  public void execute(Runnable work) {
    Future<?> unused = after(0, work);
  }

  private Future<?> after(long delayMs, Runnable work) {
    return thread.schedule(
        () -> {
          if (!isClosed) {
            work.run();
          }
        },
        delayMs,
        TimeUnit.MILLISECONDS);
  }

  /** A future that fails at close, unless it has completed. */
  <T> CompletableFuture<T> newResult() {
    CompletableFuture<T> result = new CompletableFuture<>();
    pending.add(result);
    CompletableFuture<?> unused = result.whenComplete((value, failure) -> pending.remove(result));
    if (isClosed) {
      fail(result);
    }
    return result;
  }

  /** Repeats an attempt until it succeeds or 30 seconds have passed. All runs on the thread. */
  <T> CompletableFuture<T> retrying(Supplier<CompletableFuture<T>> attempt) {
    CompletableFuture<T> result = newResult();
    long startNs = platform.nanoTime();
    execute(() -> run(attempt, result, startNs, new Backoff(FIRST_PAUSE_MS)));
    return result;
  }

  private <T> void run(
      Supplier<CompletableFuture<T>> attempt,
      CompletableFuture<T> result,
      long startNs,
      Backoff backoff) {
    CompletableFuture<?> unused =
        start(attempt)
            .whenCompleteAsync(
                (value, failure) -> {
                  if (failure == null) {
                    result.complete(value);
                  } else if (platform.nanoTime() - startNs >= GIVE_UP_MS * 1_000_000) {
                    result.completeExceptionally(cause(failure));
                  } else {
                    long pauseMs = backoff.nextMs(LONGEST_PAUSE_MS);
                    Future<?> unusedRetry =
                        after(pauseMs, () -> run(attempt, result, startNs, backoff));
                  }
                },
                this);
  }

  private <T> CompletableFuture<T> start(Supplier<CompletableFuture<T>> attempt) {
    CompletableFuture<T> started;
    try {
      started = attempt.get();
    } catch (RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
    if (started.isDone()) {
      return started;
    }
    Future<?> timeout =
        after(
            ATTEMPT_MS,
            () -> started.completeExceptionally(new TimeoutException("The request timed out.")));
    return started.whenComplete((value, failure) -> timeout.cancel(false));
  }

  static Throwable cause(Throwable failure) {
    return failure instanceof CompletionException ? failure.getCause() : failure;
  }

  private static void fail(CompletableFuture<?> result) {
    result.completeExceptionally(new IllegalStateException("The broker is shutting down."));
  }

  /** Does not interrupt the thread, because that would close the file that it uses. */
  void close() {
    isClosed = true;
    thread.shutdown();
    Set.copyOf(pending).forEach(Attempts::fail);
  }
}
