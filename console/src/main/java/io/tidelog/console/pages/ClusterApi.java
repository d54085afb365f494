package io.tidelog.console.pages;

import io.tidelog.console.backend.Cluster;
import io.tidelog.console.backend.Clusters;
import io.tidelog.console.backend.Peers;
import io.tidelog.console.backend.TopicData;
import io.tidelog.http.Call;
import io.tidelog.http.Routes;
import io.tidelog.metrics.snapshot.ReplicaSet;
import io.tidelog.security.acl.Permission;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.function.Predicate;

/** The nodes of a cluster, and its partitions that need attention. It reads only the metadata. */
final class ClusterApi {
  private final Clusters clusters;

  record NodeRow(
      int id,
      List<String> roles,
      String state,
      String rack,
      List<String> listeners,
      int leaders,
      int replicas,
      int outOfSync) {}

  record Problem(String topic, int partition, Replication replication) {}

  /**
   * The counts cover the topics that the user may describe, including the internal ones.
   *
   * @param problems a page of the partitions whose state is not ok, the worst first
   * @param total the number of those partitions
   */
  record State(
      OptionalInt activeController,
      List<NodeRow> nodes,
      int partitions,
      long offline,
      long underMinIsr,
      long underReplicated,
      long reassigning,
      List<Problem> problems,
      int total) {}

  private record Named(String topic, ReplicaSet set) {}

  ClusterApi(Clusters clusters) {
    this.clusters = clusters;
  }

  void register(Routes routes) {
    Listing.paged(
        routes
            .get(
                "/api/cluster",
                "Lists the nodes, and the partitions that are offline, under-replicated or moving.",
                this::state)
            .needs(Permission.DESCRIBE_CLUSTER));
  }

  private State state(Call call) throws IOException {
    call.user().require(Permission.DESCRIBE_CLUSTER);
    Listing listing = Listing.of(call);
    Cluster cluster = clusters.of(call.user());
    Peers peers = cluster.peers().orElseThrow();
    List<ReplicaSet> all = new ArrayList<>();
    List<Named> problems = new ArrayList<>();
    for (TopicData topic : cluster.topics()) {
      all.addAll(topic.replicaSets());
      topic.replicaSets().stream()
          .filter(set -> !Replication.stateOf(set).equals(Replication.OK))
          .forEach(set -> problems.add(new Named(topic.name(), set)));
    }
    Comparator<ReplicaSet> worstFirst =
        Comparator.comparing(ReplicaSet::isOffline)
            .thenComparing(set -> set.unavailable() != null)
            .thenComparing(ReplicaSet::isUnderMinIsr)
            .thenComparing(ReplicaSet::isUnderReplicated)
            .reversed();
    return new State(
        peers.activeController(),
        nodes(peers, all),
        all.size(),
        count(all, ReplicaSet::isOffline),
        count(all, set -> !set.isOffline() && set.isUnderMinIsr()),
        count(all, set -> !set.isOffline() && set.isUnderReplicated()),
        count(all, ReplicaSet::isReassigning),
        listing.pageOf(problems, Comparator.comparing(Named::set, worstFirst)).stream()
            .map(one ->
                new Problem(
                    one.topic, one.set.partition(), Replication.of(one.set, peers, Map.of())))
            .toList(),
        problems.size());
  }

  private static long count(List<ReplicaSet> sets, Predicate<ReplicaSet> property) {
    return sets.stream().filter(property).count();
  }

  private static List<NodeRow> nodes(Peers peers, List<ReplicaSet> sets) {
    Map<Integer, Integer> leaders = new HashMap<>();
    Map<Integer, Integer> replicas = new HashMap<>();
    Map<Integer, Integer> outOfSync = new HashMap<>();
    for (ReplicaSet set : sets) {
      leaders.merge(set.leader(), 1, Integer::sum);
      for (int id : set.replicas()) {
        replicas.merge(id, 1, Integer::sum);
        outOfSync.merge(id, set.isr().contains(id) ? 0 : 1, Integer::sum);
      }
    }
    return peers.nodes().stream()
        .map(node ->
            new NodeRow(
                node.id(),
                node.roles(),
                node.state(),
                node.rack(),
                node.listeners(),
                leaders.getOrDefault(node.id(), 0),
                replicas.getOrDefault(node.id(), 0),
                outOfSync.getOrDefault(node.id(), 0)))
        .toList();
  }
}
