package io.tidelog.bench.console;

import io.tidelog.bench.life.Start;
import io.tidelog.bench.load.RawFigures;
import io.tidelog.bench.load.RawProduce;
import io.tidelog.bench.load.Serving;
import io.tidelog.bench.result.Comparison;
import io.tidelog.bench.result.Figure;
import io.tidelog.bench.result.Report;
import io.tidelog.bench.run.Checkout;
import io.tidelog.bench.run.Pairs;
import io.tidelog.bench.run.Plan;
import io.tidelog.bench.run.Scratch;
import io.tidelog.bench.server.TidelogServer;
import io.tidelog.bench.wire.Payload;
import io.tidelog.testkit.Ports;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** Measures a broker with its console beside the same broker without it. */
public final class ConsoleBench {
  private static final Duration SCRAPE_INTERVAL = Duration.ofSeconds(1);
  private static final int TIMED_SCRAPES = 100;

  /** Many pairs, because 3 % is less than the noise of one. Each sample holds one scrape. */
  private static final Plan CPU_PLAN = plan(31);

  private static final Plan START_PLAN = plan(21);

  private final TidelogServer plain;
  private final boolean isTrial;
  private final Report report;

  private ConsoleBench(TidelogServer plain, boolean isTrial, Report report) {
    this.plain = plain;
    this.isTrial = isTrial;
    this.report = report;
  }

  private static Plan plan(int pairs) {
    Plan.Times times = new Plan.Times(Duration.ofSeconds(8), SCRAPE_INTERVAL, Duration.ZERO);
    return new Plan("console", pairs, times, Plan.FULL.sizes());
  }

  /** Measures, and returns the exit code. */
  public static int run(List<String> options) throws Exception {
    boolean isTrial = options.contains("try");
    boolean isCluster = options.contains("cluster");
    if (!List.of("cluster", "try").containsAll(options)) {
      System.err.println("unknown arguments " + options + "; expected cluster, try or both");
      return 2;
    }
    String kind = isCluster ? "console-cluster" : "console";
    Report report = Report.begin(Checkout.JAVA, isTrial ? kind + ", try" : kind);
    ConsoleBench bench = new ConsoleBench(new TidelogServer(Checkout.LAUNCHER), isTrial, report);
    try {
      if (isCluster) {
        new LargeCluster(Checkout.LAUNCHER, isTrial, report).measure();
      } else {
        bench.measureStart();
        bench.measureCpu();
        new LargeBroker(bench.withConsole(Map.of("TIDELOG_HEAP", "256m")), isTrial, report)
            .measure();
      }
    } catch (Exception e) {
      report.failed("the run", e);
    }
    if (!isTrial && !report.isEmpty()) {
      report.write(Checkout.RESULTS, kind);
    }
    return report.isWhole() ? 0 : 1;
  }

  private TidelogWithConsole withConsole(Map<String, String> environment) throws IOException {
    return new TidelogWithConsole(plain, Ports.free(), environment);
  }

  private void measureStart() throws Exception {
    Pairs pairs = new Pairs(isTrial ? Plan.TRY : START_PLAN);
    for (Comparison row : pairs.run(new Start(), withConsole(Map.of()), plain)) {
      Figure figure = Figure.of(row.figure().name(), row.figure().unit()).besideBaseline();
      if (figure.name().equals("first record")) {
        report.add(new Comparison("console-start", figure.atMost(1.05), row.ours(), row.theirs()));
      }
    }
  }

  @SuppressWarnings("try") // The poller works in the background.
  private void measureCpu() throws Exception {
    Plan plan = isTrial ? Plan.TRY : CPU_PLAN;
    TidelogWithConsole console = withConsole(Map.of());
    try (Scratch scratch = new Scratch();
        Serving with = Serving.start(console, scratch.folder("with"), plan);
        Serving without = Serving.start(plain, scratch.folder("without"), plan)) {
      console.awaitConsole();
      Figure cpu = RawFigures.PER_REQUEST.besideBaseline().atMost(1.03);
      RawProduce load = new RawProduce("console-1k", Payload.ONE_KIB, 1, List.of(cpu));
      try (Poller scrapes = new Poller(console, List.of("/metrics"), SCRAPE_INTERVAL)) {
        new Pairs(plan).run(load, with.server(), without.server()).forEach(report::add);
      }
      measureScrape(console, with);
    }
  }

  /** Free of the difference between two processes: the CPU of a scrape beside its interval. */
  private void measureScrape(TidelogWithConsole console, Serving idle) throws IOException {
    int scrapes = isTrial ? 3 : TIMED_SCRAPES;
    double beforeSeconds = idle.cpuSeconds();
    for (int i = 0; i < scrapes; i++) {
      console.get("/metrics");
    }
    double eachMs = (idle.cpuSeconds() - beforeSeconds) * 1e3 / scrapes;
    Figure figure = Figure.of("CPU of one, per 1 s", "ms").besideBaseline().atMost(0.03);
    report.add(
        new Comparison(
            "scrape", figure, List.of(eachMs), List.of((double) SCRAPE_INTERVAL.toMillis())));
  }
}
