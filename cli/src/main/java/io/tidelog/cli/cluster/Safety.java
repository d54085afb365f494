package io.tidelog.cli.cluster;

import io.tidelog.health.Facts;
import io.tidelog.health.Quorum;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.apache.kafka.common.TopicPartition;

/**
 * Decides whether nodes may be stopped, removed or erased. It does no I/O.
 *
 * <p>Invariants of an action without risks:
 *
 * <ol>
 *   <li>A majority of the voters is up afterwards.
 *   <li>A partition that loses an in-sync replica keeps {@code min.insync.replicas} that are up.
 *   <li>No replica is deleted that may have the only copy of a committed record.
 *   <li>Nothing that these depend on is unknown. A node that may be down counts as down.
 * </ol>
 *
 * @param voters empty if there is no active controller, or it is unknown
 * @param upVoters the voters that follow the leader now
 * @param upBrokers the brokers that are unfenced, respond now and miss no heartbeats
 * @param healing the partitions of which a replica lacks committed records
 * @param unverified the brokers that cannot report that: Kafka and releases before 0.3
 * @param unknown sentences about what could not be determined
 */
record Safety(
    Set<Integer> voters,
    Set<Integer> upVoters,
    Set<Integer> upBrokers,
    List<Facts.Partition> partitions,
    Set<TopicPartition> healing,
    Set<Integer> unverified,
    List<String> unknown) {
  /** The reason that the option --trust-other-replicas accepts. */
  static final String UNVERIFIED = "unverified";

  /** The nodes stop together, and return with their data. */
  List<Risk> ofStopping(Set<Integer> nodes) {
    List<Risk> risks = unknowns();
    if (!voters.isEmpty() && Quorum.survives(voters.size(), without(upVoters, nodes).size()) < 0) {
      boolean isByDesign = upVoters.containsAll(without(voters, nodes));
      risks.add(new Risk("quorum", noMajority(voters, nodes), isByDesign));
    }
    add(
        risks,
        new Risk(
            "only-replica",
            "No other broker has a replica of %s. Add replicas with `tidelog cluster rebalance --replication-factor 3`.",
            true),
        partition -> shrinks(partition, nodes) && nodes.containsAll(partition.replicas()));
    addShrinkingIsrs(risks, nodes);
    return risks;
  }

  /** The node's replicas are copied to other brokers, and then it leaves for good. */
  List<Risk> ofRemoving(int node) {
    List<Risk> risks = unknowns();
    Set<Integer> rest = without(voters, Set.of(node));
    if (voters.contains(node) && rest.isEmpty()) {
      risks.add(
          new Risk(
              "quorum", "Node " + node + " is the only voter. Add a controller first.", false));
    } else if (!rest.isEmpty()
        && Quorum.survives(rest.size(), without(upVoters, Set.of(node)).size()) < 0) {
      risks.add(new Risk("quorum", noMajority(rest, Set.of(node)), false));
    }
    addOnlyCopies(risks, node);
    return risks;
  }

  /**
   * The node stops, and returns with an empty disk. Partitions that have no other replica are no
   * risk while they have a leader, because the caller moves them first.
   */
  List<Risk> ofErasing(int node) {
    List<Risk> risks = unknowns();
    Set<Integer> nodes = Set.of(node);
    if (!voters.isEmpty() && Quorum.survives(voters.size(), without(upVoters, nodes).size()) < 0) {
      // Never mere downtime: an empty voter cannot rejoin without a majority of the others.
      risks.add(new Risk("quorum", noMajority(voters, nodes), false));
    }
    addShrinkingIsrs(risks, nodes);
    addOnlyCopies(risks, node);
    return risks;
  }

  private List<Risk> unknowns() {
    List<Risk> risks = new ArrayList<>(unknown.stream().map(Risk::unknown).toList());
    if (voters.isEmpty() && risks.isEmpty()) {
      risks.add(Risk.unknown("The voters of the quorum are unknown."));
    }
    return risks;
  }

  private String noMajority(Set<Integer> all, Set<Integer> gone) {
    Set<Integer> down = without(without(all, gone), upVoters);
    return "Only %d of the %d voters %s would be up, which is no majority. %s"
        .formatted(
            without(upVoters, gone).size(),
            all.size(),
            new TreeSet<>(all),
            down.isEmpty()
                ? "Add controllers first."
                : "Start or remove the voters " + down + " first.");
  }

  private void addShrinkingIsrs(List<Risk> risks, Set<Integer> nodes) {
    Predicate<Facts.Partition> shrinks =
        partition -> shrinks(partition, nodes) && !nodes.containsAll(partition.replicas());
    Predicate<Facts.Partition> belowMinimum =
        shrinks.and(each -> inSync(each, nodes) > 0 && inSync(each, nodes) < each.minIsr());
    Predicate<Facts.Partition> othersInSync =
        each -> inSync(each, nodes) >= without(Set.copyOf(each.replicas()), nodes).size();
    add(
        risks,
        new Risk(
            "last-in-sync",
            "No other replica of %s is in sync. Start the other brokers, and wait until they have caught up.",
            false),
        shrinks.and(each -> inSync(each, nodes) == 0));
    add(
        risks,
        new Risk(
            "min-isr",
            "%s would fall below min.insync.replicas and reject acks=all. Start the other brokers, and wait until they have caught up.",
            false),
        belowMinimum.and(othersInSync.negate()));
    add(
        risks,
        new Risk(
            "too-few-replicas",
            "The other replicas of %s are fewer than min.insync.replicas, so acks=all would fail. Add replicas, or use --accept-downtime.",
            true),
        belowMinimum.and(othersInSync));
    add(
        risks,
        Risk.unknown(
            "min.insync.replicas of %s is unknown. This needs the DescribeConfigs permission."),
        shrinks.and(each -> each.minIsr() == 0));
  }

  private void addOnlyCopies(List<Risk> risks, int node) {
    add(
        risks,
        new Risk(
            "offline",
            "There is no leader for %s, so node "
                + node
                + " may have the only copy of some records. Start an in-sync replica, delete the topic, or see `tidelog cluster elect-leaders --unclean`.",
            false),
        each -> each.replicas().contains(node) && each.leader() < 0);
    add(
        risks,
        new Risk(
            "unhealed",
            "A replica of %s lacks records that node "
                + node
                + " may have. `tidelog health` says what to do.",
            false),
        each -> each.replicas().contains(node) && healing.contains(idOf(each)));
    Set<Integer> others = without(unverified, Set.of(node));
    add(
        risks,
        new Risk(
            UNVERIFIED,
            "The brokers "
                + others
                + " run Kafka or an earlier release, and do not report whether their replicas of %s lack records. Upgrade them, or add --trust-other-replicas.",
            false),
        each ->
            each.replicas().contains(node) && each.replicas().stream().anyMatch(others::contains));
  }

  /** Adds the risk, with the names of the partitions in its detail, if any partition has it. */
  private void add(List<Risk> risks, Risk risk, Predicate<Facts.Partition> applies) {
    List<TopicPartition> found = partitions.stream().filter(applies).map(Safety::idOf).toList();
    if (!found.isEmpty()) {
      risks.add(
          new Risk(
              risk.reason(), risk.detail().formatted(MoveWatch.names(found)), risk.isByDesign()));
    }
  }

  /** A partition without a leader has nothing to lose from a shutdown. */
  private static boolean shrinks(Facts.Partition partition, Set<Integer> nodes) {
    return partition.leader() >= 0 && partition.isr().stream().anyMatch(nodes::contains);
  }

  /** The ISR still lists a broker that has just died, so only those that respond count. */
  private long inSync(Facts.Partition partition, Set<Integer> gone) {
    return partition.isr().stream()
        .filter(id -> upBrokers.contains(id) && !gone.contains(id))
        .count();
  }

  static TopicPartition idOf(Facts.Partition partition) {
    return new TopicPartition(partition.topic(), partition.index());
  }

  private static Set<Integer> without(Set<Integer> all, Set<Integer> some) {
    Set<Integer> rest = new TreeSet<>(all);
    rest.removeAll(some);
    return rest;
  }
}
