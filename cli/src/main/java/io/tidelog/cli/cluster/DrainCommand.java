package io.tidelog.cli.cluster;

import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.Output;
import io.tidelog.cli.terminal.Streams;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code tidelog cluster drain}. */
@Command(
    name = "drain",
    description = {
      "Move all replicas off some brokers, running or not, but keep them in the cluster.",
      ""
    },
    footer = {"", "Example:", "  tidelog cluster drain 4 --throttle 50M --execute"})
final class DrainCommand implements Callable<Integer>, Reassignment.Planner {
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
  public void checkBefore(BrokerAdmin admin, Output output) {
    requireAllTopics(admin);
  }

  private static void requireAllTopics(BrokerAdmin admin) {
    if (HiddenTopics.mayExist(admin)) {
      throw CommandException.failed(
          "This user may not describe all topics, so replicas could stay behind. Drain as a user with the Describe permission on every topic.");
    }
  }

  @Override
  public void checkAfter(BrokerAdmin admin, Set<TopicPartition> moved) {
    requireGone(admin, drained, moved::contains, any -> true);
  }

  /**
   * Checks the result of {@link #drained}: topics may have been created meanwhile, and moves may
   * have been cancelled.
   *
   * @param hasMoved the partitions for which the metadata may still be outdated
   */
  static void requireGone(
      BrokerAdmin admin,
      Set<Integer> drained,
      Predicate<TopicPartition> hasMoved,
      Predicate<List<Integer>> isAffected) {
    requireAllTopics(admin);
    Map<TopicPartition, List<Integer>> left = new HashMap<>();
    Polling.until(
        Reassignment.METADATA_SECONDS,
        () -> {
          left.clear();
          left.putAll(Reassignment.replicas(admin));
          left.values()
              .removeIf(ids -> Collections.disjoint(ids, drained) || !isAffected.test(ids));
          return left.isEmpty() || !left.keySet().stream().allMatch(hasMoved);
        });
    if (!left.isEmpty()) {
      throw CommandException.failed(
          "The brokers %s still hold replicas of %s. Run this command again."
              .formatted(new TreeSet<>(drained), MoveWatch.names(left.keySet())));
    }
  }

  @Override
  public Set<Integer> leaving() {
    return drained;
  }

  @Override
  public ReplicaPlan plan(
      List<Node> brokers,
      Map<TopicPartition, List<Integer>> replicas,
      Map<TopicPartition, Long> sizes) {
    Set<Integer> unknown = new TreeSet<>(drained);
    brokers.forEach(broker -> unknown.remove(broker.id()));
    replicas.values().forEach(ids -> ids.forEach(unknown::remove));
    if (!unknown.isEmpty()) {
      throw CommandException.failed(
          "The brokers " + unknown + " are not running and hold no replica.");
    }
    return drained(drained, brokers, replicas, sizes, any -> true);
  }

  /** A plan that takes replicas off some brokers, if the running ones can take them. */
  static ReplicaPlan drained(
      Set<Integer> drained,
      List<Node> brokers,
      Map<TopicPartition, List<Integer>> replicas,
      Map<TopicPartition, Long> sizes,
      Predicate<List<Integer>> isAffected) {
    List<Node> remaining =
        brokers.stream().filter(broker -> !drained.contains(broker.id())).toList();
    replicas.forEach((partition, ids) -> {
      if (Collections.disjoint(ids, drained) || !isAffected.test(ids)) {
        return;
      }
      if (brokers.stream().noneMatch(broker -> ids.contains(broker.id()))) {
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
    ReplicaPlan plan = new ReplicaPlan(remaining, replicas, sizes);
    plan.drain(drained, isAffected);
    return plan;
  }

  @Override
  public void conclude(BrokerAdmin admin, Output output) {
    output.note(
        "A drained node still gets replicas of new topics, and a voter stays in the quorum. To take it out of the cluster, run tidelog cluster remove-node.");
  }
}
