package io.tidelog.storage.journal;

import io.tidelog.storage.runtime.Scheduler;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * Has the logs of a lap sync their segments. The flushes are spread over some time, because the
 * rounds of the next lap would wait behind a burst of them. Thread-safe.
 */
@NullMarked
final class LapFlush {
  private final Journal.Host host;
  private final List<JournaledLog> logs;
  private final long begunMs;
  private final LongSupplier spreadMs;
  private final AtomicInteger next = new AtomicInteger();
  private final AtomicInteger chains;
  private final CompletableFuture<Boolean> result = new CompletableFuture<>();
  private volatile boolean hasFailed;

  private LapFlush(Journal.Host host, List<JournaledLog> logs, int atOnce, LongSupplier spreadMs) {
    this.host = host;
    this.logs = logs;
    this.begunMs = host.elapsedMs();
    this.spreadMs = spreadMs;
    this.chains = new AtomicInteger(atOnce);
  }

  /** Flushes every log, also after one has failed. The result says whether all have succeeded. */
  static CompletableFuture<Boolean> run(
      Journal.Host host, List<JournaledLog> logs, int atOnce, LongSupplier spreadMs) {
    LapFlush flush = new LapFlush(host, logs, atOnce, spreadMs);
    for (int i = 0; i < atOnce; i++) {
      flush.takeNext();
    }
    return flush.result;
  }

  private void takeNext() {
    int index = next.getAndIncrement();
    if (index >= logs.size()) {
      if (chains.decrementAndGet() == 0) {
        result.complete(!hasFailed);
      }
      return;
    }
    long earlyMs = begunMs + spreadMs.getAsLong() * index / logs.size() - host.elapsedMs();
    if (earlyMs > 0) {
      host.scheduler().lane(Scheduler.Lane.TIMERS).after(earlyMs, () -> flush(logs.get(index)));
    } else {
      flush(logs.get(index));
    }
  }

  private void flush(JournaledLog log) {
    CompletableFuture<Void> _ =
        log.flush()
            .whenComplete((_, failure) -> {
              if (failure != null) {
                hasFailed = true;
              }
              takeNext();
            });
  }
}
