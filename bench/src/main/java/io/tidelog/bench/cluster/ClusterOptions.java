package io.tidelog.bench.cluster;

import io.tidelog.bench.run.Checkout;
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

  @Option(names = "--tls", description = "TLS for the clients and for replication.")
  boolean usesTls;

  @Option(
      names = "--processors",
      paramLabel = "N",
      description = "Both brokers size themselves for so many processors.")
  Optional<Integer> processors = Optional.empty();

  @Option(names = "--only-tidelog", description = "Does not run Kafka.")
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

  void shortenForTrial() {
    pairs = 1;
    warmUp = 2;
    settle = 1;
    window = 2;
    idleWindow = 2;
  }

  boolean areInRange() {
    return pairs > 0
        && processors.orElse(1) > 0
        && Math.min(warmUp, settle) >= 0
        && Math.min(window, idleWindow) > 0
        && speed > 0;
  }

  Path launcher() {
    return checkout.map(directory -> directory.resolve("tidelog")).orElse(Checkout.LAUNCHER);
  }

  /** Follows the name of each load and of the result files. */
  String suffix() {
    return (usesTls ? "-tls" : "") + processors.map(count -> "-" + count + "p").orElse("");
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
        + (profiles ? "; with profiles" : "")
        + (settings.isEmpty() ? "" : "; " + settings)
        + (jvmOptions.isEmpty() ? "" : "; " + jvmOptions)
        + checkout.map(directory -> "; Tidelog of " + directory).orElse("");
  }
}
