package io.tidelog.bench;

import io.tidelog.bench.cluster.FirstMinute;
import io.tidelog.bench.embedded.TypicalUse;
import io.tidelog.bench.load.JavaTransactions;
import io.tidelog.bench.load.Serving;
import io.tidelog.bench.result.Comparison;
import io.tidelog.bench.result.Figure;
import io.tidelog.bench.result.Report;
import io.tidelog.bench.run.Checkout;
import io.tidelog.bench.run.Load;
import io.tidelog.bench.run.Pairs;
import io.tidelog.bench.run.Plan;
import io.tidelog.bench.run.Scratch;
import io.tidelog.bench.run.Subject;
import io.tidelog.bench.server.ChangedCommand;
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
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Measures this checkout beside another checkout of Tidelog, to show that a change did not slow
 * down produce, fetch, startup or {@code verify}.
 */
public final class Baseline {
  /**
   * The commit of 0.1. Replace it only with a release that beats it, or else losses that are each
   * within the noise add up.
   */
  static final String BEST_RELEASE = "10820a4";

  /**
   * The JIT compiler makes faster code for one kind of request than a real broker ever gets.
   * Transactions are not among these. For two minutes after them the broker flushes its busy logs,
   * and its CPU would include the write-back that is otherwise the work of the kernel's threads.
   */
  private static final List<String> MIXED_WARM_UP =
      List.of(
          "produce-1k",
          "produce-zstd",
          "fetch-16k",
          "java-produce",
          "java-consume",
          "offset-commits");

  private static final int USAGE = 2;
  private static final double MAX_RATIO = 1.05;
  private static final int WARM_UP_TESTS = 40;
  private static final String START = "start";
  private static final String RESTART = "restart";
  private static final String VERIFY = "verify";
  private static final String TEST = "typical-test";
  private static final String FIRST_MINUTE = "first-minute";

  private static final String BROKER = "broker";

  /** These two groups allow no load of the run any loss. */
  private static final String LARGE = "large";

  private static final String FETCH = "fetch";

  /** The names that stand for several loads. */
  private static final Map<String, List<String>> GROUPS =
      Map.of(
          LARGE,
          List.of("produce-1m", "produce-zstd", "fetch-64k", "java-consume"),
          FETCH,
          List.of("fetch-16k", "fetch-64k", "fetch-256k"),
          BROKER,
          List.of(
              START,
              "produce-1k",
              "produce-16k",
              "produce-1m",
              "produce-zstd",
              "fetch-16k",
              "java-produce",
              "java-consume"));

  private static final Set<String> FIGURES =
      Set.of(
          "broker CPU",
          "first record",
          "all served",
          "resident",
          "first lz4 batch",
          "first snappy batch",
          "first zstd batch",
          "shallow",
          "deep");

  /**
   * How long a run is.
   *
   * @param rounds two processes of one build can differ by 5 %, so each round has new ones. The
   *     builds take turns at writing their data first, which can change its cost.
   */
  private record Effort(int rounds, Plan plan) {
    /** More and shorter pairs than beside Kafka, because the difference to detect is small. */
    static final Effort FULL = of("baseline", 4, 8, 8);

    static final Effort QUICK = of("baseline-quick", 2, 5, 4);
    static final Effort TRY = new Effort(1, Plan.TRY);

    static Effort of(String name, int rounds, int pairs, int warmUpSeconds) {
      Plan.Times times =
          new Plan.Times(Duration.ofSeconds(warmUpSeconds), Duration.ofMillis(500), Duration.ZERO);
      return new Effort(rounds, new Plan(name, pairs, times, Plan.FULL.sizes()));
    }
  }

  private Baseline() {}

  /** The first commit in the changelog's table of releases. */
  static String lastRelease(String changelog) {
    return Pattern.compile("(?m)^\\| \\[?\\d[^|]*\\| `(\\w+)`")
        .matcher(changelog)
        .results()
        .findFirst()
        .orElseThrow()
        .group(1);
  }

  /** Measures beside another checkout, and returns the exit code. */
  static int beside(Path otherLauncher, List<String> arguments) throws Exception {
    return run(
        otherLauncher.getParent().getFileName().toString(),
        otherLauncher,
        new TidelogServer(otherLauncher),
        arguments);
  }

  /** Measures beside this checkout with the JIT compiler's defaults, and returns the exit code. */
  static int besideUntuned(List<String> arguments) throws Exception {
    if (Stream.of(VERIFY, TEST, FIRST_MINUTE).anyMatch(arguments::contains)) {
      System.err.println("untuned measures only start, restart and the loads of requests.");
      return USAGE;
    }
    Server untuned =
        ChangedCommand.withVariable(
            new TidelogServer(Checkout.LAUNCHER), "TIDELOG_COMPILER_TUNING", "off");
    return run("no compiler options", Checkout.LAUNCHER, untuned, arguments);
  }

  private static int run(String otherName, Path otherLauncher, Server other, List<String> arguments)
      throws Exception {
    List<String> names = new ArrayList<>(arguments);
    Effort effort =
        names.remove("try") ? Effort.TRY : names.remove("quick") ? Effort.QUICK : Effort.FULL;
    Plan plan = effort.plan();
    if (names.isEmpty()) {
      names.addAll(
          otherLauncher.equals(Checkout.LAUNCHER) ? List.of(BROKER) : List.of(BROKER, VERIFY));
    }
    requireKnown(names, plan);
    double maxRatio = names.contains(LARGE) || names.contains(FETCH) ? 1 : MAX_RATIO;
    names =
        names.stream().flatMap(name -> GROUPS.getOrDefault(name, List.of(name)).stream()).toList();
    Path launcher = Checkout.LAUNCHER;
    Server current = new TidelogServer(launcher);
    Report report =
        Report.begin(
            Checkout.JAVA,
            "%s, %d rounds of %d pairs, beside %s"
                .formatted(plan.name(), effort.rounds(), plan.pairs(), otherName));
    Map<String, Comparison> rows = new LinkedHashMap<>();
    for (int round = 0; round < effort.rounds(); round++) {
      List<Comparison> measured =
          round % 2 == 0
              ? measureLoads(names, plan, current, other)
              : measureLoads(names, plan, other, current).stream().map(Baseline::swapped).toList();
      for (Comparison row : measured) {
        rows.merge(row.load() + row.figure(), row, Comparison::plus);
      }
    }
    add(report, List.copyOf(rows.values()), maxRatio);
    if (names.contains(VERIFY)) {
      add(report, VerifyBench.beside(launcher, otherLauncher), MAX_RATIO);
    }
    if (names.contains(TEST)) {
      measureTests(Checkout.JAVA, launcher, otherLauncher, plan).forEach(report::add);
    }
    if (names.contains(FIRST_MINUTE)) {
      Duration span = effort.equals(Effort.TRY) ? plan.span() : Duration.ofMinutes(1);
      new Pairs(plan.withMaxPairs(effort.rounds()))
          .run(
              FIRST_MINUTE,
              List.of(FirstMinute.CPU.besideBaseline()),
              new FirstMinute(launcher, span),
              new FirstMinute(otherLauncher, span))
          .forEach(report::add);
    }
    if (!effort.equals(Effort.TRY)) {
      report.write(Checkout.RESULTS, plan.name());
    }
    return 0;
  }

  private static List<Comparison> measureTests(Path java, Path ours, Path theirs, Plan plan)
      throws Exception {
    try (Scratch scratch = new Scratch();
        RunningServer warm =
            RunningServer.startNew(TypicalUse.server(ours), scratch.folder("warm"))) {
      Serving.of(warm, plan).close();
      for (int i = 0; i < WARM_UP_TESTS; i++) {
        TypicalUse.useMs(warm);
      }
      Pairs pairs = new Pairs(plan);
      List<Comparison> rows = new ArrayList<>();
      rows.addAll(
          pairs.run(
              "test-process",
              besideBaseline(TypicalUse.TIME, TypicalUse.CLIENT),
              TypicalUse.ofProcess(ours, warm),
              TypicalUse.ofProcess(theirs, warm)));
      rows.addAll(
          pairs.run(
              "test-embedded",
              besideBaseline(
                  TypicalUse.TIME, TypicalUse.CLIENT, TypicalUse.REPEATED, TypicalUse.LATER_CLIENT),
              TypicalUse.ofEmbedded(java, ours, warm),
              TypicalUse.ofEmbedded(java, theirs, warm)));
      return rows;
    }
  }

  private static List<Figure> besideBaseline(Figure... figures) {
    return Stream.of(figures).map(Figure::besideBaseline).toList();
  }

  private static void requireKnown(List<String> names, Plan plan) {
    List<String> known =
        new ArrayList<>(List.of(BROKER, LARGE, FETCH, START, RESTART, VERIFY, TEST, FIRST_MINUTE));
    for (Load.OfRequests load : Loads.ofRequests(plan)) {
      if (load.figures().stream().anyMatch(Baseline::isCompared)) {
        known.add(load.name());
      }
    }
    List<String> unknown = names.stream().filter(name -> !known.contains(name)).toList();
    if (!unknown.isEmpty()) {
      System.err.println("Unknown loads: " + unknown + ". The loads are: " + known);
      System.exit(USAGE);
    }
  }

  private static List<Comparison> measureLoads(
      List<String> names, Plan plan, Server first, Server second) throws Exception {
    List<Comparison> rows = new ArrayList<>();
    Choice choice = Choice.of(names, plan);
    for (Load.OfLife load : choice.ofLife()) {
      rows.addAll(new Pairs(plan).run(load, first, second));
    }
    if (choice.ofRequests().isEmpty()) {
      return rows;
    }
    try (Scratch scratch = new Scratch();
        RunningServer firstRunning = RunningServer.startNew(first, scratch.folder("first"));
        RunningServer secondRunning = RunningServer.startNew(second, scratch.folder("second"))) {
      warmUp(firstRunning);
      warmUp(secondRunning);
      for (Load.OfRequests load : choice.ofRequests()) {
        rows.addAll(new Pairs(plan).run(new WithoutFloor(load), firstRunning, secondRunning));
      }
    }
    return rows;
  }

  private static void warmUp(RunningServer server) throws Exception {
    for (Load.OfRequests load : Choice.of(MIXED_WARM_UP, Plan.TRY).ofRequests()) {
      try (Subject subject = load.on(server, Plan.TRY)) {
        subject.warmUp();
      }
    }
  }

  private static Comparison swapped(Comparison row) {
    return new Comparison(row.load(), row.figure(), row.theirs(), row.ours());
  }

  private static boolean isCompared(Figure figure) {
    return figure.against() != Figure.Against.FLOOR
        && (FIGURES.contains(figure.name()) || JavaTransactions.WAITS.contains(figure.key()));
  }

  /** Saves the time of measuring a floor that the report would leave out. */
  private record WithoutFloor(Load.OfRequests load) implements Load.OfRequests {
    @Override
    public String name() {
      return load.name();
    }

    @Override
    public List<Figure> figures() {
      return load.figures().stream().filter(Baseline::isCompared).toList();
    }

    @Override
    public int maxPairs() {
      return load.maxPairs();
    }

    @Override
    public Subject on(RunningServer server, Plan plan) throws Exception {
      return load.on(server, plan);
    }
  }

  private static void add(Report report, List<Comparison> rows, double maxRatio) {
    for (Comparison row : rows) {
      Figure figure = row.figure();
      if (isCompared(figure)) {
        Figure shown =
            FIGURES.contains(figure.name())
                ? figure.atMost(maxRatio)
                : Figure.of(figure.name(), figure.unit());
        report.add(new Comparison(row.load(), shown.besideBaseline(), row.ours(), row.theirs()));
      }
    }
  }
}
