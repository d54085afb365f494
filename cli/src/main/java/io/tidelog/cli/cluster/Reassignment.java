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
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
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

  @Mixin private ExecuteOption execute;
  @Mixin private OutputOptions format;
  @Mixin private BrokerOptions broker;

  /** Makes a plan from the running brokers and the replicas of all partitions. */
  interface Planner {
    ReplicaPlan plan(List<Node> brokers, Map<TopicPartition, List<Integer>> replicas);
  }

  int run(Streams streams, Planner planner) {
    if (atOnce < 1 || atOnce > MAX_AT_ONCE) {
      throw CommandException.usage(
          "--at-once is " + atOnce + ", expected 1 to " + MAX_AT_ONCE + ".");
    }
    Output output = format.open(streams);
    try (BrokerAdmin admin = BrokerAdmin.open(broker)) {
      int moving = moving(admin).size();
      if (moving > 0) {
        throw CommandException.failed(
            moving + " partition(s) are still moving. Run this again when they have arrived.");
      }
      Map<TopicPartition, List<Integer>> replicas = new TreeMap<>(Partitions.ORDER);
      for (TopicDescription topic : new Partitions(admin).describeAll()) {
        for (TopicPartitionInfo partition : topic.partitions()) {
          replicas.put(
              new TopicPartition(topic.name(), partition.partition()),
              partition.replicas().stream().map(Node::id).toList());
        }
      }
      ReplicaPlan plan =
          planner.plan(
              List.copyOf(
                  admin.await(
                      "the brokers could not be listed", admin.admin().describeCluster().nodes())),
              replicas);
      Map<TopicPartition, List<Integer>> changes = plan.changes();
      List<Row> rows = new ArrayList<>();
      changes.forEach(
          (partition, next) ->
              rows.add(
                  Row.of("move")
                      .with("topic", partition.topic())
                      .with("partition", partition.partition())
                      .with("from", plan.replicasBefore(partition))
                      .with("to", next)));
      output.table(rows);
      streams.out().flush();
      if (changes.isEmpty()) {
        output.note("No partition needs to move.");
      } else if (execute.isSet()) {
        move(admin, changes, streams);
        output.note("Moved " + changes.size() + " partition(s).");
      } else {
        execute.noteDryRun(output, "move these partitions");
      }
    }
    return ExitCode.OK;
  }

  private static Set<TopicPartition> moving(BrokerAdmin admin) {
    return admin
        .await(
            "the reassignments could not be listed",
            admin.admin().listPartitionReassignments().reassignments())
        .keySet();
  }

  private void move(
      BrokerAdmin admin, Map<TopicPartition, List<Integer>> changes, Streams streams) {
    Deque<TopicPartition> waiting = new ArrayDeque<>(changes.keySet());
    Set<TopicPartition> started = new HashSet<>();
    try (Progress progress = Progress.of(streams, "partitions")) {
      while (!waiting.isEmpty() || !started.isEmpty()) {
        Map<TopicPartition, Optional<NewPartitionReassignment>> next = new HashMap<>();
        while (!waiting.isEmpty() && started.size() < atOnce) {
          TopicPartition partition = waiting.remove();
          started.add(partition);
          next.put(partition, Optional.of(new NewPartitionReassignment(changes.get(partition))));
        }
        if (next.isEmpty()) {
          LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(POLL_MS));
        } else {
          admin.await(
              "the partitions could not be reassigned",
              admin.admin().alterPartitionReassignments(next).all());
        }
        Set<TopicPartition> arrived = new HashSet<>(started);
        arrived.removeAll(moving(admin));
        if (!arrived.isEmpty()) {
          // A partition that gets no new leader now gets it at the controller's next balancing.
          admin.await(
              "the preferred leaders could not be elected",
              admin.admin().electLeaders(ElectionType.PREFERRED, arrived).partitions());
          started.removeAll(arrived);
        }
        progress.at((long) changes.size() - waiting.size() - started.size(), changes.size());
      }
    }
  }
}
