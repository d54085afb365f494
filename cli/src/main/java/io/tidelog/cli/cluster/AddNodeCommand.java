package io.tidelog.cli.cluster;

import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.client.ClusterSurvey;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.Output;
import io.tidelog.cli.terminal.Streams;
import io.tidelog.health.Facts;
import java.util.ArrayList;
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
import picocli.CommandLine.Parameters;

/** {@code tidelog cluster add-node}. */
@Command(
    name = "add-node",
    description = {
      "Wait for new nodes to join, and give them their share of the partitions.",
      "",
      "Start the nodes first. A controller joins the quorum by itself.",
      ""
    },
    footer = {
      "",
      "Examples:",
      "  tidelog cluster add-node 4 --throttle 50M --execute",
      "  tidelog cluster add-node 2 3 --replication-factor 3 --execute"
    })
final class AddNodeCommand implements Callable<Integer>, Reassignment.Planner {
  private final Streams streams;

  @Parameters(arity = "1..*", paramLabel = "NODE", description = "The ids of the new nodes.")
  private Set<Integer> nodes;

  @Option(
      names = "--replication-factor",
      paramLabel = "N",
      description =
          "Also add replicas to each partition that has fewer than this. With 3 or more, then raise"
              + " the default of min.insync.replicas to 2.")
  private Integer replicationFactor;

  @Mixin private Reassignment reassignment;

  AddNodeCommand(Streams streams) {
    this.streams = streams;
  }

  @Override
  public Integer call() {
    return reassignment.run(streams, this);
  }

  @Override
  public void checkBefore(BrokerAdmin admin, Output output) {
    if (missing(admin).isEmpty()) {
      return;
    }
    if (reassignment.isExecuting()) {
      output.note(
          "Waiting up to %d s for the nodes %s to join."
              .formatted(reassignment.waitSeconds(), missing(admin)));
      streams.out().flush();
      if (Polling.until(reassignment.waitSeconds(), () -> missing(admin).isEmpty())) {
        return;
      }
    }
    throw CommandException.failed(
        "The nodes %s have not joined this cluster, or its quorum. Start them; a node's log says what it waits for."
            .formatted(missing(admin)));
  }

  private Set<Integer> missing(BrokerAdmin admin) {
    Facts facts = ClusterSurvey.read(reassignment.broker());
    Set<Integer> missing = new TreeSet<>(nodes);
    missing.removeAll(Membership.upVoters(facts));
    // A node with both roles must be a voter and an unfenced broker, which happen in any order.
    for (Facts.Broker broker : facts.brokers()) {
      if (nodes.contains(broker.id()) && !broker.isUp()) {
        missing.add(broker.id());
      } else if (missing.contains(broker.id()) && !isController(admin, broker.id())) {
        missing.remove(broker.id());
      }
    }
    return missing;
  }

  private static boolean isController(BrokerAdmin admin, int broker) {
    return Configs.ofBroker(admin, broker, "process.roles").orElse("").contains("controller");
  }

  @Override
  public ReplicaPlan plan(
      List<Node> brokers,
      Map<TopicPartition, List<Integer>> replicas,
      Map<TopicPartition, Long> sizes) {
    return RebalanceCommand.balanced(brokers, replicas, sizes, replicationFactor);
  }

  @Override
  public List<Step> stepsAfter(BrokerAdmin admin) {
    List<Step> steps = new ArrayList<>();
    if (replicationFactor != null) {
      steps.addAll(ReplicatedDefaults.steps(admin, replicationFactor));
    }
    if (!Election.misplaced(admin).isEmpty()) {
      steps.add(Election.step(admin));
    }
    return steps;
  }

  @Override
  public void conclude(BrokerAdmin admin, Output output) {
    if (replicationFactor != null) {
      ReplicatedDefaults.warn(admin, replicationFactor, output);
    }
    output.note(Membership.describeQuorum(Membership.voters(admin).keySet()));
  }
}
