package io.tidelog.cli.cluster;

import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.client.ClusterSurvey;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.Output;
import io.tidelog.cli.terminal.Streams;
import io.tidelog.health.Facts;
import io.tidelog.health.Quorum;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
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
    Facts facts = ClusterSurvey.read(reassignment.broker());
    Set<Integer> missing = Membership.notJoined(admin, facts, nodes);
    if (missing.isEmpty()) {
      return;
    }
    output.note(
        "This cluster's brokers are %s, and its voters %s."
            .formatted(
                facts.brokers().stream().map(Facts.Broker::id).sorted().toList(),
                facts.quorum().voters().stream().map(Quorum.Voter::id).sorted().toList()));
    if (reassignment.isExecuting()) {
      output.note(
          "Waiting up to %d s for the nodes %s to join."
              .formatted(reassignment.waitSeconds(), missing));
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
    return Membership.notJoined(admin, ClusterSurvey.read(reassignment.broker()), nodes);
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
    Set<Integer> voters = Membership.voters(admin).keySet();
    output.note(Membership.describeQuorum(voters));
    // The files that grow writes already list the first three.
    if (nodes.stream().anyMatch(id -> voters.contains(id) && isUnlisted(admin, id))) {
      Membership.noteBootstrapSetting(admin, output);
    }
  }

  /** Whether some broker does not have this voter among its bootstrap servers. */
  private static boolean isUnlisted(BrokerAdmin admin, int voter) {
    List<String> addresses = Membership.voterAddresses(admin).getOrDefault(voter, List.of());
    return Reassignment.brokers(admin).stream()
        .flatMap(each -> Configs.ofBroker(admin, each.id(), Membership.BOOTSTRAP_SERVERS).stream())
        .anyMatch(list -> !list.isEmpty() && addresses.stream().noneMatch(list::contains));
  }
}
