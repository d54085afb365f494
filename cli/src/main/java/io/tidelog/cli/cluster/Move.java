package io.tidelog.cli.cluster;

import io.tidelog.cli.terminal.Row;
import java.util.List;
import org.apache.kafka.clients.admin.PartitionReassignment;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;

/** The replicas of a partition before and after a reassignment. */
record Move(List<Integer> from, List<Integer> to) {
  /** A move that is under way. */
  static Move of(PartitionReassignment running) {
    return new Move(
        without(running.replicas(), running.addingReplicas()),
        without(running.replicas(), running.removingReplicas()));
  }

  /** The brokers that must copy the partition. */
  List<Integer> added() {
    return without(to, from);
  }

  /** The stopped brokers that hold this move up: new replicas, or else all the old ones. */
  List<Integer> stoppedBrokers(List<Integer> running) {
    List<Integer> targets = without(added(), running);
    return targets.isEmpty() && from.stream().noneMatch(running::contains) ? from : targets;
  }

  /** Whether the partition has the replicas that this move is to leave. */
  boolean hasTarget(TopicPartitionInfo partition) {
    return ids(partition.replicas()).equals(to);
  }

  /**
   * A move that only adds replicas has its target from the start, and a broker may still show that
   * after the move was cancelled. The new replicas are in sync only at its end.
   */
  boolean isComplete(TopicPartitionInfo partition) {
    return hasTarget(partition) && ids(partition.isr()).containsAll(added());
  }

  private static List<Integer> ids(List<Node> nodes) {
    return nodes.stream().map(Node::id).toList();
  }

  Row row(TopicPartition partition) {
    return Row.of("move")
        .with("topic", partition.topic())
        .with("partition", partition.partition())
        .with("from", from)
        .with("to", to);
  }

  private static List<Integer> without(List<Integer> all, List<Integer> some) {
    return all.stream().filter(id -> !some.contains(id)).toList();
  }
}
