package io.tidelog.bench.load;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.LongConsumer;

/** Runs several clients at once, each on a thread of its own. */
final class Clients {
  private Clients() {}

  /** The clients' results, in order. */
  static <T> List<T> runAll(List<Callable<T>> clients) throws Exception {
    ExecutorService threads = Executors.newFixedThreadPool(clients.size());
    try {
      List<T> results = new ArrayList<>();
      for (Future<T> each : threads.invokeAll(clients)) {
        results.add(each.get());
      }
      return results;
    } finally {
      threads.shutdownNow();
    }
  }

  /** A client that calls an operation with 1, 2, 3 and so on, and returns the last number. */
  static Callable<Long> repeat(Duration span, LongConsumer operation) {
    return () -> {
      long end = System.nanoTime() + span.toNanos();
      long count = 0;
      while (System.nanoTime() < end) {
        operation.accept(++count);
      }
      return count;
    };
  }
}
