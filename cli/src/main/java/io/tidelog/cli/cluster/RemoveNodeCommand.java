package io.tidelog.cli.cluster;

import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.Output;
import io.tidelog.cli.terminal.Streams;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.FeatureUpdate;
import org.apache.kafka.clients.admin.FinalizedVersionRange;
import org.apache.kafka.clients.admin.UpdateFeaturesOptions;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.BrokerIdNotRegisteredException;
import org.apache.kafka.common.errors.ControllerIdNotRegisteredException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.errors.VoterNotFoundException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidelog cluster remove-node}. */
@Command(
    name = "remove-node",
    description = {
      "Remove a running or dead node from the cluster for good.",
      "",
      "It moves the node's replicas to other brokers, removes it from the quorum, and unregisters"
          + " it. A running broker then shuts down. An interrupted run can be repeated.",
      ""
    },
    footer = {"", "Example:", "  tidelog cluster remove-node 4 --throttle 50M --execute"})
final class RemoveNodeCommand implements Callable<Integer>, Reassignment.Planner {
  private static final String KRAFT_VERSION = "kraft.version";

  /** How long an unregistered broker may take to shut down. */
  private static final int SHUTDOWN_SECONDS = 60;

  private final Streams streams;

  @Parameters(paramLabel = "NODE", description = "The node id.")
  private int node;

  @Option(
      names = "--make-quorum-dynamic",
      description =
          "First upgrade a static quorum to a dynamic one, whose voters can change. This cannot be"
              + " undone, and all voters must be running.")
  private boolean mayUpgrade;

  @Option(
      names = "--wait-for-stop",
      description =
          "Unregister the node only when you have stopped it. Use it if systemd or a container"
              + " runtime would restart the node, which would then join again.")
  private boolean awaitsStop;

  @Option(
      names = "--trust-other-replicas",
      description = "Assume that the replicas on Kafka brokers are complete.")
  private boolean trustsOthers;

  @Mixin private Reassignment reassignment;

  private Membership cluster;
  private boolean needsUpgrade;

  RemoveNodeCommand(Streams streams) {
    this.streams = streams;
  }

  @Override
  public Integer call() {
    if (node < 0) {
      throw CommandException.usage("NODE is " + node + ", expected a node id of at least 0.");
    }
    return reassignment.run(streams, this);
  }

  @Override
  public void checkBefore(BrokerAdmin admin, Output output) {
    cluster = requireSafe(admin);
    Safety safety = cluster.safety();
    if (!cluster.isMember(node)) {
      requireLeftover(admin, output);
      output.note("Node " + node + " is neither a broker nor a voter of this cluster.");
    }
    if (!safety.voters().contains(node)) {
      return;
    }
    needsUpgrade = !isDynamic(admin);
    if (needsUpgrade && !(mayUpgrade && safety.upVoters().equals(safety.voters()))) {
      throw CommandException.failed(
          "Node %d is a voter of a static quorum, which cannot change. Add --make-quorum-dynamic while all voters run, or give a new machine this node's id and address."
              .formatted(node));
    }
    Set<Integer> rest = new TreeSet<>(safety.voters());
    rest.remove(node);
    output.note("Afterwards: " + Membership.describeQuorum(rest));
  }

  /** Rejects a mistyped id, but not that of a node whose removal was interrupted. */
  private void requireLeftover(BrokerAdmin admin, Output output) {
    if (cluster.observers().contains(node)
        || Reassignment.replicas(admin).values().stream().anyMatch(ids -> ids.contains(node))) {
      return;
    }
    // A broker cannot list the registered controllers, so only the attempt finds a stopped one.
    if (!reassignment.isExecuting()) {
      output.note("A stopped controller that is no longer a voter is found only with --execute.");
    } else if (tryUnregisterController(admin)) {
      output.note("Controller " + node + " was still registered, and is now removed.");
      return;
    }
    cluster.requireMember(node);
  }

  private Membership requireSafe(BrokerAdmin admin) {
    Membership now = Membership.read(admin, reassignment.broker());
    List<Risk> risks = new ArrayList<>(now.safety().ofRemoving(node));
    risks.removeIf(risk -> trustsOthers && risk.reason().equals(Safety.UNVERIFIED));
    Risk.requireNone(risks);
    return now;
  }

  static boolean isDynamic(BrokerAdmin admin) {
    FinalizedVersionRange level =
        admin
            .await(
                "the features could not be described",
                admin.admin().describeFeatures().featureMetadata())
            .finalizedFeatures()
            .get(KRAFT_VERSION);
    return level != null && level.maxVersionLevel() > 0;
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
    return DrainCommand.drained(Set.of(node), brokers, replicas, sizes, any -> true);
  }

  @Override
  public void checkAfter(BrokerAdmin admin, Set<TopicPartition> moved) {
    requireDrained(admin);
  }

  private void requireDrained(BrokerAdmin admin) {
    DrainCommand.requireGone(admin, Set.of(node), any -> true, any -> true);
  }

  /** The voter goes first: an unregistered broker shuts down, and could take the majority along. */
  @Override
  public List<Step> stepsAfter(BrokerAdmin admin) {
    List<Step> steps = new ArrayList<>();
    if (needsUpgrade) {
      steps.add(new Step("upgrade-quorum", "make the quorum dynamic", () -> upgrade(admin)));
    }
    if (cluster.safety().voters().contains(node)) {
      steps.add(
          new Step(
              "remove-voter", "remove voter " + node + " from the quorum", () -> unseat(admin)));
    }
    if (awaitsStop && cluster.isMember(node)) {
      steps.add(
          new Step(
              "await-stop",
              "wait until you have stopped node " + node + " and disabled its service",
              () -> awaitStop(admin)));
    }
    if (cluster.brokers().contains(node)) {
      String effect =
          !awaitsStop && cluster.safety().upBrokers().contains(node)
              ? ", which then exits with code 1 and must not be restarted (see --wait-for-stop)"
              : "";
      steps.add(
          new Step(
              "unregister-broker", "unregister broker " + node + effect, () -> unregister(admin)));
    }
    // A broker cannot list the registered controllers, so this step is always tried.
    steps.add(
        new Step(
            "unregister-controller",
            "unregister controller " + node + ", if there is one",
            () -> unregisterController(admin)));
    return steps;
  }

  private void upgrade(BrokerAdmin admin) {
    FeatureUpdate toOne = new FeatureUpdate((short) 1, FeatureUpdate.UpgradeType.UPGRADE);
    admin.await(
        "the quorum could not be made dynamic",
        admin
            .admin()
            .updateFeatures(Map.of(KRAFT_VERSION, toOne), new UpdateFeaturesOptions())
            .all());
  }

  private void unseat(BrokerAdmin admin) {
    // The moves may have taken hours.
    requireSafe(admin);
    removeVoter(admin);
  }

  /** The quorum takes one change at a time, and has no leader for a moment if this node led. */
  private void removeVoter(BrokerAdmin admin) {
    boolean isRemoved =
        Polling.until(
            reassignment.waitSeconds(),
            () -> {
              Map<Integer, Uuid> voters = Membership.voters(admin);
              if (voters.containsKey(node)) {
                tolerate(
                    admin,
                    "voter " + node + " could not be removed",
                    admin.admin().removeRaftVoter(node, voters.get(node)).all(),
                    List.of(RetriableException.class, VoterNotFoundException.class));
              }
              return !voters.isEmpty() && !voters.containsKey(node);
            });
    if (!isRemoved) {
      throw CommandException.failed(
          "The quorum has not removed voter %d. Check tidelog health, and run this command again."
              .formatted(node));
    }
  }

  private void awaitStop(BrokerAdmin admin) {
    if (!Polling.until(reassignment.waitSeconds(), () -> hasStopped(admin))) {
      throw CommandException.failed(
          "Node " + node + " is still running. Stop it, and run this command again.");
    }
  }

  private boolean hasStopped(BrokerAdmin admin) {
    return Reassignment.brokers(admin).stream().noneMatch(broker -> broker.id() == node)
        && Membership.hasStoppedFetching(admin, node);
  }

  private void unregister(BrokerAdmin admin) {
    // A running broker gets replicas of new topics until the moment that it is unregistered.
    requireDrained(admin);
    tolerate(
        admin,
        "broker " + node + " could not be unregistered",
        admin.admin().unregisterBroker(node).all(),
        List.of(BrokerIdNotRegisteredException.class));
  }

  private void unregisterController(BrokerAdmin admin) {
    // A controller registers again while it runs.
    if (!awaitsStop && cluster.safety().upBrokers().contains(node)) {
      Polling.until(SHUTDOWN_SECONDS, () -> hasStopped(admin));
    }
    // With auto-join, Kafka and release 0.2 add themselves again for as long as they run.
    if (awaitsStop || cluster.safety().upBrokers().contains(node)) {
      removeVoter(admin);
    }
    tryUnregisterController(admin);
  }

  private boolean tryUnregisterController(BrokerAdmin admin) {
    return tolerate(
        admin,
        "controller " + node + " could not be unregistered",
        admin.admin().unregisterController(node).all(),
        List.of(ControllerIdNotRegisteredException.class, UnsupportedVersionException.class));
  }

  /** Returns whether the request has succeeded. */
  private static boolean tolerate(
      BrokerAdmin admin, String what, KafkaFuture<Void> response, List<Class<?>> tolerated) {
    Throwable failure =
        response.toCompletionStage().handle((done, e) -> e).toCompletableFuture().join();
    if (tolerated.stream().noneMatch(type -> type.isInstance(failure))) {
      admin.await(what, response);
    }
    return failure == null;
  }

  @Override
  public void conclude(BrokerAdmin admin, Output output) {
    requireDrained(admin);
    if (!awaitsStop
        && cluster.safety().upVoters().contains(node)
        && !cluster.brokers().contains(node)) {
      output.note(
          "Controller %d is no longer a voter. Stop it, and run this command again to unregister it."
              .formatted(node));
    } else if (cluster.isMember(node)) {
      output.note(
          "Node %d is removed. Keep it stopped: if it starts, it joins again.".formatted(node));
    }
    if (cluster.safety().voters().contains(node)) {
      Membership.noteBootstrapSetting(admin, output);
    }
  }
}
