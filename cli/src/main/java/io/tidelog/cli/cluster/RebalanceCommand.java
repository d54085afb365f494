package io.tidelog.cli.cluster;

import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.Output;
import io.tidelog.cli.terminal.Streams;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tidelog cluster rebalance}. */
@Command(
    name = "rebalance",
    description = {
      "Spread each topic's replicas and leaders, and the bytes, evenly over the brokers.",
      ""
    },
    footer = {"", "Example:", "  tidelog cluster rebalance --replication-factor 3 --execute"})
final class RebalanceCommand implements Callable<Integer>, Reassignment.Planner {
  private final Streams streams;

  @Option(
      names = "--replication-factor",
      paramLabel = "N",
      description = "Also add replicas to each partition that has fewer than this.")
  private Integer replicationFactor;

  @Mixin private Reassignment reassignment;

  RebalanceCommand(Streams streams) {
    this.streams = streams;
  }

  @Override
  public Integer call() {
    return reassignment.run(streams, this);
  }

  @Override
  public ReplicaPlan plan(
      List<Node> brokers,
      Map<TopicPartition, List<Integer>> replicas,
      Map<TopicPartition, Long> sizes) {
    return balanced(brokers, replicas, sizes, replicationFactor);
  }

  @Override
  public List<Step> stepsAfter(BrokerAdmin admin) {
    return Election.misplaced(admin).isEmpty() ? List.of() : List.of(Election.step(admin));
  }

  @Override
  public void conclude(BrokerAdmin admin, Output output) {
    if (replicationFactor != null) {
      ReplicatedDefaults.warn(admin, replicationFactor, output);
    }
  }

  /** An even plan, in which each partition has at least the replication factor, if there is one. */
  static ReplicaPlan balanced(
      List<Node> brokers,
      Map<TopicPartition, List<Integer>> replicas,
      Map<TopicPartition, Long> sizes,
      Integer replicationFactor) {
    Set<Integer> stopped = new TreeSet<>();
    replicas.values().forEach(stopped::addAll);
    brokers.forEach(broker -> stopped.remove(broker.id()));
    if (!stopped.isEmpty()) {
      throw CommandException.failed(
          "The brokers "
              + stopped
              + " hold replicas but are not running. Start them, or run tidelog cluster remove-node.");
    }
    ReplicaPlan plan = new ReplicaPlan(brokers, replicas, sizes);
    if (replicationFactor != null) {
      if (replicationFactor < 1 || replicationFactor > brokers.size()) {
        throw CommandException.usage(
            "--replication-factor is %d, expected 1 to %d, the number of running brokers."
                .formatted(replicationFactor, brokers.size()));
      }
      plan.raiseTo(replicationFactor);
    }
    plan.balance();
    return plan;
  }
}
