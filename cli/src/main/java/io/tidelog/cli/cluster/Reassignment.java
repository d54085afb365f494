package io.tidelog.cli.cluster;

import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.client.BrokerOptions;
import io.tidelog.cli.client.ExecuteOption;
import io.tidelog.cli.client.OutputOptions;
import io.tidelog.cli.client.Partitions;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.Output;
import io.tidelog.cli.terminal.Progress;
import io.tidelog.cli.terminal.Row;
import io.tidelog.cli.terminal.Streams;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** What rebalance and drain share: the options, and printing and carrying out a plan. */
final class Reassignment {
  private static final long POLL_MS = 200;
  private static final int MAX_AT_ONCE = 1000;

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
          "How long to wait for a stopped broker that a move needs (default: ${DEFAULT-VALUE}).")
  private int brokerWaitSeconds;

  @Mixin private ExecuteOption execute;
  @Mixin private OutputOptions format;
  @Mixin private BrokerOptions broker;

  /** Makes a plan from the running brokers and the replicas of all partitions. */
  interface Planner {
    ReplicaPlan plan(List<Node> brokers, Map<TopicPartition, List<Integer>> replicas);

    /** Runs before anything is planned or moved. */
    default void checkBefore(BrokerAdmin admin) {}

    /** Runs when the moves of these partitions have ended, before success is reported. */
    default void checkAfter(BrokerAdmin admin, Set<TopicPartition> moved) {}
  }

  int run(Streams streams, Planner planner) {
    if (atOnce < 1 || atOnce > MAX_AT_ONCE) {
      throw CommandException.usage(
          "--at-once is " + atOnce + ", expected 1 to " + MAX_AT_ONCE + ".");
    }
    if (brokerWaitSeconds < 1) {
      throw CommandException.usage(
          "--broker-wait is " + brokerWaitSeconds + ", expected at least 1.");
    }
    Optional<Long> bytesPerSecond = Optional.ofNullable(rate).map(Throttle::parseRate);
    Output output = format.open(streams);
    try (BrokerAdmin admin = BrokerAdmin.open(broker)) {
      planner.checkBefore(admin);
      Optional<Throttle> throttle = bytesPerSecond.map(limit -> new Throttle(admin, limit));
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
          move(admin, resumed, Map.of(), throttle, streams, output);
        }
        // Before planning, which may fail or find nothing left to do.
        throttle.ifPresent(Throttle::remove);
      } else if (!resumed.isEmpty()) {
        output.note(
            resumed.size() + " partition(s) are still moving. This plan follows their moves.");
      }
      Map<TopicPartition, Move> changes = plan(admin, planner, resumed);
      output.table(changes.entrySet().stream().map(Reassignment::row).toList());
      streams.out().flush();
      if (execute.isSet()) {
        if (!changes.isEmpty()) {
          move(admin, Map.of(), changes, throttle, streams, output);
          throttle.ifPresent(Throttle::remove);
        }
        Set<TopicPartition> moved = new HashSet<>(resumed.keySet());
        moved.addAll(changes.keySet());
        planner.checkAfter(admin, moved);
      }
      if (changes.isEmpty()) {
        output.note(
            resumed.isEmpty()
                ? "No partition needs to move."
                : "No other partition needs to move.");
      } else if (execute.isSet()) {
        output.note("Moved " + changes.size() + " partition(s).");
      } else {
        execute.noteDryRun(output, "move these partitions");
      }
    }
    return ExitCode.OK;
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

  /** A broker's metadata may not show yet that the resumed moves have ended. */
  private static Map<TopicPartition, Move> plan(
      BrokerAdmin admin, Planner planner, Map<TopicPartition, Move> resumed) {
    Map<TopicPartition, List<Integer>> replicas = replicas(admin);
    resumed.forEach((partition, move) -> replicas.replace(partition, move.to()));
    ReplicaPlan plan = planner.plan(brokers(admin), replicas);
    Map<TopicPartition, Move> changes = new LinkedHashMap<>();
    plan.changes()
        .forEach(
            (partition, next) ->
                changes.put(partition, new Move(plan.replicasBefore(partition), next)));
    return changes;
  }

  /** The running brokers. */
  private static List<Node> brokers(BrokerAdmin admin) {
    return List.copyOf(
        admin.await("the brokers could not be listed", admin.admin().describeCluster().nodes()));
  }

  private static Row row(Map.Entry<TopicPartition, Move> change) {
    return Row.of("move")
        .with("topic", change.getKey().topic())
        .with("partition", change.getKey().partition())
        .with("from", change.getValue().from())
        .with("to", change.getValue().to());
  }

  private static Map<TopicPartition, Move> moving(BrokerAdmin admin) {
    Map<TopicPartition, Move> moves = new HashMap<>();
    admin
        .await(
            "the reassignments could not be listed",
            admin.admin().listPartitionReassignments().reassignments())
        .forEach((partition, running) -> moves.put(partition, Move.of(running)));
    return moves;
  }

  /** Starts the planned moves, and returns when those and the running ones have ended. */
  private void move(
      BrokerAdmin admin,
      Map<TopicPartition, Move> running,
      Map<TopicPartition, Move> planned,
      Optional<Throttle> throttle,
      Streams streams,
      Output output) {
    Deque<TopicPartition> waiting = new ArrayDeque<>(planned.keySet());
    Map<TopicPartition, Move> started = new HashMap<>(running);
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
          LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(POLL_MS));
        } else {
          throttle.ifPresent(limit -> limit.apply(started));
          admin.await(
              "the partitions could not be reassigned",
              admin.admin().alterPartitionReassignments(next).all());
        }
        Set<TopicPartition> arrived = new HashSet<>(started.keySet());
        arrived.removeAll(moving(admin).keySet());
        if (!arrived.isEmpty()) {
          // A partition that gets no new leader now gets it at the controller's next balancing.
          admin.await(
              "the preferred leaders could not be elected",
              admin.admin().electLeaders(ElectionType.PREFERRED, arrived).partitions());
          started.keySet().removeAll(arrived);
        }
        watch.check(started, brokers(admin).stream().map(Node::id).toList());
        progress.at(total - waiting.size() - started.size(), total);
      }
    }
  }
}
