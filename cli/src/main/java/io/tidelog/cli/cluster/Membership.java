package io.tidelog.cli.cluster;

import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.client.BrokerOptions;
import io.tidelog.cli.client.ClusterSurvey;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.health.Facts;
import io.tidelog.health.NodeReport;
import io.tidelog.health.Quorum;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.DescribeMetadataQuorumOptions;
import org.apache.kafka.clients.admin.QuorumInfo;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.ApiException;

/**
 * The nodes of a running cluster, and the input of {@link Safety}. It adds to the facts of {@code
 * tidelog health} what a decision needs beyond a report.
 *
 * @param brokers the registered ones, also if they are fenced
 */
record Membership(Set<Integer> brokers, Set<Integer> observers, Safety safety) {
  private static final int QUORUM_TIMEOUT_MS = 5000;

  /** A follower of the quorum fetches at least twice a second. */
  private static final int FETCH_SECONDS = 3;

  /**
   * The first fetch time that is seen is old. The second can be that of a node's last fetch, which
   * the leader counts again when its wait ends. Only a third shows a running node.
   */
  private static final int FETCH_TIMES = 3;

  private static final Set<NodeReport.Coverage> UNREPORTED =
      Set.of(NodeReport.Coverage.DENIED, NodeReport.Coverage.NONE);

  static Membership read(BrokerAdmin admin, BrokerOptions broker) {
    Facts facts = ClusterSurvey.read(broker);
    Set<Integer> brokers = ids(facts.brokers().stream().map(Facts.Broker::id));
    Set<Integer> observers = ids(facts.quorum().observers().stream());
    if (facts.quorum().state() != Quorum.State.ACTIVE) {
      String why =
          facts.quorum().state() == Quorum.State.NO_CONTROLLER
              ? "There is no active controller. `tidelog health` says what to do."
              : "The state of the quorum is unknown. This needs Describe on the cluster.";
      return new Membership(
          brokers,
          observers,
          new Safety(Set.of(), Set.of(), Set.of(), List.of(), Set.of(), List.of(why)));
    }
    List<String> unknown = new ArrayList<>();
    if (HiddenTopics.mayExist(admin)) {
      unknown.add("This user may not describe all topics. This needs Describe on every topic.");
    }
    Set<TopicPartition> healing = new HashSet<>();
    for (Facts.Broker each : facts.brokers()) {
      NodeReport report = each.report();
      report.damage().forEach(one -> healing.add(new TopicPartition(one.topic(), one.partition())));
      if (each.isUp() && UNREPORTED.contains(report.coverage())) {
        unknown.add(
            "Broker %d did not report its state. This needs DescribeConfigs on the cluster."
                .formatted(each.id()));
      }
    }
    Set<Integer> up =
        ids(facts.brokers().stream().filter(Facts.Broker::isUp).map(Facts.Broker::id));
    return new Membership(
        brokers,
        observers,
        new Safety(
            ids(facts.quorum().voters().stream().map(Quorum.Voter::id)),
            fetching(admin, upVoters(facts)),
            up,
            facts.partitions(),
            healing,
            unknown));
  }

  private static Set<Integer> ids(Stream<Integer> ids) {
    return ids.collect(Collectors.toCollection(TreeSet::new));
  }

  boolean isMember(int node) {
    return brokers.contains(node) || safety.voters().contains(node);
  }

  /** Nothing depends on a mistyped id, so it would pass every check. */
  void requireMember(int node) {
    if (!safety.voters().isEmpty() && !isMember(node) && !observers.contains(node)) {
      throw CommandException.usage(
          "This cluster has no node %d. Its brokers are %s, and its voters %s."
              .formatted(node, brokers, safety.voters()));
    }
  }

  static Set<Integer> upVoters(Facts facts) {
    return ids(
        facts.quorum().voters().stream()
            .filter(voter -> Boolean.TRUE.equals(voter.isUp()))
            .map(Quorum.Voter::id));
  }

  /**
   * Those of the nodes that fetch the metadata log after this call has begun. A report may count a
   * controller as up for a few seconds after its shutdown; a rolling restart must not.
   */
  static Set<Integer> fetching(BrokerAdmin admin, Set<Integer> nodes) {
    Map<Integer, Set<Long>> seenMs = new HashMap<>();
    Set<Integer> fetching = new TreeSet<>();
    Polling.until(
        FETCH_SECONDS,
        () -> {
          Map<Integer, Long> nowMs = new HashMap<>();
          quorum(admin).stream()
              .flatMap(info -> Stream.concat(info.voters().stream(), info.observers().stream()))
              .filter(each -> nodes.contains(each.replicaId()))
              .forEach(
                  each ->
                      nowMs.merge(
                          each.replicaId(), each.lastFetchTimestamp().orElse(-1), Math::max));
          nowMs.forEach(
              (id, timeMs) -> {
                Set<Long> seen = seenMs.computeIfAbsent(id, first -> new HashSet<>());
                seen.add(timeMs);
                if (seen.size() >= FETCH_TIMES) {
                  fetching.add(id);
                }
              });
          return fetching.containsAll(nodes);
        });
    return fetching;
  }

  private static Optional<QuorumInfo> quorum(BrokerAdmin admin) {
    var options = new DescribeMetadataQuorumOptions().timeoutMs(QUORUM_TIMEOUT_MS);
    return admin.awaitUnless(
        ApiException.class,
        "the quorum could not be described",
        admin.admin().describeMetadataQuorum(options).quorumInfo());
  }

  /** The directory id of each voter; empty if no leader responds. */
  static Map<Integer, Uuid> voters(BrokerAdmin admin) {
    Map<Integer, Uuid> voters = new TreeMap<>();
    quorum(admin).stream()
        .flatMap(info -> info.voters().stream())
        .forEach(voter -> voters.put(voter.replicaId(), voter.replicaDirectoryId()));
    return voters;
  }

  static String describeQuorum(Set<Integer> voters) {
    return voters.isEmpty()
        ? "The voters of the quorum are unknown."
        : "The quorum of the voters %s survives %d failure(s) while all are up."
            .formatted(voters, Quorum.survives(voters.size(), voters.size()));
  }
}
