package io.tidelog.backup.client;

import io.tidelog.storage.pace.Backoff;
import java.io.IOException;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Repeats work on a source after leader changes, for as long as it makes progress.
 *
 * @param listener gets each reason once
 */
public record Retries(SourceCluster cluster, Fetcher fetcher, Consumer<String> listener) {
  private static final long FIRST_PAUSE_MS = 100;
  private static final long MAX_PAUSE_MS = 2000;

  /** With the default timeout, long enough for the source to replace a killed broker. */
  private static final int TIMEOUTS_WITHOUT_PROGRESS = 4;

  /** Begins with a new cut. */
  public interface Step<T> {
    T run() throws IOException;
  }

  public <T> T run(Step<T> step) throws IOException {
    long patienceNs =
        TimeUnit.MILLISECONDS.toNanos(TIMEOUTS_WITHOUT_PROGRESS * cluster.timeoutMs());
    long deadlineNs = System.nanoTime() + patienceNs;
    Backoff backoff = new Backoff(FIRST_PAUSE_MS);
    Set<String> reasons = new HashSet<>();
    while (true) {
      long bytesBefore = fetcher.fetchedBytes();
      long beganNs = System.nanoTime();
      try {
        return step.run();
      } catch (SourceException e) {
        // New records of other partitions must not keep a hopeless copy going.
        boolean isNew = reasons.add(e.getMessage());
        boolean wasLong = System.nanoTime() - beganNs > patienceNs / 2;
        if (fetcher.fetchedBytes() > bytesBefore && (isNew || wasLong)) {
          deadlineNs = System.nanoTime() + patienceNs;
        }
        if (!e.isRetriable() || System.nanoTime() - deadlineNs > 0) {
          throw e;
        }
        if (isNew) {
          listener.accept(e.getMessage());
        }
        cluster.changeContact();
        Fetcher.pause(backoff.nextMs(MAX_PAUSE_MS));
      }
    }
  }
}
