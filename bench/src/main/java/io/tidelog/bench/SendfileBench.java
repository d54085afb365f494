package io.tidelog.bench;

import io.tidelog.bench.floor.SendfileFloor;
import io.tidelog.bench.result.Figure;
import io.tidelog.bench.result.Report;
import io.tidelog.bench.run.Checkout;
import io.tidelog.bench.run.PageCache;
import io.tidelog.bench.run.Pairs;
import io.tidelog.bench.run.Plan;
import io.tidelog.bench.run.Scratch;
import java.util.List;

/** Sends a cached file over loopback, by sendfile and by a copy through a direct buffer. */
final class SendfileBench {
  private static final Figure CPU = Figure.of("sender CPU", "s/GiB").besideCopy();

  private SendfileBench() {}

  /** Measures, and returns the exit code. */
  static int run() throws Exception {
    Plan plan = Plan.FULL;
    Report report = Report.begin(Checkout.JAVA, plan.name() + ", " + plan.pairs() + " pairs");
    for (int kib : new int[] {16, 1024}) {
      try (Scratch scratch = new Scratch();
          SendfileFloor sendfile =
              SendfileFloor.start(scratch.folder("file"), plan, CPU, kib << 10);
          SendfileFloor copy = sendfile.startCopying()) {
        PageCache.writeBack();
        new Pairs(plan)
            .run("sendfile-" + kib + "k", List.of(CPU), sendfile, copy)
            .forEach(report::add);
      }
    }
    report.write(Checkout.RESULTS, "sendfile");
    return 0;
  }
}
