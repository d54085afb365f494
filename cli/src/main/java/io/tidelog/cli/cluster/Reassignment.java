package io.tidelog.cli.cluster;

import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.client.BrokerOptions;
import io.tidelog.cli.client.ClusterSurvey;
import io.tidelog.cli.client.ExecuteOption;
import io.tidelog.cli.client.OutputOptions;
import io.tidelog.cli.client.Partitions;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.Output;
import io.tidelog.cli.terminal.Progress;
import io.tidelog.cli.terminal.Row;
import io.tidelog.cli.terminal.Streams;
import io.tidelog.health.NodeReport;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import org.apache.kafka.clients.admin.LogDirDescription;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * What the commands that move partitions share: the options, and printing and carrying out a plan.
 */
final class Reassignment {
  /** How long a broker's metadata may take to show the end of a move. */
  static final int METADATA_SECONDS = 5;

  private static final int MAX_AT_ONCE = 1000;
  private static final String CARRY_OUT = "carry out this plan";

  @Option(
      names = "--at-once",
      paramLabel = "N",
      defaultValue = "20",
      description = "How many partitions move at a time (default: ${DEFAULT-VALUE}).")
  private int atOnce;

  @Option(
      names = "--throttle",
      paramLabel = "RATE",
      description =
          "The bytes per second that each broker may send, and receive, for the moves, such as 50M."
              + " At the end, all throttles of reassignments are removed.")
  private String rate;

  @Option(
      names = "--broker-wait",
      paramLabel = "SECONDS",
      defaultValue = "300",
      description =
          "How long to wait for a stopped node that is needed (default: ${DEFAULT-VALUE}).")
  private int brokerWaitSeconds;

  @Mixin private ExecuteOption execute;
  @Mixin private OutputOptions format;
  @Mixin private BrokerOptions broker;

  /** The part of a command that differs. Its methods run in this order. */
  interface Planner {
    /** Runs before anything is planned or moved. */
    default void checkBefore(BrokerAdmin admin, Output output) {}

    /** The brokers that lose their replicas. */
    default Set<Integer> leaving() {
      return Set.of();
    }

    /** Plans from the running brokers, and the replicas and sizes of all partitions. */
    ReplicaPlan plan(
        List<Node> brokers,
        Map<TopicPartition, List<Integer>> replicas,
        Map<TopicPartition, Long> sizes);

    /** Plans what follows the moves and {@link #checkAfter}. */
    default List<Step> stepsAfter(BrokerAdmin admin) {
      return List.of();
    }

    /** Runs when the moves of these partitions have ended, before success is reported. */
    default void checkAfter(BrokerAdmin admin, Set<TopicPartition> moved) {}

    /** What --execute does if the plan is empty, for a command that then still has a result. */
    default Optional<String> actionWithoutPlan() {
      return Optional.empty();
    }

    /** Says what is left to do, after a run with --execute. */
    void conclude(BrokerAdmin admin, Output output);
  }

  BrokerOptions broker() {
    return broker;
  }

  boolean isExecuting() {
    return execute.isSet();
  }

  int waitSeconds() {
    return brokerWaitSeconds;
  }

  private void checkOptions() {
    if (atOnce < 1 || atOnce > MAX_AT_ONCE) {
      throw CommandException.usage(
          "--at-once is " + atOnce + ", expected 1 to " + MAX_AT_ONCE + ".");
    }
    if (brokerWaitSeconds < 1) {
      throw CommandException.usage(
          "--broker-wait is " + brokerWaitSeconds + ", expected at least 1.");
    }
  }

  int run(Streams streams, Planner planner) {
    checkOptions();
    Optional<Long> bytesPerSecond = Optional.ofNullable(rate).map(Throttle::parseRate);
    Output output = format.open(streams);
    try (BrokerAdmin admin = BrokerAdmin.open(broker)) {
      planner.checkBefore(admin, output);
      Optional<Throttle> throttle = bytesPerSecond.map(limit -> new Throttle(admin, limit));
      Map<TopicPartition, Move> resumed = resume(admin, throttle, streams, output);
      Map<TopicPartition, Move> changes = plan(admin, planner, resumed, output);
      List<Step> steps = planner.stepsAfter(admin);
      Step.print(steps, output);
      streams.out().flush();
      if (execute.isSet()) {
        Set<TopicPartition> cancelled = Set.of();
        if (!changes.isEmpty()) {
          cancelled = move(admin, Map.of(), changes, throttle, streams, output);
          throttle.ifPresent(Throttle::remove);
        }
        Set<TopicPartition> moved = new HashSet<>(resumed.keySet());
        moved.addAll(changes.keySet());
        moved.removeAll(cancelled);
        planner.checkAfter(admin, moved);
        requireNoneCancelled(cancelled);
      }
      if (changes.isEmpty()) {
        output.note(
            resumed.isEmpty()
                ? "No partition needs to move."
                : "No other partition needs to move.");
      } else if (execute.isSet()) {
        output.note("Moved " + changes.size() + " partition(s).");
      }
      if (execute.isSet()) {
        Step.run(steps, streams, output);
        planner.conclude(admin, output);
      } else if (!changes.isEmpty() || !steps.isEmpty()) {
        execute.noteDryRun(output, steps.isEmpty() ? "move these partitions" : CARRY_OUT);
      } else {
        planner.actionWithoutPlan().ifPresent(action -> execute.noteDryRun(output, action));
      }
    }
    return ExitCode.OK;
  }

  /** For a plan without moves. */
  int runSteps(Streams streams, Function<BrokerAdmin, List<Step>> planner, String conclusion) {
    checkOptions();
    Output output = format.open(streams);
    try (BrokerAdmin admin = BrokerAdmin.open(broker)) {
      List<Step> steps = planner.apply(admin);
      Step.print(steps, output);
      execute.noteDryRun(output, CARRY_OUT);
      if (execute.isSet()) {
        Step.run(steps, streams, output);
        output.note(conclusion);
      }
    }
    return ExitCode.OK;
  }

  /** Returns the moves that were under way. With --execute, they have ended by then. */
  private Map<TopicPartition, Move> resume(
      BrokerAdmin admin, Optional<Throttle> throttle, Streams streams, Output output) {
    Map<TopicPartition, Move> resumed = moving(admin);
    if (execute.isSet()) {
      if (throttle.isEmpty() && Throttle.isSet(admin)) {
        output.note(
            "The brokers have a replication throttle, which stays. Add --throttle to replace it and remove it at the end.");
      }
      if (!resumed.isEmpty()) {
        output.note("Waiting for " + resumed.size() + " partition(s) that are already moving.");
        streams.out().flush();
        throttle.ifPresent(limit -> limit.apply(resumed));
        requireNoneCancelled(move(admin, resumed, Map.of(), throttle, streams, output));
      }
      // Before planning, which may fail or find nothing left to do.
      throttle.ifPresent(Throttle::remove);
    } else if (!resumed.isEmpty()) {
      output.note(
          resumed.size() + " partition(s) are still moving. This plan follows their moves.");
    }
    return resumed;
  }

  /** The replicas of all partitions that the user may describe. */
  static Map<TopicPartition, List<Integer>> replicas(BrokerAdmin admin) {
    Map<TopicPartition, List<Integer>> replicas = new TreeMap<>(Partitions.ORDER);
    for (TopicDescription topic : new Partitions(admin).describeAll()) {
      for (TopicPartitionInfo partition : topic.partitions()) {
        replicas.put(
            new TopicPartition(topic.name(), partition.partition()),
            partition.replicas().stream().map(Node::id).toList());
      }
    }
    return replicas;
  }

  /** Plans the moves, and prints them. */
  private Map<TopicPartition, Move> plan(
      BrokerAdmin admin, Planner planner, Map<TopicPartition, Move> resumed, Output output) {
    Map<TopicPartition, List<Integer>> replicas = replicas(admin);
    // A broker's metadata may not show yet that the resumed moves have ended.
    resumed.forEach((partition, move) -> replicas.replace(partition, move.to()));
    List<Node> brokers = new ArrayList<>(brokers(admin));
    Set<Integer> silent = new TreeSet<>(brokers.stream().map(Node::id).toList());
    var directories = DiskUse.directories(admin, silent);
    silent.removeAll(directories.keySet());
    if (!silent.isEmpty()) {
      output.note("The brokers " + silent + " did not report their sizes and free space.");
    }
    Set<Integer> cordoned = new TreeSet<>(directories.keySet());
    cordoned.removeIf(id -> planner.leaving().contains(id) || !isCordoned(directories.get(id)));
    if (!cordoned.isEmpty()) {
      output.note(
          "The brokers "
              + cordoned
              + " are cordoned. They get no replica, and their partitions are not balanced.");
      brokers.removeIf(node -> cordoned.contains(node.id()));
      if (planner.leaving().isEmpty()) {
        replicas.values().removeIf(ids -> ids.stream().anyMatch(cordoned::contains));
      }
    }
    DiskUse disks = DiskUse.of(directories);
    Map<TopicPartition, Move> changes = planner.plan(brokers, replicas, disks.sizes()).changes();
    disks.requireSpace(changes);
    output.table(
        changes.entrySet().stream()
            .map(each -> row(each.getKey(), each.getValue(), disks))
            .toList());
    warnOfRejectedWrites(admin, changes, output);
    return changes;
  }

  private static boolean isCordoned(Map<String, LogDirDescription> directories) {
    return !directories.isEmpty()
        && directories.values().stream().allMatch(LogDirDescription::isCordoned);
  }

  /** Kafka caps min.insync.replicas at the number of replicas, with those that a move adds. */
  private void warnOfRejectedWrites(
      BrokerAdmin admin, Map<TopicPartition, Move> changes, Output output) {
    List<TopicPartition> copied = new ArrayList<>(changes.keySet());
    copied.removeIf(partition -> changes.get(partition).added().isEmpty());
    List<ConfigResource> topics =
        copied.stream().map(TopicPartition::topic).distinct().map(Configs::topic).toList();
    Map<String, String> minIsr =
        Configs.read(admin, topics, "min.insync.replicas", ApiException.class);
    copied.removeIf(each ->
        changes.get(each).from().size()
            >= Integer.parseInt(minIsr.getOrDefault(each.topic(), "1")));
    if (!copied.isEmpty()
        && ClusterSurvey.read(broker).brokers().stream()
            .anyMatch(node -> node.report().coverage() == NodeReport.Coverage.DIRECTORIES)) {
      output.note(
          "While they are copied, %s reject acks=all, because they have fewer replicas than min.insync.replicas."
              .formatted(MoveWatch.names(copied)));
    }
  }

  /** The running brokers. */
  static List<Node> brokers(BrokerAdmin admin) {
    return List.copyOf(
        admin.await("the brokers could not be listed", admin.admin().describeCluster().nodes()));
  }

  private static Row row(TopicPartition partition, Move move, DiskUse disks) {
    return move.row(partition).with("copiedBytes", disks.sizeOf(partition) * move.added().size());
  }

  static Map<TopicPartition, Move> moving(BrokerAdmin admin) {
    Map<TopicPartition, Move> moves = new HashMap<>();
    admin
        .await(
            "the reassignments could not be listed",
            admin.admin().listPartitionReassignments().reassignments())
        .forEach((partition, running) -> moves.put(partition, Move.of(running)));
    return moves;
  }

  private static void requireNoneCancelled(Set<TopicPartition> cancelled) {
    if (!cancelled.isEmpty()) {
      throw CommandException.failed(
          "The moves of %s were cancelled or replaced, so no further ones were started. Run this command again to plan anew."
              .formatted(MoveWatch.names(cancelled)));
    }
  }

  /** Of moves that have ended, those that did not end at their target. */
  private static Set<TopicPartition> missed(BrokerAdmin admin, Map<TopicPartition, Move> ended) {
    Map<TopicPartition, TopicPartitionInfo> unconfirmed = new HashMap<>();
    Set<TopicPartition> asked = new HashSet<>(ended.keySet());
    Polling.until(
        METADATA_SECONDS,
        () -> {
          unconfirmed.clear();
          unconfirmed.putAll(describe(admin, asked));
          unconfirmed
              .entrySet()
              .removeIf(each -> ended.get(each.getKey()).isComplete(each.getValue()));
          asked.retainAll(unconfirmed.keySet());
          return asked.isEmpty();
        });
    // A new replica may have left the ISR since.
    asked.removeIf(each -> ended.get(each).hasTarget(unconfirmed.get(each)));
    return asked;
  }

  /** Omits the partitions that have been deleted. */
  private static Map<TopicPartition, TopicPartitionInfo> describe(
      BrokerAdmin admin, Set<TopicPartition> partitions) {
    var topics =
        admin
            .admin()
            .describeTopics(partitions.stream().map(TopicPartition::topic).distinct().toList())
            .topicNameValues();
    Map<TopicPartition, TopicPartitionInfo> found = new HashMap<>();
    for (TopicPartition each : partitions) {
      admin
          .awaitUnless(
              UnknownTopicOrPartitionException.class,
              each + " could not be described",
              topics.get(each.topic()))
          .stream()
          .flatMap(topic -> topic.partitions().stream())
          .filter(info -> info.partition() == each.partition())
          .forEach(info -> found.put(each, info));
    }
    return found;
  }

  /**
   * Starts the planned moves, and waits until those and the running ones have ended.
   *
   * @return the partitions whose moves somebody has cancelled; no move starts after such a one
   */
  private Set<TopicPartition> move(
      BrokerAdmin admin,
      Map<TopicPartition, Move> running,
      Map<TopicPartition, Move> planned,
      Optional<Throttle> throttle,
      Streams streams,
      Output output) {
    Deque<TopicPartition> waiting = new ArrayDeque<>(planned.keySet());
    Map<TopicPartition, Move> started = new HashMap<>(running);
    Set<TopicPartition> cancelled = new HashSet<>();
    long total = (long) running.size() + planned.size();
    try (Progress progress = Progress.of(streams, "partitions")) {
      MoveWatch watch =
          new MoveWatch(
              brokerWaitSeconds,
              System::nanoTime,
              text -> {
                progress.erase();
                output.note(text);
                streams.out().flush();
              });
      while (!waiting.isEmpty() || !started.isEmpty()) {
        Map<TopicPartition, Optional<NewPartitionReassignment>> next = new HashMap<>();
        while (!waiting.isEmpty() && started.size() < atOnce) {
          TopicPartition partition = waiting.remove();
          Move move = planned.get(partition);
          started.put(partition, move);
          next.put(partition, Optional.of(new NewPartitionReassignment(move.to())));
        }
        if (next.isEmpty()) {
          Polling.pause();
        } else {
          throttle.ifPresent(limit -> limit.apply(started));
          admin.await(
              "the partitions could not be reassigned",
              admin.admin().alterPartitionReassignments(next).all());
        }
        Map<TopicPartition, Move> ended = new HashMap<>(started);
        ended.keySet().removeAll(moving(admin).keySet());
        if (!ended.isEmpty()) {
          cancelled.addAll(missed(admin, ended));
          Election.electPreferred(admin, ended.keySet());
          started.keySet().removeAll(ended.keySet());
        }
        if (!cancelled.isEmpty()) {
          waiting.clear();
        }
        watch.check(started, brokers(admin).stream().map(Node::id).toList());
        progress.at(total - waiting.size() - started.size(), total);
      }
    }
    return cancelled;
  }
}
