package io.tidelog.bench.library;

import io.tidelog.bench.result.Comparison;
import io.tidelog.bench.result.Figure;
import io.tidelog.bench.result.Report;
import io.tidelog.bench.run.Checkout;
import io.tidelog.bench.run.Scratch;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;

/**
 * Runs each load on a new store of each kind, in turn and in one JVM, with values of 100 bytes. The
 * first round only warms up.
 */
public final class LibraryBench {
  private static final byte[] VALUE = new byte[100];
  private static final int BATCH = 100;
  private static final int THREADS = 16;
  private static final Figure CPU = Figure.of("CPU", "us/record");
  private static final Figure RATE = Figure.of("durable", "records/s");

  private enum Kind {
    TIDELOG(Store.Tidelog::new),
    FILE(Store.BareFile::new),
    ROCKSDB(Store.Rocks::new),
    SQLITE(Store.Sqlite::new),
    CHRONICLE(Store.Chronicle::new);

    @SuppressWarnings("ImmutableEnumChecker") // a constructor
    final Store.Opener opener;

    Kind(Store.Opener opener) {
      this.opener = opener;
    }
  }

  private enum Load {
    SINGLE(false, 100_000),
    BATCHES(false, 500_000),
    READ(false, 500_000),
    THREADS(true, 3_200),
    LONE(true, 1_000),
    /** Only Tidelog has asynchronous appends. The others append as in {@link #LONE}. */
    ASYNC(true, 1_000);

    final boolean isDurable;
    final int records;

    Load(boolean isDurable, int records) {
      this.isDurable = isDurable;
      this.records = records;
    }
  }

  private LibraryBench() {}

  /** Measures the named loads or else all, and returns the exit code. */
  public static int run(List<String> words) throws Exception {
    boolean isTry = words.contains("try");
    List<Load> named =
        words.stream().filter(word -> !word.equals("try")).map(LibraryBench::load).toList();
    new SplittableRandom(1).nextBytes(VALUE);
    int rounds = isTry ? 1 : 5;
    Report report = Report.begin(Checkout.JAVA, "library, %d rounds".formatted(rounds));
    for (Load load : named.isEmpty() ? List.of(Load.values()) : named) {
      Map<Kind, List<Double>> values = new LinkedHashMap<>();
      List<Kind> order = new ArrayList<>(List.of(Kind.values()));
      for (int round = isTry ? 1 : 0; round <= rounds; round++) {
        for (Kind kind : order) {
          int factor = load == Load.ASYNC && kind == Kind.TIDELOG ? 100 : 1;
          double value = sample(kind, load, load.records * factor / (isTry ? 10 : 1));
          if (round > 0) {
            values.computeIfAbsent(kind, unused -> new ArrayList<>()).add(value);
          }
        }
        Collections.reverse(order);
      }
      List<Double> ours = values.remove(Kind.TIDELOG);
      for (Kind peer : List.of(Kind.FILE, Kind.ROCKSDB, Kind.SQLITE, Kind.CHRONICLE)) {
        String name = (load + " " + peer).toLowerCase(Locale.ROOT);
        report.add(
            new Comparison(name, figure(load, peer).besideBaseline(), ours, values.get(peer)));
      }
    }
    if (!isTry) {
      report.write(Checkout.RESULTS, "library");
    }
    return 0;
  }

  private static Load load(String name) {
    return Stream.of(Load.values())
        .filter(load -> load.name().equalsIgnoreCase(name))
        .findFirst()
        .orElseThrow(() ->
            new IllegalArgumentException(
                "Unknown load %s: expected one of %s".formatted(name, List.of(Load.values()))));
  }

  private static Figure figure(Load load, Kind peer) {
    return switch (load) {
      case SINGLE -> peer == Kind.FILE ? CPU.atMost(1.3) : CPU;
      case BATCHES -> peer == Kind.FILE ? CPU : CPU.atMost(1);
      case READ -> CPU;
      case THREADS -> RATE.atLeast(2);
      case LONE -> RATE;
      case ASYNC -> RATE.atLeast(25);
    };
  }

  private static double sample(Kind kind, Load load, int records) throws Exception {
    try (Scratch scratch = new Scratch();
        Store store = kind.opener.open(scratch.folder("store"), load.isDurable)) {
      if (load == Load.READ) {
        run(Load.BATCHES, store, records);
      }
      System.gc();
      long cpuBeforeNs = cpuNs();
      long beforeNs = System.nanoTime();
      run(load, store, records);
      double value =
          load.isDurable
              ? records * 1e9 / (double) (System.nanoTime() - beforeNs)
              : (double) (cpuNs() - cpuBeforeNs) / 1e3 / records;
      long bytes = store.readAll();
      if (bytes != (long) records * VALUE.length) {
        throw new IllegalStateException(
            kind + " has " + bytes + " bytes of " + records + " records");
      }
      return value;
    }
  }

  /**
   * That of the calling thread, so it omits what a store and the collector do in the background.
   */
  private static long cpuNs() {
    return ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
  }

  private static void run(Load load, Store store, int records) throws Exception {
    switch (load) {
      case SINGLE, LONE -> append(store, records, 1);
      case BATCHES -> append(store, records, BATCH);
      case READ -> store.readAll();
      case ASYNC -> store.appendEach(VALUE, records);
      case THREADS -> {
        ExecutorService threads = Executors.newFixedThreadPool(THREADS);
        try {
          Callable<Integer> writer = () -> append(store, records / THREADS, 1);
          for (Future<Integer> each : threads.invokeAll(Collections.nCopies(THREADS, writer))) {
            each.get();
          }
        } finally {
          threads.shutdown();
        }
      }
    }
  }

  private static int append(Store store, int records, int atOnce) throws Exception {
    for (int i = 0; i < records; i += atOnce) {
      store.append(VALUE, atOnce);
    }
    return records;
  }
}
