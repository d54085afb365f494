package io.tidelog.cli.cluster;

import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.client.BrokerOptions;
import io.tidelog.cli.client.OutputOptions;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.Output;
import io.tidelog.cli.terminal.Streams;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.config.ConfigResource;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code tidelog health}. */
@Command(
    name = "health",
    description = {
      "Check that the broker responds, all partitions have a leader, and the disks have free space.",
      "",
      "In a cluster it also fails if a leader lacks offsets that no reachable replica has. The exit code is 0 if no check failed, 1 if one did, and 3 if the broker cannot be reached. It writes no records.",
      ""
    },
    footer = {"", "Example:", "  tidelog health --timeout 5"})
public final class HealthCommand implements Callable<Integer> {
  private final Streams streams;

  @Mixin private OutputOptions format;
  @Mixin private BrokerOptions broker;

  public HealthCommand(Streams streams) {
    this.streams = streams;
  }

  @Override
  public Integer call() {
    List<HealthCheck> checks;
    Output output = format.open(streams);
    try (BrokerAdmin admin = BrokerAdmin.open(broker)) {
      ClusterState cluster = ClusterState.read(admin);
      Map<Integer, Long> reserves = new HashMap<>();
      Map<Integer, Config> configs = new TreeMap<>();
      for (Node node : cluster.brokers()) {
        configs(admin, node).ifPresent(found -> configs.put(node.id(), found));
      }
      configs.forEach((id, found) -> reserve(found).ifPresent(bytes -> reserves.put(id, bytes)));
      checks = new ArrayList<>(HealthCheck.of(cluster, reserves));
      checks.addAll(HealthCheck.offsets(cluster, configs));
    } catch (CommandException failure) {
      // A monitor that parses the output gets a row in this case too.
      if (output.isJson() && failure.exitCode() != ExitCode.USAGE) {
        output.table(
            List.of(
                new HealthCheck("brokers", HealthCheck.Status.FAILED, failure.getMessage()).row()));
      }
      throw failure;
    }
    output.table(checks.stream().map(HealthCheck::row).toList());
    return checks.stream().anyMatch(check -> check.status() == HealthCheck.Status.FAILED)
        ? ExitCode.FAILED
        : ExitCode.OK;
  }

  private static Optional<Config> configs(BrokerAdmin admin, Node node) {
    ConfigResource resource = new ConfigResource(ConfigResource.Type.BROKER, node.idString());
    return admin.awaitIfAuthorized(
        "the configs of broker " + node.id() + " could not be described",
        admin.admin().describeConfigs(List.of(resource)).values().get(resource));
  }

  /** The configured disk reserve. Kafka has none. */
  private static Optional<Long> reserve(Config configs) {
    return Optional.ofNullable(configs.get("tidelog.reserved.disk.bytes"))
        .filter(entry -> !entry.isDefault())
        .map(ConfigEntry::value)
        .map(String::strip)
        .filter(value -> value.matches("\\d{1,18}"))
        .map(Long::valueOf);
  }
}
