package io.tidelog.bench;

import io.tidelog.bench.load.Serving;
import io.tidelog.bench.result.Comparison;
import io.tidelog.bench.result.Figure;
import io.tidelog.bench.result.Report;
import io.tidelog.bench.result.Sample;
import io.tidelog.bench.run.Checkout;
import io.tidelog.bench.run.Plan;
import io.tidelog.bench.run.Scratch;
import io.tidelog.bench.server.ChangedCommand;
import io.tidelog.bench.server.KafkaServer;
import io.tidelog.bench.server.Server;
import io.tidelog.bench.server.TidelogServer;
import io.tidelog.bench.wire.Pipeline;
import io.tidelog.bench.wire.StoredState;
import io.tidelog.bench.wire.StoredState.Kind;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;

/** Fills equal heaps with one kind of state, until Kafka runs out of memory and Tidelog rejects. */
public final class CapacityBench {
  private static final int DEFAULT_HEAP_MIB = 256;
  private static final int PARTITIONS = 100;
  private static final int CONNECTIONS = 16;
  private static final int DEPTH = 64;
  private static final int REQUESTS_PER_ROUND = 256;

  /** The heap is measured after this many items, and after three times as many. */
  private static final int FIRST_ITEMS = 25_000;

  /** A broker that grows by less than a thousandth in this time only collects garbage. */
  private static final int STALL_SECONDS = 20;

  private static final Figure CAPACITY = Figure.of("capacity", "items").atLeast(0.8);
  private static final Figure PER_ITEM = Figure.of("live heap", "B/item");
  private static final Figure FIXED = Figure.of("heap without items", "MiB");

  private enum Outcome {
    REJECTS,
    RUNS_OUT_OF_MEMORY
  }

  private CapacityBench() {}

  /** Measures, and returns the exit code. */
  public static int run(List<String> arguments) throws Exception {
    List<String> names = new ArrayList<>(arguments);
    boolean hasHeap = !names.isEmpty() && names.get(0).matches("\\d+");
    int heapMiB = hasHeap ? Integer.parseInt(names.remove(0)) : DEFAULT_HEAP_MIB;
    List<String> known = Stream.of(Kind.values()).map(CapacityBench::name).toList();
    if (!known.containsAll(names)) {
      System.err.println("unknown arguments " + names + "; expected MiB, then some of " + known);
      return 2;
    }
    Path java = Checkout.JAVA;
    // Otherwise the serial collector leaves garbage in place, which would count as live heap.
    Server compacting =
        ChangedCommand.withVariable(
            new TidelogServer(Checkout.LAUNCHER), "_JAVA_OPTIONS", "-XX:MarkSweepDeadRatio=0");
    Server tidelog = ChangedCommand.withVariable(compacting, "TIDELOG_HEAP", heapMiB + "m");
    // This variable overrides the command line.
    Server kafka =
        ChangedCommand.withVariable(
            new KafkaServer(java, System.getProperty("java.class.path")),
            "_JAVA_OPTIONS",
            "-Xms" + heapMiB + "m -Xmx" + heapMiB + "m -XX:+ExitOnOutOfMemoryError");
    Report report = Report.begin(java, "capacity of a heap of " + heapMiB + " MiB");
    for (Kind kind : Kind.values()) {
      if (names.isEmpty() || names.contains(name(kind))) {
        try {
          Sample theirs = measure(kafka, kind, Outcome.RUNS_OUT_OF_MEMORY);
          Sample ours = measure(tidelog, kind, Outcome.REJECTS);
          for (Figure figure : List.of(CAPACITY, PER_ITEM, FIXED)) {
            report.add(
                new Comparison(
                    name(kind),
                    figure,
                    List.of(ours.value(figure)),
                    List.of(theirs.value(figure))));
          }
        } catch (Exception e) {
          report.failed(name(kind), e);
        }
      }
    }
    if (!report.isEmpty()) {
      report.write(Checkout.RESULTS, "capacity");
    }
    return report.isWhole() ? 0 : 1;
  }

  private static String name(Kind kind) {
    return kind.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  private static Sample measure(Server server, Kind kind, Outcome expected) throws Exception {
    try (Scratch scratch = new Scratch();
        Serving broker = Serving.start(server, scratch.folder("broker"), Plan.FULL)) {
      StoredState state = new StoredState(kind, broker.topic(PARTITIONS));
      state.begin(broker.connect(1).get(0));
      long few = fill(broker, state, FIRST_ITEMS);
      double fewKiB = broker.server().figures().liveHeapKiB();
      long many = fill(broker, state, 3 * FIRST_ITEMS);
      if (many == few) {
        throw new IOException(server.name() + " rejects after only " + few + " items");
      }
      double itemKiB = (broker.server().figures().liveHeapKiB() - fewKiB) / (many - few);
      Outcome outcome = exhaust(broker, state);
      if (outcome != expected) {
        throw new IOException(server.name() + " " + outcome + " at " + state.accepted() + " items");
      }
      if (outcome == Outcome.REJECTS) {
        state.continueFirstClient(broker.connect(1).get(0));
      }
      return new Sample()
          .with(CAPACITY, (double) state.accepted())
          .with(PER_ITEM, itemKiB * 1024)
          .with(FIXED, (fewKiB - few * itemKiB) / 1024);
    }
  }

  /** Adds items until the broker has that many or rejects one. Returns how many it has. */
  private static long fill(Serving broker, StoredState state, long items) throws IOException {
    while (state.accepted() < items && !state.isRejected()) {
      new Pipeline(broker.connect(CONNECTIONS), state, DEPTH)
          .run(Duration.ofMinutes(1), REQUESTS_PER_ROUND);
    }
    return state.accepted();
  }

  private static Outcome exhaust(Serving broker, StoredState state) throws Exception {
    FutureTask<Long> filling = new FutureTask<>(() -> fill(broker, state, Long.MAX_VALUE));
    new Thread(filling, "fill").start();
    while (true) {
      long before = state.accepted();
      try {
        filling.get(STALL_SECONDS, TimeUnit.SECONDS);
        return Outcome.REJECTS;
      } catch (TimeoutException stillFilling) {
        if (state.accepted() - before < before / 1000) {
          return Outcome.RUNS_OUT_OF_MEMORY;
        }
      } catch (ExecutionException e) {
        if (broker.server().hasLogged("OutOfMemoryError: ")) {
          return Outcome.RUNS_OUT_OF_MEMORY;
        }
        throw e;
      }
    }
  }
}
