package io.tidelog.cli.cluster;

import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.Streams;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code tidelog cluster drain}. */
@Command(
    name = "drain",
    description = {
      "Move all replicas off some brokers, running or not, so that they can be removed.",
      ""
    },
    footer = {"", "Example:", "  tidelog cluster drain 4 --throttle 50M --execute"})
final class DrainCommand implements Callable<Integer>, Reassignment.Planner {
  private static final long POLL_MS = 200;

  /** How often to look whether a broker's metadata shows the end of the moves. */
  private static final int MAX_POLLS = 50;

  private final Streams streams;

  @Parameters(arity = "1..*", paramLabel = "BROKER", description = "The node ids of the brokers.")
  private Set<Integer> drained;

  @Mixin private Reassignment reassignment;

  DrainCommand(Streams streams) {
    this.streams = streams;
  }

  @Override
  public Integer call() {
    return reassignment.run(streams, this);
  }

  @Override
  public void checkBefore(BrokerAdmin admin) {
    if (HiddenTopics.mayExist(admin)) {
      throw CommandException.failed(
          "This user may not describe all topics, so replicas could stay behind. Drain as a user with the Describe permission on every topic.");
    }
  }

  /** Topics may have been created meanwhile, and moves may have been cancelled. */
  @Override
  public void checkAfter(BrokerAdmin admin, Set<TopicPartition> moved) {
    checkBefore(admin);
    for (int polls = 1; ; polls++) {
      Map<TopicPartition, List<Integer>> left = Reassignment.replicas(admin);
      left.values().removeIf(ids -> ids.stream().noneMatch(drained::contains));
      if (left.isEmpty()) {
        return;
      }
      if (polls == MAX_POLLS || !moved.containsAll(left.keySet())) {
        throw CommandException.failed(
            "The brokers %s still hold replicas of %s. Run this command again."
                .formatted(new TreeSet<>(drained), MoveWatch.names(left.keySet())));
      }
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(POLL_MS));
    }
  }

  @Override
  public ReplicaPlan plan(List<Node> brokers, Map<TopicPartition, List<Integer>> replicas) {
    Set<Integer> unknown = new TreeSet<>(drained);
    brokers.forEach(broker -> unknown.remove(broker.id()));
    replicas.values().forEach(ids -> ids.forEach(unknown::remove));
    if (!unknown.isEmpty()) {
      throw CommandException.failed(
          "The brokers " + unknown + " are not running and hold no replica.");
    }
    List<Node> remaining =
        brokers.stream().filter(broker -> !drained.contains(broker.id())).toList();
    replicas.forEach(
        (partition, ids) -> {
          if (ids.stream().anyMatch(drained::contains)
              && brokers.stream().noneMatch(broker -> ids.contains(broker.id()))) {
            throw CommandException.failed(
                "No replica of partition %s is running, so it cannot be copied. Start one of the brokers %s."
                    .formatted(partition, ids));
          }
          long free = remaining.stream().filter(broker -> !ids.contains(broker.id())).count();
          if (free < ids.stream().filter(drained::contains).count()) {
            throw CommandException.failed(
                "Partition %s has %d replica(s), but only %d running broker(s) would remain. Add a broker first."
                    .formatted(partition, ids.size(), remaining.size()));
          }
        });
    ReplicaPlan plan = new ReplicaPlan(remaining, replicas);
    plan.drain(drained);
    return plan;
  }
}
