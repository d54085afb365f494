package io.tidelog.bench;

import io.tidelog.bench.life.Start;
import io.tidelog.bench.result.Comparison;
import io.tidelog.bench.result.Figure;
import io.tidelog.bench.result.Report;
import io.tidelog.bench.run.Load;
import io.tidelog.bench.run.Pairs;
import io.tidelog.bench.run.Plan;
import io.tidelog.bench.run.Scratch;
import io.tidelog.bench.server.RunningServer;
import io.tidelog.bench.server.Server;
import io.tidelog.bench.server.TidelogServer;
import io.tidelog.bench.verify.VerifyBench;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Measures this checkout beside another checkout of Tidelog, to show that a change did not slow
 * down produce, fetch, startup or {@code verify}.
 */
public final class Baseline {
  private static final double MAX_RATIO = 1.05;
  private static final List<String> LOADS = List.of("produce-1k", "produce-16k", "fetch-16k");
  private static final Set<String> FIGURES =
      Set.of("broker CPU", "first record", "resident", "shallow", "deep");

  /** More and shorter pairs than beside Kafka, because the difference to detect is small. */
  private static final Plan PLAN =
      new Plan(
          "baseline",
          11,
          new Plan.Times(Duration.ofSeconds(6), Duration.ofMillis(500), Duration.ZERO),
          Plan.FULL.sizes());

  /** Two processes of one build can differ by 5 %, so each round has new ones. */
  private static final int ROUNDS = 3;

  private Baseline() {}

  /**
   * Measures.
   *
   * @param args this checkout's launcher, its Java, the directory for results, the other launcher,
   *     and optionally {@code broker} to leave out {@code verify}
   */
  public static void main(String[] args) throws Exception {
    RunningServer.killAllAtExit();
    Path launcher = Path.of(args[0]);
    Path otherLauncher = Path.of(args[3]);
    Server current = new TidelogServer(launcher);
    Server other = new TidelogServer(otherLauncher);
    Report report =
        Report.begin(
            Path.of(args[1]), "baseline, " + ROUNDS + " rounds of " + PLAN.pairs() + " pairs");
    Map<String, Comparison> rows = new LinkedHashMap<>();
    for (int round = 0; round < ROUNDS; round++) {
      for (Comparison row : measureLoads(current, other)) {
        rows.merge(row.load() + row.figure(), row, Comparison::plus);
      }
    }
    add(report, List.copyOf(rows.values()));
    if (!List.of(args).contains("broker")) {
      add(report, VerifyBench.beside(launcher, otherLauncher));
    }
    report.write(Path.of(args[2]), PLAN.name());
    System.exit(0);
  }

  private static List<Comparison> measureLoads(Server current, Server other) throws Exception {
    List<Comparison> rows = new ArrayList<>(new Pairs(PLAN).run(new Start(), current, other));
    try (Scratch scratch = new Scratch();
        RunningServer ours = RunningServer.startNew(current, scratch.folder("current"));
        RunningServer theirs = RunningServer.startNew(other, scratch.folder("baseline"))) {
      for (Load.OfRequests load : Choice.of(LOADS, PLAN).ofRequests()) {
        rows.addAll(new Pairs(PLAN).run(load, ours, theirs));
      }
    }
    return rows;
  }

  private static void add(Report report, List<Comparison> rows) {
    for (Comparison row : rows) {
      Figure figure = row.figure();
      if (figure.against() != Figure.Against.FLOOR && FIGURES.contains(figure.name())) {
        report.add(
            new Comparison(
                row.load(), figure.besideBaseline().atMost(MAX_RATIO), row.ours(), row.theirs()));
      }
    }
  }
}
