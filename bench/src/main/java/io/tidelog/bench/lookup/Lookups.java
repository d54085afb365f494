package io.tidelog.bench.lookup;

import com.sun.management.ThreadMXBean;
import io.tidelog.bench.run.PageCache;
import io.tidelog.storage.filecache.FileCache;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.jspecify.annotations.NullMarked;

/**
 * The measurements on one Java. Both engines run in this JVM in turn, and every result is checked.
 * Each pair prints a line: the load, then the time and the garbage of Tidelog and of Kafka.
 */
@NullMarked
final class Lookups {
  static final String PAIR = "pair\t";

  private static final int MOST_THREADS = 4;
  private static final int PAIRS = 7;
  private static final int LOOKUPS = 20_000;
  private static final int COLD_PAIRS = 3;
  private static final int COLD_LOOKUPS = 400;

  /** A broker has far more. */
  private static final int DESCRIPTORS = 1024;

  /** The name of a size has the bytes of its indexes. */
  enum Size {
    USUAL("1m-usual", Segments.usual(), DESCRIPTORS),
    SMALL("5m", Segments.dense(1), DESCRIPTORS),
    MEDIUM("100m", Segments.dense(20), DESCRIPTORS),
    LARGE("1g", Segments.dense(205), DESCRIPTORS),
    FEW_DESCRIPTORS("1g-256fd", Segments.dense(205), FileCache.DEFAULT_OPEN_SEGMENTS),
    COLD("100m-cold", Segments.dense(20), DESCRIPTORS);

    final String label;
    final int descriptors;

    @SuppressWarnings("ImmutableEnumChecker") // a record of values
    final Segments data;

    Size(String label, Segments data, int descriptors) {
      this.label = label;
      this.data = data;
      this.descriptors = descriptors;
    }
  }

  private enum Key {
    OFFSET,
    TIME
  }

  /** For one lookup: the wall time of all threads together, and the allocated bytes. */
  private record Cost(double micros, double bytes) {}

  private final ExecutorService pool = Executors.newFixedThreadPool(MOST_THREADS);
  private final SplittableRandom seeds = new SplittableRandom(1);

  private Lookups() {}

  /** The arguments are names of {@link Size}. */
  public static void main(String[] args) throws Exception {
    Lookups lookups = new Lookups();
    try {
      for (String name : args) {
        Size size = Size.valueOf(name);
        for (Key key : Key.values()) {
          if (size == Size.COLD) {
            lookups.cold(size, key);
          } else {
            lookups.cached(size, key);
          }
        }
      }
    } finally {
      lookups.pool.shutdown();
    }
  }

  private void cached(Size size, Key key) throws Exception {
    try (Engine ours = new Engine.Tidelog(size.data, size.descriptors);
        Engine kafka = new Engine.Kafka(size.data)) {
      int warmUp = 150_000 + 2000 * size.data.count();
      run(ours, size, key, 2, warmUp);
      run(kafka, size, key, 2, warmUp);
      for (int threads : size == Size.FEW_DESCRIPTORS ? List.of(1) : List.of(1, MOST_THREADS)) {
        for (int pair = 0; pair < PAIRS; pair++) {
          Cost first = run(pair % 2 == 0 ? ours : kafka, size, key, threads, LOOKUPS);
          Cost second = run(pair % 2 == 0 ? kafka : ours, size, key, threads, LOOKUPS);
          print(size, key, threads, pair % 2 == 0 ? first : second, pair % 2 == 0 ? second : first);
        }
      }
    }
  }

  /** The first lookups after a restart, when no file is in the page cache. */
  private void cold(Size size, Key key) throws Exception {
    for (int threads : List.of(1, MOST_THREADS)) {
      for (int pair = 0; pair < COLD_PAIRS; pair++) {
        Cost ours = cold(size, key, threads, () -> new Engine.Tidelog(size.data, size.descriptors));
        print(
            size, key, threads, ours, cold(size, key, threads, () -> new Engine.Kafka(size.data)));
      }
    }
  }

  private Cost cold(Size size, Key key, int threads, Callable<Engine> opener) throws Exception {
    PageCache.evict(size.data.files());
    try (Engine engine = opener.call()) {
      return run(engine, size, key, threads, COLD_LOOKUPS);
    }
  }

  private static void print(Size size, Key key, int threads, Cost ours, Cost kafka) {
    String load = "%s-%s-%dt".formatted(key == Key.TIME ? "time" : "offset", size.label, threads);
    System.out.println(
        PAIR
            + load
            + '\t'
            + ours.micros
            + '\t'
            + kafka.micros
            + '\t'
            + ours.bytes
            + '\t'
            + kafka.bytes);
  }

  private Cost run(Engine engine, Size size, Key key, int threads, int lookups) throws Exception {
    int batchBytes = (int) (Files.size(size.data.files().get(0)) / size.data.batches());
    List<Callable<Long>> work = new ArrayList<>();
    for (int i = 0; i < threads; i++) {
      SplittableRandom random = seeds.split();
      work.add(() -> search(engine, size.data, batchBytes, key, random, lookups / threads));
    }
    long beforeNs = System.nanoTime();
    long bytes = 0;
    for (Future<Long> each : pool.invokeAll(work)) {
      bytes += each.get();
    }
    return new Cost(
        (double) (System.nanoTime() - beforeNs) / 1e3 / lookups, (double) bytes / lookups);
  }

  /** Returns the allocated bytes. */
  private static long search(
      Engine engine, Segments data, int batchBytes, Key key, SplittableRandom random, int lookups)
      throws IOException {
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long before = threads.getCurrentThreadAllocatedBytes();
    for (int i = 0; i < lookups; i++) {
      long offset = random.nextLong(data.endOffset());
      int segment = (int) (offset / data.batches());
      boolean isRight =
          key == Key.OFFSET
              ? engine.positionOf(segment, offset) == offset % data.batches() * batchBytes
              : engine.offsetAt(segment, Segments.FIRST_MS + offset) == offset;
      if (!isRight) {
        throw new IllegalStateException(engine + " did not find offset " + offset + " by " + key);
      }
    }
    return threads.getCurrentThreadAllocatedBytes() - before;
  }
}
