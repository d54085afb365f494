package io.tidelog.cli.cluster;

import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.client.BrokerOptions;
import io.tidelog.cli.client.ClusterSurvey;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.Output;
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
import org.apache.kafka.common.utils.Utils;

/**
 * The nodes of a running cluster, and the input of {@link Safety}. It extends the facts of {@code
 * tidelog health} with what those decisions need.
 *
 * @param brokers the registered ones, also if they are fenced
 * @param stopped the brokers that do not respond, and are fenced unless no quorum could do that
 */
record Membership(
    Set<Integer> brokers, Set<Integer> stopped, Set<Integer> observers, Safety safety) {
  static final String BOOTSTRAP_SERVERS = "controller.quorum.bootstrap.servers";

  private static final int QUORUM_TIMEOUT_MS = 5000;

  /** A follower of the quorum fetches at least twice a second. */
  private static final int UP_SECONDS = 6;

  private static final int STOPPED_SECONDS = 3;

  /**
   * The first fetch time that is seen is old. The second can be that of a node's last fetch, which
   * the leader counts again when its wait ends. Only a third shows a running node.
   */
  private static final int FETCH_TIMES = 3;

  private static final Set<NodeReport.Coverage> UNREPORTED =
      Set.of(NodeReport.Coverage.DENIED, NodeReport.Coverage.NONE);

  static Membership read(BrokerAdmin admin, BrokerOptions broker) {
    Facts facts;
    boolean isCurrent;
    Set<Integer> following = Set.of();
    try (ClusterSurvey survey = ClusterSurvey.open(broker)) {
      facts = survey.facts();
      isCurrent =
          facts.quorum().state() == Quorum.State.ACTIVE && survey.reachesQuorum(QUORUM_TIMEOUT_MS);
      if (isCurrent) {
        // A broker that has lost the quorum still responds, and is about to be fenced.
        following =
            fetching(
                admin,
                ids(Stream.concat(upBrokers(facts).stream(), upVoters(facts).stream())),
                UP_SECONDS);
        // The source may have regained the quorum only during these checks, with outdated ISRs.
        facts = survey.facts();
        isCurrent = facts.quorum().state() == Quorum.State.ACTIVE;
      }
    }
    Set<Integer> brokers = ids(facts.brokers().stream().map(Facts.Broker::id));
    Set<Integer> observers = ids(facts.quorum().observers().stream());
    Set<Integer> stopped = new TreeSet<>();
    for (Facts.Broker member : facts.brokers()) {
      if (member.isSilent() && (member.isFenced() || !isCurrent)) {
        stopped.add(member.id());
      }
    }
    if (!isCurrent) {
      String why =
          switch (facts.quorum().state()) {
            case NO_CONTROLLER ->
                "There is no active controller. `tidelog health` says what to do.";
            case UNKNOWN ->
                "The state of the quorum is unknown. This needs Describe on the cluster.";
            case ACTIVE ->
                "The broker that responded first cannot reach the quorum, so its metadata may be outdated. Name another with --bootstrap-server.";
          };
      return new Membership(
          brokers,
          stopped,
          observers,
          new Safety(Set.of(), Set.of(), Set.of(), List.of(), Set.of(), Set.of(), List.of(why)));
    }
    List<String> unknown = new ArrayList<>();
    if (HiddenTopics.mayExist(admin)) {
      unknown.add("This user may not describe all topics. This needs Describe on every topic.");
    }
    Set<TopicPartition> healing = new HashSet<>();
    Set<Integer> unverified = new TreeSet<>();
    Set<Integer> up = upBrokers(facts);
    for (Facts.Broker each : facts.brokers()) {
      NodeReport report = each.report();
      report.damage().forEach(one -> healing.add(new TopicPartition(one.topic(), one.partition())));
      if (report.coverage() == NodeReport.Coverage.DIRECTORIES) {
        unverified.add(each.id());
      }
      if (report.isComplete() && report.controller() == null) {
        up.remove(each.id()); // Its heartbeats fail, so it is about to be fenced.
      }
      if (each.isUp() && UNREPORTED.contains(report.coverage())) {
        unknown.add(
            "Broker %d did not report its state. This needs DescribeConfigs on the cluster."
                .formatted(each.id()));
      }
    }
    Set<Integer> upVoters = upVoters(facts);
    up.retainAll(following);
    upVoters.retainAll(following);
    return new Membership(
        brokers,
        stopped,
        observers,
        new Safety(
            ids(facts.quorum().voters().stream().map(Quorum.Voter::id)),
            upVoters,
            up,
            facts.partitions(),
            healing,
            unverified,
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

  private static Set<Integer> upBrokers(Facts facts) {
    return ids(facts.brokers().stream().filter(Facts.Broker::isUp).map(Facts.Broker::id));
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
  private static Set<Integer> fetching(BrokerAdmin admin, Set<Integer> nodes, int seconds) {
    Map<Integer, Set<Long>> seenMs = new HashMap<>();
    Set<Integer> fetching = new TreeSet<>();
    Polling.until(
        seconds,
        () -> {
          Map<Integer, Long> nowMs = new HashMap<>();
          quorum(admin).stream()
              .flatMap(info -> Stream.concat(info.voters().stream(), info.observers().stream()))
              .filter(each -> nodes.contains(each.replicaId()))
              .forEach(each ->
                  nowMs.merge(each.replicaId(), each.lastFetchTimestamp().orElse(-1), Math::max));
          nowMs.forEach((id, timeMs) -> {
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

  static boolean hasStoppedFetching(BrokerAdmin admin, int node) {
    return fetching(admin, Set.of(node), STOPPED_SECONDS).isEmpty();
  }

  /** Those of the nodes that do not yet fill all their roles. */
  static Set<Integer> notJoined(BrokerAdmin admin, Facts facts, Set<Integer> nodes) {
    Set<Integer> missing = new TreeSet<>(nodes);
    missing.removeAll(upVoters(facts));
    // A node with both roles must be a voter and an unfenced broker, which happen in any order.
    for (Facts.Broker broker : facts.brokers()) {
      if (nodes.contains(broker.id()) && !broker.isUp()) {
        missing.add(broker.id());
      } else if (missing.contains(broker.id())
          && Configs.ofBroker(admin, broker.id(), "process.roles")
              .filter(roles -> !roles.contains("controller"))
              .isPresent()) {
        missing.remove(broker.id());
      }
    }
    return missing;
  }

  /** HOST:PORT of each voter's controller listeners, by id; empty if no leader responds. */
  static Map<Integer, List<String>> voterAddresses(BrokerAdmin admin) {
    Map<Integer, List<String>> addresses = new TreeMap<>();
    quorum(admin)
        .map(QuorumInfo::nodes)
        .orElse(Map.of())
        .forEach((id, node) ->
            addresses.put(
                id,
                node.endpoints().stream()
                    .map(each -> Utils.formatAddress(each.host(), each.port()))
                    .toList()));
    addresses.values().removeIf(List::isEmpty);
    return addresses;
  }

  /** The setting with which every node finds the present quorum. */
  static String bootstrapSetting(Map<Integer, List<String>> voterAddresses) {
    return voterAddresses.values().stream()
        .map(addresses -> addresses.get(0))
        .collect(Collectors.joining(",", BOOTSTRAP_SERVERS + "=", ""));
  }

  /** After a change of the voters. */
  static void noteBootstrapSetting(BrokerAdmin admin, Output output) {
    Map<Integer, List<String>> voters = voterAddresses(admin);
    if (!voters.isEmpty()) {
      output.note(
          "Set %s in every node's file, in place of any controller.quorum.voters. It applies at the next startup."
              .formatted(bootstrapSetting(voters)));
    }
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
