package io.tidelog.bench.cluster;

import io.tidelog.bench.cluster.Contenders.Broker;
import io.tidelog.bench.cluster.Contenders.Contender;
import io.tidelog.bench.machine.Devices;
import io.tidelog.bench.result.ResultFile;
import io.tidelog.bench.result.Surroundings;
import io.tidelog.bench.run.Checkout;
import io.tidelog.bench.run.Scratch;
import io.tidelog.bench.server.Durability;
import io.tidelog.bench.server.ThreeNodes;
import io.tidelog.testkit.device.SlowDevice;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** Measures three nodes of Tidelog beside three of Kafka, one cluster at a time. */
@Command(
    name = "cluster",
    sortOptions = false,
    description = "Three nodes with three replicas: CPU, latency, memory and the highest rate.",
    footer = {
      "",
      "Tidelog runs in both modes of durability, unless you name one. One cluster of",
      "Kafka, which does not sync, is the peer of both.",
      "The loads run in the given order on each cluster. The first eight are the default.",
      "  steady          9,000 records/s of 1 KiB, 100 partitions, 4 consumers",
      "  keyed           4,500 records/s with random keys, in many small batches",
      "  single          150 records/s, one in each request",
      "  groups-N        N groups (500) send heartbeats and commit 10 partitions",
      "  transactions    12 producers commit one record each, as fast as they can",
      "  idle            no clients",
      "  highest         steady, as fast as the consumers get the records",
      "  keyed-N         keyed over N partitions (5000), at 1,000 records/s",
      "  keyed-highest   keyed, as fast as the consumers get the records; also with -N",
      "  transactions-N  N transactions a second",
      "  bulk            36,000 records/s in large batches",
      "  fanout-N        N groups read 3,000 records/s",
      "  waiters-N       N connections whose fetches wait 500 ms on an empty topic",
      "  grow-N          adds idle partitions until there are N",
      "  partitions-N    grow-N, then single, then idle",
      "  copy            a reassignment copies 4 GiB",
      "  rolling         restarts the nodes one by one",
      "  failover        kills a node; failover-controller kills the active controller",
      "Put highest, keyed-N, copy, rolling and failover last, and run them in one",
      "round: they leave dirty pages, partitions or cold nodes. The exit code is 1 if",
      "a sample is invalid."
    })
public final class ClusterBench implements Callable<Integer> {
  private static final List<String> DEFAULT_LOADS =
      List.of(
          "steady",
          "keyed",
          "single",
          "groups-500",
          "transactions",
          "idle",
          "highest",
          "keyed-5000");

  @Parameters(paramLabel = "try|fsync|page-cache|LOAD")
  List<String> words = new ArrayList<>();

  @Mixin ClusterOptions options = new ClusterOptions();

  @Override
  public Integer call() throws Exception {
    List<String> names = new ArrayList<>(words);
    boolean isTrial = names.remove("try");
    if (isTrial) {
      options.shortenForTrial();
    }
    List<Durability> modes =
        Durability.takeFrom(
            names, options.usesVolume ? List.of(Durability.FSYNC) : List.of(Durability.values()));
    if (names.isEmpty()) {
      names.addAll(options.usesVolume ? List.of("keyed-highest") : DEFAULT_LOADS);
    }
    List<ClusterLoad> loads = new ArrayList<>();
    for (String name : names) {
      Optional<ClusterLoad> load = ClusterLoad.parse(name).filter(each -> !loads.contains(each));
      if (load.isEmpty()) {
        System.err.println(
            "the load " + name + " is unknown or repeated; ./dev bench cluster --help lists them");
        return 2;
      }
      loads.add(load.get());
    }
    if (!options.areInRange()) {
      System.err.println("counts, windows and --speed must be positive, and no time negative");
      return 2;
    }
    Map<String, String> facts = Surroundings.look(Checkout.JAVA);
    facts.put("plan", options.describe());
    Path directory = isTrial ? Path.of("bench/target/trials") : Checkout.RESULTS;
    ClusterResults results =
        new ClusterResults(
            ResultFile.stem(directory, "cluster" + options.suffix()), options, facts);
    runPairs(modes, loads, results);
    results.finish();
    return results.areAllValid() ? 0 : 1;
  }

  private void runPairs(List<Durability> modes, List<ClusterLoad> loads, ClusterResults results)
      throws Exception {
    // The clients' JVM is cold only for the first cluster. That must not favor Tidelog. A peer of
    // both modes runs between them.
    List<Contender> order = new ArrayList<>();
    for (Durability mode : modes) {
      order.add(new Contender(Broker.TIDELOG, mode));
      if (!options.isOnlyTidelog && !order.contains(options.peer(mode))) {
        order.add(options.peer(mode));
      }
    }
    try (Scratch keys = new Scratch()) {
      Contenders contenders = new Contenders(options, keys.folder("keys"));
      for (int pair = 1; pair <= options.pairs; pair++) {
        for (Contender contender : order) {
          results.say("starting " + contender.label() + " " + pair);
          try (Scratch scratch = new Scratch();
              Closeable _ = volumes(scratch.folder("nodes"));
              Cluster cluster = contenders.start(contender, scratch.folder("nodes"))) {
            new ClusterRun(cluster, contender, pair, options, results).run(loads, scratch);
          } catch (Exception e) {
            results.failed(contender, pair, "the remaining loads", e);
          }
        }
        Collections.reverse(order);
      }
    }
  }

  private Closeable volumes(Path directory) throws IOException {
    return options.usesVolume
        ? new Devices(directory, ThreeNodes.IDS.size(), SlowDevice.Speed.METERED)
        : () -> {};
  }

  /** The launcher does that for the first node of a cluster, which is not to be measured. */
  public static void createClassArchive(Path launcher) throws IOException, InterruptedException {
    new ProcessBuilder(launcher.toString(), "serve", "--set", "process.roles=broker", "--help")
        .redirectOutput(ProcessBuilder.Redirect.DISCARD)
        .redirectError(ProcessBuilder.Redirect.INHERIT)
        .start()
        .waitFor();
  }
}
