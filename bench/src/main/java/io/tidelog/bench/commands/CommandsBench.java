package io.tidelog.bench.commands;

import io.tidelog.bench.commands.CommandLoads.Case;
import io.tidelog.bench.commands.CommandLoads.Load;
import io.tidelog.bench.result.Figure;
import io.tidelog.bench.result.Report;
import io.tidelog.bench.result.Sample;
import io.tidelog.bench.run.Checkout;
import io.tidelog.bench.run.Pairs;
import io.tidelog.bench.run.Plan;
import io.tidelog.bench.run.Scratch;
import io.tidelog.bench.server.ChangedCommand;
import io.tidelog.bench.server.KafkaJvm;
import io.tidelog.bench.server.RunningServer;
import io.tidelog.bench.server.Server;
import io.tidelog.bench.server.TidelogServer;
import io.tidelog.bench.verify.TimedCommand;
import io.tidelog.testkit.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Runs the pairs of {@link CommandLoads}. The CPU time includes the broker's, and the memory is the
 * peak of the largest process in the command line.
 */
public final class CommandsBench {
  static final Figure WALL = besideTool("wall", "s");
  static final Figure CPU = besideTool("CPU", "s");
  static final Figure MEMORY = besideTool("peak memory", "MiB");

  /** As the log configuration of Kafka's scripts. */
  private static final String QUIET = "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn";

  private static final String FUNCTIONS =
      """
      set -eo pipefail
      cd "$WORK"; exec </dev/null 2>errors
      export TIDELOG_BOOTSTRAP_SERVER=$B
      tidelog() { "$TIDELOG" "$@"; }
      kafka() { "$JAVA" $KAFKA_JVM -cp "$KAFKA_JARS" "org.apache.kafka.tools.$1" --bootstrap-server $B "${@:2}"; }
      lines() { n=$(wc -l); [ $n = $1 ] || { echo "$n lines, expected $1" >&2; exit 1; }; }
      search() {
        while cursor=$(curl -fsSG "$CONSOLE/api/topics/$1/records" -d q=$2 ${cursor:+--data-urlencode cursor=$cursor} |
          jq -r 'select(.remaining > 0).cursor') || exit; [ -n "$cursor" ]; do :; done
      }
      """;

  private final RunningServer broker;
  private final Path work;
  private final List<String> variables;

  private CommandsBench(RunningServer broker, Path work, int consolePort, int size) {
    this.broker = broker;
    this.work = work;
    this.variables =
        List.of(
            "B=127.0.0.1:" + broker.port(),
            "CONSOLE=http://127.0.0.1:" + consolePort,
            "N=" + size,
            "WORK=" + work,
            "DATA=" + broker.data(),
            "TIDELOG=" + Checkout.LAUNCHER.toAbsolutePath(),
            "JAVA=" + Checkout.JAVA,
            "KAFKA_JVM=" + String.join(" ", KafkaJvm.options("-Xmx512M", QUIET)),
            "KAFKA_JARS=" + System.getProperty("java.class.path"));
  }

  /**
   * Measures the named loads, or all. With "try", it runs one pair of the small size, and with
   * "tenfold" only Tidelog's side, on a large input and on ten times that.
   */
  public static int run(List<String> words) throws Exception {
    boolean isTrial = words.contains("try");
    List<String> names = words.stream().filter(word -> !word.matches("try|tenfold")).toList();
    List<String> known = CommandLoads.LOADS.stream().map(Load::name).distinct().toList();
    if (!known.containsAll(names)) {
      System.err.println("The loads are " + known);
      return 2;
    }
    List<Load> loads =
        CommandLoads.LOADS.stream()
            .filter(load -> names.isEmpty() || names.contains(load.name()))
            .toList();
    if (words.contains("tenfold")) {
      return Tenfold.run(loads);
    }
    Plan plan = Plan.FULL.withMaxPairs(isTrial ? 1 : 3);
    Report report = Report.begin(Checkout.JAVA, "commands, " + plan.pairs() + " pairs");
    for (Load load : loads) {
      for (int size : isTrial ? load.sizes().subList(0, 1) : load.sizes()) {
        withInput(load.input(), size, bench -> bench.measure(load, size, new Pairs(plan), report));
      }
    }
    if (!isTrial) {
      report.write(Checkout.RESULTS, "commands");
    }
    return report.isWhole() ? 0 : 1;
  }

  interface Use {
    void of(CommandsBench bench) throws Exception;
  }

  /** Starts a broker that has the input, for one use. */
  static void withInput(CommandLoads.Input input, int size, Use use) throws Exception {
    int consolePort = Ports.free();
    List<String> options =
        List.of(
            "--console", "127.0.0.1:" + consolePort, "--set", "group.initial.rebalance.delay.ms=0");
    Server server =
        new ChangedCommand(
            new TidelogServer(Checkout.LAUNCHER),
            (start, _) ->
                start.command(Stream.concat(start.command().stream(), options.stream()).toList()));
    try (Scratch scratch = new Scratch();
        RunningServer broker = RunningServer.startNew(server, scratch.folder("broker"))) {
      CommandsBench bench = new CommandsBench(broker, scratch.folder("work"), consolePort, size);
      Inputs.awaitBroker(broker.port());
      switch (input) {
        case RECORDS -> {
          Inputs.writeOrders(bench.work, size);
          bench.time("kcat -b $B -P -t orders -K '|' <keyed && tidelog topics create sink");
        }
        case TOPICS -> Inputs.createTopics(broker.port(), size);
      }
      use.of(bench);
    }
  }

  private void measure(Load load, int size, Pairs pairs, Report report) throws Exception {
    boolean hasAims = size == load.sizes().getLast();
    for (Case one : load.cases()) {
      String name = "%s, %,d".formatted(one.name(), size);
      List<Figure> figures =
          hasAims
              ? List.of(WALL.atMost(one.maxRatio()), CPU, MEMORY.valueAtMost(one.maxMib()))
              : List.of(WALL, CPU, MEMORY);
      try {
        pairs
            .run(name, figures, () -> time(one.ours()), () -> time(one.theirs()))
            .forEach(report::add);
      } catch (IOException e) {
        report.failed(name, e);
      }
    }
  }

  Sample time(String line) throws IOException, InterruptedException {
    Path peak = work.resolve("peak");
    List<String> words = new ArrayList<>(List.of("env"));
    words.addAll(variables);
    words.addAll(
        List.of(
            "/usr/bin/time", "-f", "%M", "-o", peak.toString(), "bash", "-c", FUNCTIONS + line));
    double brokerSeconds = broker.figures().cpuSeconds();
    try {
      TimedCommand.Seconds took = new TimedCommand(line, words).run();
      return new Sample()
          .with(WALL, took.wallSeconds())
          .with(CPU, took.cpuSeconds() + broker.figures().cpuSeconds() - brokerSeconds)
          .with(MEMORY, Long.parseLong(Files.readString(peak).strip()) / 1024.0);
    } catch (IOException e) {
      throw new IOException(line + " failed: " + Files.readString(work.resolve("errors")), e);
    }
  }

  private static Figure besideTool(String name, String unit) {
    return new Figure(name, unit, Figure.Against.TOOL, Figure.of(name, unit).goal());
  }
}
