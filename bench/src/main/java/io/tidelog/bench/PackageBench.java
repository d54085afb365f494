package io.tidelog.bench;

import io.tidelog.bench.life.Start;
import io.tidelog.bench.result.Comparison;
import io.tidelog.bench.result.Figure;
import io.tidelog.bench.result.Report;
import io.tidelog.bench.run.Checkout;
import io.tidelog.bench.run.Pairs;
import io.tidelog.bench.run.Plan;
import io.tidelog.bench.server.Server;
import io.tidelog.bench.server.TidelogServer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Compares the startup of unpacked packages with the checkout's, once all have class archives. */
public final class PackageBench {
  private static final double MAX_RATIO = 1.10;

  /** Many pairs, because a start is short and the difference to detect is small. */
  private static final Plan PLAN = new Plan("package", 21, Plan.FULL.times(), Plan.FULL.sizes());

  private PackageBench() {}

  /** Measures, and returns the exit code. */
  public static int run(List<Path> launchers) throws Exception {
    Server checkout = new TidelogServer(Checkout.LAUNCHER);
    Report report = Report.begin(Checkout.JAVA, "package, " + PLAN.pairs() + " pairs");
    for (Path launcher : launchers) {
      boolean hasRuntime = Files.exists(launcher.getParent().resolveSibling("runtime"));
      String name = hasRuntime ? "start-runtime" : "start-archive";
      for (Comparison row :
          new Pairs(PLAN).run(new Start(), new TidelogServer(launcher), checkout)) {
        Figure figure = row.figure().besideBaseline().atMost(MAX_RATIO);
        report.add(new Comparison(name, figure, row.ours(), row.theirs()));
      }
    }
    report.write(Checkout.RESULTS, PLAN.name());
    return 0;
  }
}
