package io.tidelog.bench;

import io.tidelog.bench.load.ParallelClients;
import io.tidelog.bench.load.RawFigures;
import io.tidelog.bench.profile.LockWaits;
import io.tidelog.bench.profile.Profiler;
import io.tidelog.bench.result.ResultFile;
import io.tidelog.bench.result.Sample;
import io.tidelog.bench.result.Surroundings;
import io.tidelog.bench.run.Checkout;
import io.tidelog.bench.run.Plan;
import io.tidelog.bench.run.Scratch;
import io.tidelog.bench.run.Subject;
import io.tidelog.bench.server.ConfiguredTidelog;
import io.tidelog.bench.server.RunningServer;
import io.tidelog.bench.server.Server;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * Runs eight clients on four event loops and counts every wait of a loop for a lock. In the second
 * load the producers share a partition, which shows that the profile sees a contended lock.
 */
public final class LoopsBench {
  private static final int SAMPLES = 3;
  private static final Plan PLAN = Plan.FULL;
  private static final List<ParallelClients> LOADS =
      List.of(
          new ParallelClients("own-partitions", false), new ParallelClients("one-partition", true));

  private LoopsBench() {}

  /** Measures, and returns the exit code. */
  public static int run() throws Exception {
    Map<String, String> facts = Surroundings.look(Checkout.JAVA);
    Map<String, String> loops = Map.of("num.network.threads", "" + ParallelClients.COUNT);
    Server tidelog = new ConfiguredTidelog(Checkout.LAUNCHER, node -> node.with(loops));
    List<String> table = new ArrayList<>();
    table.add("| load | requests | waits of a loop for a lock | where |");
    table.add("| --- | ---: | ---: | --- |");
    try (Scratch scratch = new Scratch();
        RunningServer server = RunningServer.startNew(tidelog, scratch.folder("tidelog"))) {
      Path directory = scratch.folder("profiler");
      Profiler profiler = Profiler.create(server.pid(), directory);
      for (ParallelClients load : LOADS) {
        try (Subject subject = load.on(server, PLAN)) {
          table.add(profile(load.name(), subject, profiler, directory.resolve(load.name())));
        }
      }
    }
    table.forEach(System.out::println);
    Path stem = ResultFile.stem(Checkout.RESULTS, "loops");
    ResultFile.writeTable(stem, facts, table);
    System.out.println("\nwritten to " + stem + ".md");
    return 0;
  }

  private static String profile(String name, Subject subject, Profiler profiler, Path stacks)
      throws Exception {
    subject.warmUp();
    profiler.startLocks();
    double requests = 0;
    for (int i = 0; i < SAMPLES; i++) {
      Sample sample = subject.sample();
      requests += sample.value(RawFigures.RATE) * PLAN.span().toSeconds();
    }
    profiler.stop(stacks);
    Map<String, Long> waits = LockWaits.byPlace(Files.readAllLines(stacks));
    return String.format(
        Locale.ROOT,
        "| %s | %.0f | %d | %s |",
        name,
        requests,
        waits.values().stream().mapToLong(count -> count).sum(),
        String.join(
            ", ",
            waits.entrySet().stream().map(each -> each.getKey() + " " + each.getValue()).toList()));
  }
}
