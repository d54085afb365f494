package io.tidelog.bench.cluster;

import io.tidelog.bench.cluster.Contenders.Broker;
import io.tidelog.bench.cluster.Contenders.Contender;
import io.tidelog.bench.run.Checkout;
import io.tidelog.bench.server.Durability;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Option;

/** The options of {@link ClusterBench}. Times are in seconds. */
final class ClusterOptions {
  @Option(names = "--pairs", paramLabel = "N", description = "The clusters of each broker (3).")
  int pairs = 3;

  @Option(
      names = "--rounds",
      paramLabel = "N",
      description = "How often each cluster runs the loads, which saves warm-ups (1).")
  int rounds = 1;

  @Option(
      names = "--volume",
      description =
          "Each node has a volume with 2 ms a sync and 3,000 operations a second. The mode is"
              + " fsync, Kafka has flush.messages=1, and the load is keyed-highest. Needs root.")
  boolean usesVolume;

  @Option(
      names = "--backlog",
      paramLabel = "N",
      description = "The records that keyed-highest has sent and not yet consumed (15000).")
  int backlog = 15_000;

  @Option(names = "--tls", description = "TLS for the clients and for replication.")
  boolean usesTls;

  @Option(
      names = "--processors",
      paramLabel = "N",
      description = "Both brokers size themselves for so many processors.")
  Optional<Integer> processors = Optional.empty();

  @Option(names = "--only-tidelog", description = "Runs no peer.")
  boolean isOnlyTidelog;

  @Option(
      names = "--warm-up",
      paramLabel = "S",
      description = "The longest warm-up, if the compilers are not quiet sooner (300).")
  double warmUp = 300;

  @Option(names = "--settle", paramLabel = "S", description = "Each load before its window (3).")
  double settle = 3;

  @Option(names = "--window", paramLabel = "S", description = "The measured part of a load (10).")
  double window = 10;

  @Option(
      names = "--idle-window",
      paramLabel = "S",
      description = "The same without clients (60, which covers each checkpoint once).")
  double idleWindow = 60;

  @Option(
      names = "--speed",
      paramLabel = "F",
      description = "Multiplies the rates of records, and divides linger.ms (1).")
  double speed = 1;

  @Option(
      names = "--profile",
      description = "Profiles Tidelog after each window. This disturbs the later loads.")
  boolean profiles;

  @Option(names = "--set", paramLabel = "KEY=VALUE", description = "A setting of both brokers.")
  Map<String, String> settings = new LinkedHashMap<>();

  @Option(names = "--jvm", paramLabel = "OPTION", description = "An option of both brokers' JVMs.")
  List<String> jvmOptions = new ArrayList<>();

  @Option(names = "--checkout", paramLabel = "DIR", description = "Runs another build of Tidelog.")
  Optional<Path> checkout = Optional.empty();

  @Option(
      names = "--beside",
      paramLabel = "DIR",
      description = "The peer is another checkout in the same mode, instead of Kafka.")
  Optional<Path> beside = Optional.empty();

  /** Whose samples those of Tidelog in this mode are divided by. */
  Contender peer(Durability mode) {
    return beside.isPresent()
        ? new Contender(Broker.BASELINE, mode)
        : new Contender(Broker.KAFKA, usesVolume ? mode : Durability.PAGE_CACHE);
  }

  void shortenForTrial() {
    pairs = 1;
    warmUp = 2;
    settle = 1;
    window = 2;
    idleWindow = 2;
  }

  boolean areInRange() {
    return pairs > 0
        && rounds > 0
        && backlog > 0
        && processors.orElse(1) > 0
        && Math.min(warmUp, settle) >= 0
        && Math.min(window, idleWindow) > 0
        && speed > 0;
  }

  Path launcher(Broker broker) {
    return (broker == Broker.BASELINE ? beside : checkout)
        .map(directory -> directory.resolve("tidelog"))
        .orElse(Checkout.LAUNCHER);
  }

  /** Follows the name of each load and of the result files. */
  String suffix() {
    return (usesVolume ? "-volume" : "")
        + (usesTls ? "-tls" : "")
        + processors.map(count -> "-" + count + "p").orElse("");
  }

  String describe() {
    return "cluster%s, %d of %s; windows of %s s, or %s s when idle, after %s s; speed %s"
            .formatted(
                suffix(),
                pairs,
                isOnlyTidelog ? "Tidelog" : "each broker",
                window,
                idleWindow,
                settle,
                speed)
        + (rounds > 1 ? "; each cluster has " + rounds + " of the samples" : "")
        + (usesVolume ? "; backlog " + backlog : "")
        + beside.map(directory -> "; beside " + directory).orElse("")
        + (profiles ? "; with profiles" : "")
        + (settings.isEmpty() ? "" : "; " + settings)
        + (jvmOptions.isEmpty() ? "" : "; " + jvmOptions)
        + checkout.map(directory -> "; Tidelog of " + directory).orElse("");
  }
}
