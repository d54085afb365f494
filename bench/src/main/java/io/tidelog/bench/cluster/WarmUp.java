package io.tidelog.bench.cluster;

import io.tidelog.bench.server.Meter;
import io.tidelog.bench.server.Usage;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Loads a new cluster until the JIT compilers of its nodes and of the clients are quiet. */
final class WarmUp {
  /** The compilers of the four JVMs are quiet if they take less of one core for a whole step. */
  private static final double QUIET_SHARE = 0.1;

  private static final double STEP_SECONDS = 4;

  private WarmUp() {}

  /** Returns how it ended, for the result file. */
  static String run(Cluster cluster, List<Clients> load, double maxSeconds) throws Exception {
    List<Long> pids = new ArrayList<>(cluster.nodes().pids());
    pids.add(ProcessHandle.current().pid());
    // On few processors, the load would leave the compilers a small share of the time.
    boolean isRaised = setCompilersNice(pids, -10);
    try {
      return loadUntilQuiet(pids, load, maxSeconds);
    } finally {
      load.forEach(Clients::stop);
      if (isRaised && !setCompilersNice(pids, 0)) {
        System.err.println("renice failed, so the compilers keep their higher priority");
      }
      for (Clients clients : load) {
        clients.close();
      }
    }
  }

  private static String loadUntilQuiet(List<Long> pids, List<Clients> load, double maxSeconds)
      throws Exception {
    Meter all = new Meter(pids);
    for (Clients clients : load) {
      clients.start();
    }
    double share;
    do {
      Meter step = new Meter(pids);
      ClusterRun.sleep(Math.min(STEP_SECONDS, maxSeconds));
      share = step.read().compilerSeconds() / step.seconds();
      for (Clients clients : load) {
        clients.take();
      }
    } while (share >= QUIET_SHARE && all.seconds() < maxSeconds);
    return "%s after %.0f s (compilers %.0f s, last at %.0f %% of a core)"
        .formatted(
            share < QUIET_SHARE ? "quiet" : "NOT QUIET",
            all.seconds(),
            all.read().compilerSeconds(),
            100 * share);
  }

  /** Returns false without the right to do so. The warm-up then only takes longer. */
  private static boolean setCompilersNice(List<Long> pids, int nice)
      throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of("renice", Integer.toString(nice), "-p"));
    for (long pid : pids) {
      Usage.of(pid)
          .threads()
          .forEach((id, thread) -> {
            if (thread.isCompiler()) {
              command.add(id.toString());
            }
          });
    }
    var discard = ProcessBuilder.Redirect.DISCARD;
    return new ProcessBuilder(command)
            .redirectOutput(discard)
            .redirectError(discard)
            .start()
            .waitFor()
        == 0;
  }
}
