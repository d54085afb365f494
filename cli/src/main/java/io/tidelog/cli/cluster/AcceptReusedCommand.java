package io.tidelog.cli.cluster;

import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.client.BrokerOptions;
import io.tidelog.cli.client.ExecuteOption;
import io.tidelog.cli.client.OutputOptions;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.Output;
import io.tidelog.cli.terminal.Row;
import io.tidelog.cli.terminal.Streams;
import io.tidelog.healing.Healer.Unavailable;
import io.tidelog.healing.UnavailableConfigs;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code tidelog cluster accept-reused}. */
@Command(
    name = "accept-reused",
    description = {
      "End the health finding offsets-reused after a power cut.",
      "",
      "It changes no record and no group, and leaves out partitions that also have damage. It needs the same permissions as give-up.",
      ""
    },
    footer = {"", "Examples:", "  tidelog cluster accept-reused --execute"})
final class AcceptReusedCommand implements Callable<Integer> {
  private final Streams streams;

  @Mixin private ExecuteOption execute;
  @Mixin private OutputOptions format;
  @Mixin private BrokerOptions broker;

  AcceptReusedCommand(Streams streams) {
    this.streams = streams;
  }

  @Override
  public Integer call() {
    Output output = format.open(streams);
    try (BrokerAdmin admin = BrokerAdmin.open(broker)) {
      Map<UnavailableReplica, Row> plan = new LinkedHashMap<>();
      for (var node : admin.brokers()) {
        UnavailableReplica.in(node.id(), GiveUpCommand.configsOf(admin, node.id())).stream()
            .filter(replica -> replica.offsets().isOnlyReused())
            .forEach(replica -> plan.put(replica, row(replica.offsets())));
      }
      if (plan.isEmpty()) {
        output.note("No undamaged partition reports reused offsets. Nothing was changed.");
      } else {
        execute.report(
            output,
            plan,
            replica -> admin.await("the offsets could not be accepted", replica.giveUp(admin)),
            "accept these offsets");
      }
    }
    return ExitCode.OK;
  }

  private static Row row(Unavailable reused) {
    return Row.of("reused")
        .with("topic", reused.partition().topic())
        .with("partition", reused.partition().partition())
        .with("ranges", UnavailableConfigs.format(reused.ranges()));
  }
}
