package io.tidelog.cli.cluster;

import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.client.Partitions;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;

/**
 * An election that a partition needs. The controller decides; this predicts its choice.
 *
 * @param leader null if there is none
 * @param candidate null if no replica can be elected now
 * @param complete the replicas that are known to have all committed records
 */
record Election(
    TopicPartition partition, Integer leader, Integer candidate, List<Integer> complete) {

  /**
   * A preferred election needs the first replica in the ISR, so it loses nothing. An unclean one
   * applies only to a partition without a leader, and takes the first replica that runs.
   */
  static List<Election> needed(
      ElectionType type, Collection<TopicDescription> topics, Collection<Integer> running) {
    List<Election> elections = new ArrayList<>();
    for (TopicDescription topic : topics) {
      for (TopicPartitionInfo info : topic.partitions()) {
        TopicPartition id = new TopicPartition(topic.name(), info.partition());
        Integer leader =
            info.leader() == null || info.leader().isEmpty() ? null : info.leader().id();
        int preferred = info.replicas().get(0).id();
        if (type == ElectionType.PREFERRED && !Objects.equals(leader, preferred)) {
          List<Integer> isr = ids(Stream.of(info.isr()));
          boolean isEligible = isr.contains(preferred) && running.contains(preferred);
          elections.add(new Election(id, leader, isEligible ? preferred : null, isr));
        } else if (type == ElectionType.UNCLEAN && leader == null) {
          Integer first =
              info.replicas().stream()
                  .map(Node::id)
                  .filter(running::contains)
                  .findFirst()
                  .orElse(null);
          elections.add(new Election(id, null, first, ids(Stream.of(info.isr(), info.elr()))));
        }
      }
    }
    return elections;
  }

  private static List<Integer> ids(Stream<List<Node>> lists) {
    return lists.filter(Objects::nonNull).flatMap(List::stream).map(Node::id).distinct().toList();
  }

  /** The partitions whose preferred replica could lead, but does not. */
  static Set<TopicPartition> misplaced(BrokerAdmin admin) {
    return needed(
            ElectionType.PREFERRED,
            new Partitions(admin).describeAll(),
            Reassignment.brokers(admin).stream().map(Node::id).toList())
        .stream()
        .filter(election -> election.candidate() != null)
        .map(Election::partition)
        .collect(Collectors.toSet());
  }

  /** A partition that gets no new leader now gets it at the controller's next balancing. */
  static void electPreferred(BrokerAdmin admin, Set<TopicPartition> partitions) {
    if (!partitions.isEmpty()) {
      admin.await(
          "the preferred leaders could not be elected",
          admin.admin().electLeaders(ElectionType.PREFERRED, partitions).partitions());
    }
  }

  static Step step(BrokerAdmin admin) {
    return new Step(
        "elect-leaders",
        "elect the preferred leaders",
        () -> electPreferred(admin, misplaced(admin)));
  }
}
