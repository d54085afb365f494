package io.tidelog.bench;

import io.tidelog.bench.load.Neighbour;
import io.tidelog.bench.load.NeighbourLoad;
import io.tidelog.bench.load.Serving;
import io.tidelog.bench.result.Report;
import io.tidelog.bench.run.Checkout;
import io.tidelog.bench.run.Pairs;
import io.tidelog.bench.run.Plan;
import io.tidelog.bench.run.Scratch;
import io.tidelog.bench.server.KafkaServer;
import io.tidelog.bench.server.Server;
import io.tidelog.bench.server.TidelogServer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Measures a small producer's latency while one other client does heavy work, beside Kafka. */
public final class NeighboursBench {

  /** One warm-up sample and five pairs for each of six cases take about five minutes. */
  private static final Plan PLAN =
      new Plan(
          "neighbours",
          5,
          new Plan.Times(Duration.ofSeconds(3), Duration.ofSeconds(3), Duration.ZERO),
          Plan.FULL.sizes());

  private NeighboursBench() {}

  /** Measures, and returns the exit code. */
  public static int run(List<String> arguments) throws Exception {
    List<String> names = new ArrayList<>(arguments);
    boolean isTrial = names.remove("try");
    List<Neighbour> cases = names.isEmpty() ? List.of(Neighbour.values()) : parse(names);
    Path java = Checkout.JAVA;
    Report report = Report.begin(java, isTrial ? "neighbours, try" : "neighbours");
    try {
      measure(
          new TidelogServer(Checkout.LAUNCHER),
          new KafkaServer(java, System.getProperty("java.class.path")),
          isTrial ? Plan.TRY : PLAN,
          cases,
          report);
    } catch (Exception e) {
      report.failed("the run", e);
    }
    if (!isTrial && !report.isEmpty()) {
      report.write(Checkout.RESULTS, "neighbours");
    }
    return report.isWhole() ? 0 : 1;
  }

  private static List<Neighbour> parse(List<String> names) {
    List<Neighbour> cases = new ArrayList<>();
    for (String name : names) {
      Optional<Neighbour> found = Neighbour.named(name);
      if (found.isEmpty()) {
        System.err.println(
            "unknown case '" + name + "'; expected try or any of " + List.of(Neighbour.values()));
        System.exit(2);
      }
      cases.add(found.orElseThrow());
    }
    return cases;
  }

  private static void measure(
      Server tidelog, Server kafka, Plan plan, List<Neighbour> cases, Report report)
      throws Exception {
    try (Scratch scratch = new Scratch();
        Serving our = Serving.start(tidelog, scratch.folder("tidelog"), plan);
        Serving their = Serving.start(kafka, scratch.folder("kafka"), plan)) {
      for (Neighbour neighbour : cases) {
        NeighbourLoad load = new NeighbourLoad(neighbour);
        try {
          new Pairs(plan).run(load, our.server(), their.server()).forEach(report::add);
        } catch (Exception e) {
          report.failed(load.name(), e);
        }
      }
    }
  }
}
