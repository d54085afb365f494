package io.tidelog.bench.machine;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntFunction;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.SynchronizedHistogram;

/** Times the operations of one sample. The first one that fails ends the sample. */
final class Latencies {
  private final Histogram nanos = new SynchronizedHistogram(3);
  private final Duration span;

  /** An operation that returns when it is acknowledged. */
  @FunctionalInterface
  interface Operation {
    void run() throws Exception;
  }

  Latencies(Duration span) {
    this.span = span;
  }

  /** Counts from when each operation was due, so that a stall counts for all that it delays. */
  void atRate(int perSecond, IntFunction<CompletionStage<?>> send) throws Exception {
    int count = (int) (span.toMillis() * perSecond / 1000);
    Semaphore ended = new Semaphore(0);
    AtomicReference<Throwable> failed = new AtomicReference<>();
    long begunNs = System.nanoTime();
    for (int i = 0; i < count; i++) {
      long dueNs = begunNs + TimeUnit.SECONDS.toNanos(i) / perSecond;
      while (System.nanoTime() < dueNs) {
        LockSupport.parkNanos(dueNs - System.nanoTime());
      }
      send.apply(i)
          .whenComplete((result, failure) -> {
            failed.compareAndSet(null, failure);
            nanos.recordValue(System.nanoTime() - dueNs);
            ended.release();
          });
    }
    ended.acquire(count);
    if (failed.get() != null) {
      throw new IOException("An operation has failed", failed.get());
    }
  }

  /** Each client repeats its operation on a thread of its own. */
  void backToBack(List<Operation> clients) throws Exception {
    long endNs = System.nanoTime() + span.toNanos();
    List<Callable<Void>> loops = new ArrayList<>();
    for (Operation client : clients) {
      loops.add(() -> {
        while (System.nanoTime() < endNs) {
          time(client);
        }
        return null;
      });
    }
    ExecutorService threads = Executors.newFixedThreadPool(clients.size());
    try {
      for (Future<Void> loop : threads.invokeAll(loops)) {
        loop.get();
      }
    } finally {
      threads.shutdown();
    }
  }

  void time(Operation operation) throws Exception {
    long begunNs = System.nanoTime();
    operation.run();
    nanos.recordValue(System.nanoTime() - begunNs);
  }

  Duration span() {
    return span;
  }

  long count() {
    return nanos.getTotalCount();
  }

  double percentileMs(double percent) {
    return nanos.getValueAtPercentile(percent) / 1e6;
  }
}
