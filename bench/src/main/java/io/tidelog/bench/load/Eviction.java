package io.tidelog.bench.load;

import io.tidelog.bench.run.PageCache;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/** Makes the segments of one broker cold before each sample. */
final class Eviction {
  /**
   * Tidelog takes what it has loaded in the last two seconds for cached, and a consumer that
   * catches up reads nothing that recent.
   */
  private static final Duration PAUSE = Duration.ofSeconds(2);

  private long lastUseNanos;

  /** The broker has just written or read the segments. */
  void used() {
    lastUseNanos = System.nanoTime();
  }

  void evict(List<Path> segments) throws IOException, InterruptedException {
    long due = lastUseNanos + PAUSE.toNanos();
    while (System.nanoTime() - due < 0) {
      LockSupport.parkNanos(due - System.nanoTime());
    }
    PageCache.evict(segments);
  }
}
