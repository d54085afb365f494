package io.tidelog.bench.growth;

import io.tidelog.bench.growth.Items.Operation;
import io.tidelog.bench.load.Serving;
import io.tidelog.bench.result.Comparison;
import io.tidelog.bench.result.Figure;
import io.tidelog.bench.result.Report;
import io.tidelog.bench.run.Checkout;
import io.tidelog.bench.run.Plan;
import io.tidelog.bench.run.Scratch;
import io.tidelog.bench.server.Server;
import io.tidelog.bench.server.TidelogServer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Measures a broker with 10 N items beside one with N. The cost per item may grow by half. */
public final class GrowthBench {
  private static final int FACTOR = 10;
  private static final double MAX_RATIO = 1.5;

  private static final int WARM_UP_PAIRS = 5;
  private static final Duration SPAN = Duration.ofMillis(500);

  private static final Figure HEAP = Figure.of("live heap", "B/item");

  private final Server tidelog;
  private final boolean isTrial;
  private final Report report;

  private GrowthBench(Server tidelog, boolean isTrial, Report report) {
    this.tidelog = tidelog;
    this.isTrial = isTrial;
    this.report = report;
  }

  /** Measures, and returns the exit code. */
  public static int run(List<String> arguments) throws Exception {
    List<String> names = new ArrayList<>(arguments);
    boolean isTrial = names.remove("try");
    List<String> known = Items.ALL.stream().map(Items::name).toList();
    if (!known.containsAll(names)) {
      System.err.println("unknown arguments " + names + "; expected try or some of " + known);
      return 2;
    }
    Report report = Report.begin(Checkout.JAVA, "growth: 10 N items beside N");
    GrowthBench bench = new GrowthBench(new TidelogServer(Checkout.LAUNCHER), isTrial, report);
    for (Items items : Items.ALL) {
      if (names.isEmpty() || names.contains(items.name())) {
        try {
          bench.measure(items);
        } catch (Exception e) {
          report.failed(items.name(), e);
        }
      }
    }
    if (!isTrial && !report.isEmpty()) {
      report.write(Checkout.RESULTS, "growth");
    }
    return report.isWhole() ? 0 : 1;
  }

  private void measure(Items items) throws Exception {
    int count = isTrial ? 20 : items.count();
    String load = items.name() + "-" + FACTOR * count;
    try (Scratch scratch = new Scratch();
        Serving large = Serving.start(tidelog, scratch.folder("large"), Plan.FULL);
        Serving small = Serving.start(tidelog, scratch.folder("small"), Plan.FULL)) {
      Filled many = fill(large, items, count / 5, FACTOR * count);
      Filled few = fill(small, items, count / 5, count);
      add(load, HEAP, List.of(many.heapBytesPerItem()), List.of(few.heapBytesPerItem()));
      for (int i = 0; i < many.operations().size(); i++) {
        compare(
            load, items.pairs(), large, many.operations().get(i), small, few.operations().get(i));
      }
    }
  }

  private record Filled(List<Operation> operations, double heapBytesPerItem) {}

  /** Creates some items before the heap is first measured, so that fixed costs do not count. */
  private static Filled fill(Serving broker, Items items, int first, int count) throws Exception {
    items.creator().create(broker, first);
    broker.awaitIdle();
    double beforeKiB = broker.server().figures().liveHeapKiB();
    List<Operation> operations = items.creator().create(broker, count);
    broker.awaitIdle();
    double grownKiB = broker.server().figures().liveHeapKiB() - beforeKiB;
    return new Filled(operations, grownKiB * 1024 / count);
  }

  private void compare(
      String load, int measured, Serving large, Operation onLarge, Serving small, Operation onSmall)
      throws Exception {
    List<Double> many = new ArrayList<>();
    List<Double> few = new ArrayList<>();
    int warmUp = isTrial ? 0 : WARM_UP_PAIRS;
    int pairs = warmUp + (isTrial ? 1 : measured);
    for (int i = 0; i < pairs; i++) {
      if (i % 2 == 0) {
        many.add(microsPerOperation(large, onLarge));
      }
      few.add(microsPerOperation(small, onSmall));
      if (i % 2 == 1) {
        many.add(microsPerOperation(large, onLarge));
      }
    }
    add(
        load,
        Figure.of(onLarge.name(), "us CPU"),
        many.subList(warmUp, pairs),
        few.subList(warmUp, pairs));
  }

  /** Includes the background work that the operations cause, such as the flush after a roll. */
  private static double microsPerOperation(Serving broker, Operation operation) throws Exception {
    double before = broker.cpuSeconds();
    long done = operation.run().run(SPAN);
    broker.awaitIdle();
    return (broker.cpuSeconds() - before) * 1e6 / done;
  }

  private void add(String load, Figure figure, List<Double> many, List<Double> few) {
    report.add(new Comparison(load, figure.besideBaseline().atMost(MAX_RATIO), many, few));
  }
}
