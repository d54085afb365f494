package io.tidelog.health;

import io.tidelog.health.NodeReport.OpenTransaction;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * What was observed of a single node or a cluster. Each part says if it is unknown.
 *
 * @param brokers the registered ones and those that hold replicas, by id
 * @param hanging the open transactions that no coordinator tracks; null if there are open ones, and
 *     a coordinator could not be asked or the user may not read their topics
 */
public record Facts(
    String clusterId,
    List<Broker> brokers,
    List<Partition> partitions,
    Quorum quorum,
    List<OpenTransaction> hanging,
    Views views) {

  /**
   * A broker, and its response.
   *
   * @param host null if it is unknown
   * @param silence why it did not respond; null if it did, or was not asked
   */
  public record Broker(
      int id,
      String host,
      int port,
      String rack,
      boolean isFenced,
      Silence silence,
      NodeReport report) {

    /** A broker that was not asked yet. */
    public Broker(int id, String host, int port, String rack, boolean isFenced) {
      this(id, host, port, rack, isFenced, null, NodeReport.of(NodeReport.Coverage.NOT_ASKED));
    }

    public boolean isSilent() {
      return silence != null;
    }

    /** Whether it serves clients. */
    public boolean isUp() {
      return !isFenced && !isSilent();
    }

    Broker with(Silence whySilent, NodeReport response) {
      return new Broker(id, host, port, rack, isFenced, whySilent, response);
    }
  }

  /** Why a broker did not respond. */
  public record Silence(String reason, Cause cause) {
    /** What happened at its address. */
    public enum Cause {
      /** The connection failed, as it does at once after a process has ended. */
      NO_CONNECTION,
      TIMEOUT,
      OTHER_NODE
    }
  }

  /**
   * A partition in the metadata.
   *
   * @param leader -1 if there is none
   * @param replicas without those that a reassignment adds
   * @param offline replicas that the metadata has on a failed directory, or on a fenced broker
   * @param minIsr min.insync.replicas, but at most the number of replicas, including those that are
   *     added; 0 if it is unknown
   */
  public record Partition(
      String topic,
      int index,
      int leader,
      List<Integer> replicas,
      List<Integer> adding,
      List<Integer> isr,
      List<Integer> offline,
      int minIsr) {

    /** A partition that is not being reassigned, and has no replica on a failed directory. */
    public Partition(
        String topic,
        int index,
        int leader,
        List<Integer> replicas,
        List<Integer> isr,
        int minIsr) {
      this(topic, index, leader, replicas, List.of(), isr, List.of(), minIsr);
    }

    public String name() {
      return topic + "-" + index;
    }
  }

  /**
   * A broker or a voter.
   *
   * @param state running, fenced, down or unknown
   * @param version null if it is unknown; only a broker that responds reports it
   */
  public record Node(int id, String state, boolean isBroker, boolean isVoter, String version) {}

  /** The brokers and the voters, by id. */
  public List<Node> nodes() {
    Map<Integer, Node> nodes = new TreeMap<>();
    for (Quorum.Voter voter : quorum.voters()) {
      String state = voter.isUp() == null ? "unknown" : voter.isUp() ? "running" : "down";
      nodes.put(voter.id(), new Node(voter.id(), state, false, true, null));
    }
    for (Broker broker : brokers) {
      int id = broker.id();
      String state = broker.isSilent() ? "down" : broker.isFenced() ? "fenced" : "running";
      nodes.put(
          id, new Node(id, state, true, nodes.containsKey(id), broker.report().knownVersion()));
    }
    return List.copyOf(nodes.values());
  }

  /** These brokers by id, and as fenced ones the others that hold replicas. */
  public static List<Broker> withHoldersOf(List<Partition> partitions, Collection<Broker> brokers) {
    Map<Integer, Broker> all = new TreeMap<>();
    brokers.forEach(broker -> all.put(broker.id(), broker));
    for (Partition partition : partitions) {
      for (int id : partition.replicas()) {
        all.computeIfAbsent(id, unknown -> new Broker(id, null, -1, null, true));
      }
    }
    return List.copyOf(all.values());
  }

  /** Whether one node is the only broker and the only controller. */
  public boolean isSingleNode() {
    return brokers.size() == 1
        && quorum.observers().isEmpty()
        && quorum.voters().stream().allMatch(voter -> voter.id() == brokers.get(0).id())
        && quorum.state() != Quorum.State.NO_CONTROLLER;
  }

  /** What a user with these permissions would have observed. */
  public Facts seenBy(
      Predicate<String> mayDescribeTopic,
      Predicate<String> mayReadTopic,
      boolean mayDescribeCluster) {
    List<Broker> seen =
        brokers.stream()
            .map(broker ->
                broker.with(
                    // The cause may name an internal address or a failed login.
                    mayDescribeCluster || !broker.isSilent()
                        ? broker.silence()
                        : new Silence("not authorized to see why", broker.silence().cause()),
                    mayDescribeCluster || broker.isSilent()
                        ? broker.report().about(mayDescribeTopic, mayReadTopic)
                        : NodeReport.of(NodeReport.Coverage.DENIED)))
            .toList();
    List<Partition> visible =
        partitions.stream().filter(one -> mayDescribeTopic.test(one.topic())).toList();
    if (!mayDescribeCluster) {
      return new Facts(clusterId, seen, visible, Quorum.UNKNOWN, List.of(), views);
    }
    return new Facts(
        clusterId,
        seen,
        visible,
        quorum,
        hanging == null
            ? null
            : withoutHidden(OpenTransaction.seenBy(hanging, mayDescribeTopic, mayReadTopic)),
        views);
  }

  Facts with(Views other) {
    return new Facts(clusterId, brokers, partitions, quorum, hanging, other);
  }

  /** Null if only hidden ones are left, because then it is unknown whether any hangs. */
  static List<OpenTransaction> withoutHidden(List<OpenTransaction> all) {
    List<OpenTransaction> shown = all.stream().filter(one -> !one.isHidden()).toList();
    return shown.isEmpty() && !all.isEmpty() ? null : shown;
  }
}
