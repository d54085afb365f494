package io.tidelog.cli.cluster;

import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.client.BrokerOptions;
import io.tidelog.cli.client.ExecuteOption;
import io.tidelog.cli.client.OutputOptions;
import io.tidelog.cli.client.Partitions;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.Output;
import io.tidelog.cli.terminal.Row;
import io.tidelog.cli.terminal.Streams;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.NoReassignmentInProgressException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code tidelog cluster cancel-moves}. */
@Command(
    name = "cancel-moves",
    description = {
      "Cancel all moves that are under way, such as those to a broker that has died.",
      "",
      "Each partition keeps its old replicas. The controller rejects this for a partition if none of"
          + " them is in sync.",
      ""
    },
    footer = {"", "Example:", "  tidelog cluster cancel-moves --execute"})
final class CancelMovesCommand implements Callable<Integer> {
  private final Streams streams;

  @Mixin private ExecuteOption execute;
  @Mixin private OutputOptions format;
  @Mixin private BrokerOptions broker;

  CancelMovesCommand(Streams streams) {
    this.streams = streams;
  }

  @Override
  public Integer call() {
    Output output = format.open(streams);
    try (BrokerAdmin admin = BrokerAdmin.open(broker)) {
      Map<TopicPartition, Row> plan = new TreeMap<>(Partitions.ORDER);
      Reassignment.moving(admin)
          .forEach((partition, move) -> plan.put(partition, move.row(partition)));
      if (plan.isEmpty()) {
        output.note("No partition is moving.");
      } else {
        execute.report(output, plan, partition -> cancel(admin, partition), "cancel these moves");
      }
    }
    return ExitCode.OK;
  }

  private static void cancel(BrokerAdmin admin, TopicPartition partition) {
    admin.awaitUnless(
        NoReassignmentInProgressException.class,
        "the move of " + partition + " could not be cancelled",
        admin.admin().alterPartitionReassignments(Map.of(partition, Optional.empty())).all());
  }
}
