package io.tidelog.tiered.log;

import io.tidelog.storage.view.LogSlice;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Keeps a remote read going when its fetch has ended, for the next fetch of the same records. A
 * store may be slower than a fetch's wait, and each retry would otherwise begin anew and take
 * another thread. Thread-safe.
 */
final class AbandonedReads {
  private static final long KEEP_MS = 10_000;

  private final ScheduledExecutorService timer;
  private final Map<Object, Abandoned> reads = new HashMap<>();

  private record Abandoned(CompletableFuture<LogSlice> read, Future<?> expiry) {}

  AbandonedReads(ScheduledExecutorService timer) {
    this.timer = timer;
  }

  /**
   * Continues an abandoned read, or begins a new one.
   *
   * @param key equal for reads with the same result
   * @param begin starts a read, which releases its slice itself if it is cancelled
   */
  CompletableFuture<LogSlice> read(Object key, Supplier<CompletableFuture<LogSlice>> begin) {
    CompletableFuture<LogSlice> read = adopt(key).orElseGet(begin);
    CompletableFuture<LogSlice> result = new CompletableFuture<>();
    CompletableFuture<?> unusedEnd =
        result.whenComplete((slice, failure) -> {
          if (result.isCancelled()) {
            abandon(key, read);
          }
        });
    CompletableFuture<?> unused =
        read.whenComplete((slice, failure) -> {
          if (failure == null) {
            result.complete(slice);
          } else {
            result.completeExceptionally(failure);
          }
        });
    return result;
  }

  private synchronized Optional<CompletableFuture<LogSlice>> adopt(Object key) {
    Abandoned found = reads.remove(key);
    if (found == null) {
      return Optional.empty();
    }
    found.expiry.cancel(false);
    return Optional.of(found.read);
  }

  private synchronized void abandon(Object key, CompletableFuture<LogSlice> read) {
    try {
      if (!reads.containsKey(key)) {
        Future<?> expiry =
            timer.schedule(
                () -> adopt(key).ifPresent(AbandonedReads::drop), KEEP_MS, TimeUnit.MILLISECONDS);
        reads.put(key, new Abandoned(read, expiry));
        return;
      }
    } catch (RejectedExecutionException closed) {
      // No fetch will follow.
    }
    drop(read);
  }

  private static void drop(CompletableFuture<LogSlice> read) {
    if (!read.cancel(false) && !read.isCompletedExceptionally()) {
      read.join().release();
    }
  }
}
