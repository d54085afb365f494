package io.tidelog.cli.cluster;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;

/**
 * Chooses new replicas for partitions. It does no I/O.
 *
 * <p>Invariants of every plan:
 *
 * <ol>
 *   <li>No partition ends with fewer replicas, or with two on one broker.
 *   <li>{@link #balance} never puts a partition in fewer racks.
 *   <li>{@link #balance} ends, and has nothing to move when it runs on its own result. Each step
 *       improves one of its goals and worsens no earlier one.
 * </ol>
 *
 * <p>Counts come before bytes, because sizes change and a topic's load follows its partitions.
 */
final class ReplicaPlan {
  /** Sizes change all the time, so brokers that differ by less than both limits count as even. */
  static final long EVEN_BYTES = 64L << 20;

  static final int EVEN_PERCENT = 10;

  /** An exchange must not copy more than this multiple of the bytes that it evens out. */
  private static final int MAX_COST = 10;

  /** Stands for all topics whose spread an exchange keeps. No topic has this name. */
  private static final String ANY_TOPIC = "";

  /** A broker that may hold replicas, and what the plan gives it. */
  private static final class Load {
    final int id;
    final String rack;
    final Map<String, Integer> ofTopics = new HashMap<>();
    int replicas;
    long bytes;

    /** A broker without a rack is its own rack. */
    Load(Node broker) {
      id = broker.id();
      rack = broker.hasRack() ? "rack " + broker.rack() : "broker " + id;
    }

    int of(String topic) {
      return ofTopics.getOrDefault(topic, 0);
    }

    void count(Placed partition, int sign) {
      ofTopics.merge(partition.topic(), sign, Integer::sum);
      replicas += sign;
      bytes += sign * partition.bytes();
    }
  }

  /** A partition with its planned replicas, which change. */
  private record Placed(TopicPartition id, long bytes, List<Integer> replicas) {
    String topic() {
      return id.topic();
    }
  }

  private final Map<Integer, Load> brokers = new TreeMap<>();
  private final Map<TopicPartition, List<Integer>> before;
  private final List<Placed> all = new ArrayList<>();
  private final Map<String, List<Placed>> byTopic = new LinkedHashMap<>();

  /**
   * @param brokers those that may hold replicas
   * @param current the replicas of each partition, the preferred leader first
   * @param sizes the bytes of one replica; a partition that is missing counts as empty
   */
  ReplicaPlan(
      Collection<Node> brokers,
      Map<TopicPartition, List<Integer>> current,
      Map<TopicPartition, Long> sizes) {
    brokers.forEach(broker -> this.brokers.put(broker.id(), new Load(broker)));
    before = current;
    current.forEach((id, replicas) -> {
      Placed partition = new Placed(id, sizes.getOrDefault(id, 0L), new ArrayList<>(replicas));
      all.add(partition);
      byTopic.computeIfAbsent(id.topic(), first -> new ArrayList<>()).add(partition);
      holders(partition).forEach(broker -> broker.count(partition, 1));
    });
  }

  private Stream<Load> holders(Placed partition) {
    return partition.replicas().stream().map(brokers::get).filter(Objects::nonNull);
  }

  /**
   * Replaces the replicas on these brokers. There must be enough other brokers.
   *
   * @param isAffected selects partitions by their replicas
   */
  void drain(Set<Integer> drained, Predicate<List<Integer>> isAffected) {
    for (Placed partition : largestFirst()) {
      if (isAffected.test(partition.replicas())) {
        int wanted = partition.replicas().size();
        partition.replicas().removeAll(drained);
        fill(partition, wanted);
      }
    }
    LeaderSpread.even(replicasByTopic(), changes().keySet());
  }

  /** Adds replicas to the partitions that have fewer. It never removes one. */
  void raiseTo(int replicationFactor) {
    largestFirst().forEach(partition -> fill(partition, replicationFactor));
  }

  private List<Placed> largestFirst() {
    return all.stream().sorted(Comparator.comparingLong(Placed::bytes).reversed()).toList();
  }

  private void fill(Placed partition, int wanted) {
    while (partition.replicas().size() < wanted) {
      Load best =
          brokers.values().stream()
              .filter(broker -> !partition.replicas().contains(broker.id))
              .min(
                  Comparator.<Load>comparingLong(broker -> inRack(partition, broker.rack))
                      .thenComparingInt(broker -> broker.of(partition.topic()))
                      .thenComparingLong(broker -> partition.bytes() > 0 ? broker.bytes : 0)
                      .thenComparingInt(broker -> broker.replicas))
              .orElseThrow();
      partition.replicas().add(best.id);
      best.count(partition, 1);
    }
  }

  private long inRack(Placed partition, String rack) {
    return holders(partition).filter(broker -> broker.rack.equals(rack)).count();
  }

  /**
   * Evens out, in this order of priority: each topic's replicas, all replicas, the bytes, each
   * topic's preferred leaders, and all preferred leaders.
   */
  void balance() {
    for (boolean hasMoved = true; hasMoved; ) {
      hasMoved = false;
      for (String topic : byTopic.keySet()) {
        while (evenTopic(topic)) {
          hasMoved = true;
        }
      }
      while (evenTotals() || evenBytes()) {
        hasMoved = true;
      }
    }
    LeaderSpread.even(replicasByTopic(), before.keySet());
  }

  /** One step between a broker with more of something and a broker with less. */
  private interface Shift {
    boolean take(Load from, Load to);
  }

  /** Takes one step, between the brokers that differ most among those that allow one. */
  private boolean step(Comparator<Load> order, Shift shift) {
    List<Load> rising = brokers.values().stream().sorted(order).toList();
    for (int low = 0; low < rising.size(); low++) {
      for (int high = rising.size() - 1; high > low; high--) {
        if (shift.take(rising.get(high), rising.get(low))) {
          return true;
        }
      }
    }
    return false;
  }

  private boolean evenTopic(String topic) {
    return step(
        Comparator.<Load>comparingInt(broker -> broker.of(topic))
            .thenComparingInt(broker -> broker.replicas),
        (from, to) -> from.of(topic) - to.of(topic) > 1 && moveOne(byTopic.get(topic), from, to));
  }

  private boolean evenTotals() {
    return step(
        Comparator.comparingInt(broker -> broker.replicas),
        (from, to) -> from.replicas - to.replicas > 1 && moveOne(all, from, to));
  }

  /** Moves a replica of such a size that the bytes become even together with the counts. */
  private boolean moveOne(List<Placed> candidates, Load from, Load to) {
    long ideal = Math.max(0, from.bytes - to.bytes) / Math.max(1, from.replicas - to.replicas);
    Placed best = null;
    long bestError = Long.MAX_VALUE;
    for (Placed partition : candidates) {
      long error = Math.abs(partition.bytes() - ideal);
      if (error < bestError && canMove(partition, from, to) && keepsSpread(partition, from, to)) {
        best = partition;
        bestError = error;
        if (error <= ideal * EVEN_PERCENT / 100) {
          break;
        }
      }
    }
    if (best != null) {
      move(best, from, to);
    }
    return best != null;
  }

  private boolean canMove(Placed partition, Load from, Load to) {
    return partition.replicas().contains(from.id)
        && !partition.replicas().contains(to.id)
        && (from.rack.equals(to.rack) || inRack(partition, to.rack) < inRack(partition, from.rack));
  }

  private static boolean keepsSpread(Placed partition, Load from, Load to) {
    return from.of(partition.topic()) > to.of(partition.topic());
  }

  private static void move(Placed partition, Load from, Load to) {
    partition.replicas().set(partition.replicas().indexOf(from.id), to.id);
    from.count(partition, -1);
    to.count(partition, 1);
  }

  private boolean evenBytes() {
    return step(
        Comparator.comparingLong(broker -> broker.bytes),
        (from, to) ->
            from.bytes - to.bytes > Math.max(EVEN_BYTES, from.bytes * EVEN_PERCENT / 100)
                && exchange(from, to));
  }

  /** Exchanges a large replica for a smaller one, or for none, and keeps the counts as even. */
  private boolean exchange(Load from, Load to) {
    Map<String, TreeMap<Long, Placed>> returnable = new HashMap<>();
    for (Placed partition : all) {
      if (canMove(partition, to, from)) {
        for (String group : groupsOf(partition, to, from)) {
          returnable
              .computeIfAbsent(group, first -> new TreeMap<>())
              .put(partition.bytes(), partition);
        }
      }
    }
    if (from.replicas > to.replicas) {
      returnable.computeIfAbsent(ANY_TOPIC, first -> new TreeMap<>()).put(0L, null);
    }
    long gap = from.bytes - to.bytes;
    long bestGain = 0;
    Placed given = null;
    Placed returned = null;
    for (Placed partition : all) {
      if (!canMove(partition, from, to)) {
        continue;
      }
      for (String group : groupsOf(partition, from, to)) {
        for (var other : nearest(returnable.get(group), partition.bytes() - gap / 2)) {
          long shifted = partition.bytes() - other.getKey();
          long gain = Math.min(shifted, gap - shifted);
          if (gain > bestGain && gain * MAX_COST >= partition.bytes() + other.getKey()) {
            bestGain = gain;
            given = partition;
            returned = other.getValue();
          }
        }
      }
    }
    if (given != null) {
      move(given, from, to);
    }
    if (returned != null) {
      move(returned, to, from);
    }
    return given != null;
  }

  /** Two replicas of one group can change places, and no topic is then spread less evenly. */
  private static List<String> groupsOf(Placed partition, Load from, Load to) {
    return keepsSpread(partition, from, to)
        ? List.of(partition.topic(), ANY_TOPIC)
        : List.of(partition.topic());
  }

  private static List<Map.Entry<Long, Placed>> nearest(TreeMap<Long, Placed> bySize, long bytes) {
    return bySize == null
        ? List.of()
        : Stream.of(bySize.floorEntry(bytes), bySize.ceilingEntry(bytes))
            .filter(Objects::nonNull)
            .toList();
  }

  private List<Map<TopicPartition, List<Integer>>> replicasByTopic() {
    return byTopic.values().stream().map(ReplicaPlan::replicasOf).toList();
  }

  private static Map<TopicPartition, List<Integer>> replicasOf(List<Placed> partitions) {
    Map<TopicPartition, List<Integer>> replicas = new LinkedHashMap<>();
    partitions.forEach(partition -> replicas.put(partition.id(), partition.replicas()));
    return replicas;
  }

  /** The partitions whose replicas change, or only their order. */
  Map<TopicPartition, Move> changes() {
    Map<TopicPartition, Move> changes = new LinkedHashMap<>();
    for (Placed partition : all) {
      List<Integer> from = before.get(partition.id());
      List<Integer> to = List.copyOf(partition.replicas());
      if (to.size() < from.size() || Set.copyOf(to).size() < to.size()) {
        throw new IllegalStateException(partition.id() + " would go from " + from + " to " + to);
      }
      if (!to.equals(from)) {
        changes.put(partition.id(), new Move(from, to));
      }
    }
    return changes;
  }
}
