package io.tidelog.bench.console;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** Requests some paths of the console at a fixed rate, in the background. */
final class Poller implements AutoCloseable {
  private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
  private volatile IOException failure;

  Poller(TidelogWithConsole console, List<String> paths, Duration period) {
    Runnable round =
        () -> {
          try {
            for (String path : paths) {
              console.get(path);
            }
          } catch (IOException e) {
            failure = e;
            throw new UncheckedIOException(e);
          }
        };
    Future<?> unused = thread.scheduleAtFixedRate(round, 0, period.toNanos(), TimeUnit.NANOSECONDS);
  }

  /** Waits for the current round, and throws if any request failed. */
  @Override
  public void close() throws IOException {
    thread.shutdown();
    try {
      if (!thread.awaitTermination(1, TimeUnit.MINUTES)) {
        throw new IOException("The console did not respond for a minute");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    if (failure != null) {
      throw failure;
    }
  }
}
