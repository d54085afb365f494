package io.tidelog.cli.cluster;

import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.client.ClusterSurvey;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.Output;
import io.tidelog.cli.terminal.Progress;
import io.tidelog.cli.terminal.Streams;
import io.tidelog.health.Facts;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidelog cluster replace-disk}. */
@Command(
    name = "replace-disk",
    description = {
      "Prepare a node for the loss of a disk, or wait until it has its data back.",
      "",
      "Run it before you stop the node. It checks that other nodes have all of this node's data,"
          + " and moves the partitions that have no other replica. Then replace the disk, start the"
          + " node, and run it with --finish.",
      ""
    },
    footer = {
      "",
      "Examples:",
      "  tidelog cluster replace-disk 2 --execute",
      "  tidelog cluster replace-disk 2 --finish --execute"
    })
final class ReplaceDiskCommand implements Callable<Integer>, Reassignment.Planner {
  private final Streams streams;

  @Parameters(paramLabel = "NODE", description = "The node id.")
  private int node;

  @Option(
      names = "--finish",
      description =
          "The node has its new disk: wait until it is in sync, and elect the preferred leaders.")
  private boolean isFinishing;

  @Option(
      names = "--accept-downtime",
      description =
          "Accept that partitions with too few replicas reject acks=all until the node is in sync.")
  private boolean acceptsDowntime;

  @Option(
      names = "--trust-other-replicas",
      description = "Assume that the replicas on Kafka brokers are complete.")
  private boolean trustsOthers;

  @Option(
      names = "--lists-other-voter",
      description =
          "Confirm that controller.quorum.bootstrap.servers in the node's file lists another"
              + " current voter. Needed for a voter that is stopped or is no broker.")
  private boolean listsOtherVoter;

  @Mixin private Reassignment reassignment;

  /** The node's replicas that are not in sync, at the last look. */
  private List<Facts.Partition> behind = List.of();

  ReplaceDiskCommand(Streams streams) {
    this.streams = streams;
  }

  @Override
  public Integer call() {
    return isFinishing
        ? reassignment.runSteps(
            streams,
            this::finishing,
            "Node %d is in sync. The disk is replaced, and the old one is no longer needed."
                .formatted(node))
        : reassignment.run(streams, this);
  }

  @Override
  public void checkBefore(BrokerAdmin admin, Output output) {
    Safety safety = requireSafe(admin);
    boolean isUp = safety.upBrokers().contains(node);
    Map<Integer, List<String>> voters = Membership.voterAddresses(admin);
    Optional<String> listed =
        isUp ? Configs.ofBroker(admin, node, Membership.BOOTSTRAP_SERVERS) : Optional.empty();
    if (listed.isEmpty()) {
      if (!listsOtherVoter
          && safety.voters().contains(node)
          && RemoveNodeCommand.isDynamic(admin)) {
        throw CommandException.failed(
            "The settings of voter %d cannot be read. If it lists no other voter, it may start a second cluster on an empty disk. Set %s in its file, and add --lists-other-voter."
                .formatted(node, Membership.bootstrapSetting(voters)));
      }
    } else if (!listed.get().isEmpty() && !namesAnotherVoter(listed.get(), voters)) {
      throw CommandException.failed(
          "Node %d lists no other voter, so with an empty disk it would not find this cluster, and may start a second one. Set %s in its file, and restart it first."
              .formatted(node, Membership.bootstrapSetting(voters)));
    }
  }

  private boolean namesAnotherVoter(String list, Map<Integer, List<String>> voters) {
    return voters.entrySet().stream()
        .filter(voter -> voter.getKey() != node)
        .flatMap(voter -> voter.getValue().stream())
        .anyMatch(each -> list.matches("(?i)(.*[,/ ])?" + Pattern.quote(each) + " *(,.*)?"));
  }

  private Safety requireSafe(BrokerAdmin admin) {
    Membership cluster = Membership.read(admin, reassignment.broker());
    cluster.requireMember(node);
    List<Risk> risks = new ArrayList<>(cluster.safety().ofErasing(node));
    risks.removeIf(risk -> acceptsDowntime && risk.isByDesign());
    risks.removeIf(risk -> trustsOthers && risk.reason().equals(Safety.UNVERIFIED));
    Risk.requireNone(risks);
    return cluster.safety();
  }

  @Override
  public Set<Integer> leaving() {
    return Set.of(node);
  }

  @Override
  public ReplicaPlan plan(
      List<Node> brokers,
      Map<TopicPartition, List<Integer>> replicas,
      Map<TopicPartition, Long> sizes) {
    return DrainCommand.drained(Set.of(node), brokers, replicas, sizes, ids -> ids.size() == 1);
  }

  @Override
  public void checkAfter(BrokerAdmin admin, Set<TopicPartition> moved) {
    DrainCommand.requireGone(admin, Set.of(node), moved::contains, ids -> ids.size() == 1);
    if (!moved.isEmpty()) {
      requireSafe(admin);
    }
  }

  @Override
  public Optional<String> actionWithoutPlan() {
    return Optional.of("check again and get the next steps");
  }

  @Override
  public void conclude(BrokerAdmin admin, Output output) {
    output.note(
        "Other nodes have all data of node %d. Stop it now, replace the disk, and start it. Then run: tidelog cluster replace-disk %d --finish --execute"
            .formatted(node, node));
  }

  private List<Step> finishing(BrokerAdmin admin) {
    Membership cluster = Membership.read(admin, reassignment.broker());
    cluster.requireMember(node);
    if (cluster.safety().voters().equals(Set.of(node))) {
      throw CommandException.failed(
          "Node %d is the only voter, so it has no cluster to copy from. If it had one, stop it, check %s in its file, and empty its disk again."
              .formatted(node, Membership.BOOTSTRAP_SERVERS));
    }
    return List.of(
        new Step("catch-up", "wait until node " + node + " is in sync", () -> catchUp(admin)),
        Election.step(admin));
  }

  /** Copying may take any time. Only a node or a partition that stays down ends the wait. */
  private void catchUp(BrokerAdmin admin) {
    try (Progress progress = Progress.of(streams, "partitions")) {
      while (true) {
        if (!Polling.until(reassignment.waitSeconds(), () -> canCatchUp(admin, progress))) {
          throw CommandException.failed(whyStuck());
        }
        requireOnlineDirectories(admin);
        if (behind.isEmpty()) {
          return;
        }
        Polling.pause();
      }
    }
  }

  private boolean canCatchUp(BrokerAdmin admin, Progress progress) {
    Facts facts = ClusterSurvey.read(reassignment.broker());
    behind = List.of();
    if (facts.quorum().voters().isEmpty()
        || !Membership.notJoined(admin, facts, Set.of(node)).isEmpty()) {
      return false;
    }
    List<Facts.Partition> hosted =
        facts.partitions().stream().filter(each -> each.replicas().contains(node)).toList();
    behind =
        hosted.stream().filter(each -> each.leader() < 0 || !each.isr().contains(node)).toList();
    progress.at((long) hosted.size() - behind.size(), hosted.size());
    return behind.isEmpty() || behind.stream().anyMatch(each -> each.leader() >= 0);
  }

  private String whyStuck() {
    return behind.isEmpty()
        ? "Node %d is not running, or has not joined the quorum. Check its log and tidelog health, and run this command again."
            .formatted(node)
        : "There is no leader to copy %s from. Start an in-sync replica, or see tidelog cluster elect-leaders --unclean."
            .formatted(MoveWatch.names(behind.stream().map(Safety::idOf).toList()));
  }

  private void requireOnlineDirectories(BrokerAdmin admin) {
    DiskUse.directories(admin, List.of(node))
        .getOrDefault(node, Map.of())
        .forEach((path, directory) -> {
          if (directory.error() != null) {
            throw CommandException.failed(
                "%s of node %d is offline. Replace that disk, and restart the node."
                    .formatted(path, node));
          }
        });
  }
}
