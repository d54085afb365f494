package io.tidelog.bench;

import io.tidelog.bench.load.JavaConsume;
import io.tidelog.bench.load.JavaProduce;
import io.tidelog.bench.load.Serving;
import io.tidelog.bench.profile.CostTable;
import io.tidelog.bench.profile.Profiler;
import io.tidelog.bench.result.ResultFile;
import io.tidelog.bench.result.Surroundings;
import io.tidelog.bench.run.Checkout;
import io.tidelog.bench.run.Load;
import io.tidelog.bench.run.Plan;
import io.tidelog.bench.run.Scratch;
import io.tidelog.bench.run.Subject;
import io.tidelog.bench.server.ConfiguredTidelog;
import io.tidelog.bench.server.RunningServer;
import io.tidelog.bench.server.SecureListener;
import io.tidelog.bench.server.Server;
import io.tidelog.bench.server.TidelogServer;
import io.tidelog.testkit.Ports;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Runs loads of requests on Tidelog alone, and tells where its processor time goes. */
public final class Profiles {
  private static final int USAGE = 2;

  /** Names the loads of the SASL_SSL listener. */
  private static final String TLS = "tls";

  private static final Plan PLAN = Plan.FULL;

  private final CostTable table = new CostTable();

  private Profiles() {}

  /** Measures, and returns the exit code. */
  public static int run(List<String> names) throws Exception {
    List<String> known =
        Stream.concat(Loads.ofRequests(PLAN).stream().map(Load::name), Stream.of(TLS)).toList();
    if (!known.containsAll(names)) {
      System.err.println("not all of " + names + " can be profiled; these can: " + known);
      return USAGE;
    }
    Map<String, String> facts = Surroundings.look(Checkout.JAVA);
    Profiles profiles = new Profiles();
    List<Load.OfRequests> plain = Choice.of(names, PLAN).ofRequests();
    if (!plain.isEmpty()) {
      profiles.takePlain(Checkout.LAUNCHER, plain);
    }
    if (names.isEmpty() || names.contains(TLS)) {
      profiles.takeTls(Checkout.LAUNCHER);
    }
    Path stem = ResultFile.stem(Checkout.RESULTS, "profile");
    ResultFile.writeTable(stem, facts, profiles.table.rows());
    System.out.println("\nwritten to " + stem + ".md; the stacks are in " + CostTable.STACKS);
    return 0;
  }

  private void takePlain(Path launcher, List<Load.OfRequests> loads) throws Exception {
    try (Scratch scratch = new Scratch();
        RunningServer server =
            RunningServer.startNew(new TidelogServer(launcher), scratch.folder("tidelog"))) {
      Loads.runIn(server, PLAN);
      Profiler profiler = Profiler.create(server.pid(), scratch.folder("profiler"));
      for (Load.OfRequests load : loads) {
        take(load.name(), load, server, profiler);
      }
    }
  }

  private void takeTls(Path launcher) throws Exception {
    try (Scratch scratch = new Scratch()) {
      SecureListener listener =
          new SecureListener(SecureListener.createKeystore(scratch.folder("keys")), Ports.free());
      Server tidelog =
          new ConfiguredTidelog(launcher, node -> SecurityBench.secured(node, listener));
      try (Serving serving = Serving.start(tidelog, scratch.folder("tidelog"), PLAN)) {
        SecurityBench.createAcls(serving, SecureListener.USER);
        RunningServer server = serving.server();
        Profiler profiler = Profiler.create(server.pid(), scratch.folder("profiler"));
        take(
            "sasl-ssl-produce",
            new JavaProduce(any -> listener.clientSettings()),
            server,
            profiler);
        take("sasl-ssl-fetch", new JavaConsume(any -> listener.clientSettings()), server, profiler);
      }
    }
  }

  private void take(String name, Load.OfRequests load, RunningServer server, Profiler profiler)
      throws Exception {
    try (Subject subject = load.on(server, PLAN)) {
      subject.warmUp();
      profiler.start();
      for (int i = 0; i < PLAN.withMaxPairs(load.maxPairs()).pairs(); i++) {
        subject.sample();
      }
      table.collect(name, profiler);
    }
  }
}
