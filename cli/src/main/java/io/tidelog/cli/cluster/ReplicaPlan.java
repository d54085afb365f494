package io.tidelog.cli.cluster;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;

/** Chooses new replicas for partitions, with few moves. It counts replicas, not bytes. */
final class ReplicaPlan {
  /** The rack of each broker that may hold replicas; a broker without one is its own rack. */
  private final Map<Integer, String> racks = new TreeMap<>();

  private final Map<TopicPartition, List<Integer>> before;
  private final Map<TopicPartition, List<Integer>> after = new LinkedHashMap<>();
  private final Map<Integer, Integer> load = new TreeMap<>();

  /**
   * @param brokers those that may hold replicas
   * @param current the replicas of each partition, the preferred leader first
   */
  ReplicaPlan(Collection<Node> brokers, Map<TopicPartition, List<Integer>> current) {
    for (Node broker : brokers) {
      racks.put(broker.id(), broker.hasRack() ? "rack " + broker.rack() : "broker " + broker.id());
      load.put(broker.id(), 0);
    }
    before = current;
    current.forEach(
        (partition, replicas) -> {
          after.put(partition, new ArrayList<>(replicas));
          replicas.forEach(id -> load.computeIfPresent(id, (key, count) -> count + 1));
        });
  }

  /** Replaces the replicas on these brokers. There must be enough other brokers. */
  void drain(Set<Integer> drained) {
    after
        .values()
        .forEach(
            replicas -> {
              int wanted = replicas.size();
              replicas.removeAll(drained);
              fill(replicas, wanted);
            });
  }

  /** Adds replicas to the partitions that have fewer. It never removes one. */
  void raiseTo(int replicationFactor) {
    after.values().forEach(replicas -> fill(replicas, replicationFactor));
  }

  private void fill(List<Integer> replicas, int wanted) {
    while (replicas.size() < wanted) {
      int best =
          racks.keySet().stream()
              .filter(id -> !replicas.contains(id))
              .min(
                  Comparator.<Integer>comparingLong(id -> inRackOf(id, replicas))
                      .thenComparing(load::get))
              .orElseThrow();
      replicas.add(best);
      load.merge(best, 1, Integer::sum);
    }
  }

  private long inRackOf(int broker, List<Integer> replicas) {
    return replicas.stream()
        .filter(id -> id != broker && racks.get(broker).equals(racks.get(id)))
        .count();
  }

  /** Evens out the replicas without using fewer racks, and then the preferred leaders. */
  void balance() {
    for (boolean hasMoved = true; hasMoved; ) {
      hasMoved = false;
      for (List<Integer> replicas : after.values()) {
        hasMoved |= moveOne(replicas);
      }
    }
    Map<Integer, Integer> leads = new HashMap<>();
    after.values().forEach(replicas -> leads.merge(replicas.get(0), 1, Integer::sum));
    for (boolean hasMoved = true; hasMoved; ) {
      hasMoved = false;
      for (List<Integer> replicas : after.values()) {
        int best = Collections.min(replicas, Comparator.comparing(id -> leads.getOrDefault(id, 0)));
        if (leads.get(replicas.get(0)) - leads.getOrDefault(best, 0) > 1) {
          leads.merge(replicas.get(0), -1, Integer::sum);
          leads.merge(best, 1, Integer::sum);
          Collections.swap(replicas, 0, replicas.indexOf(best));
          hasMoved = true;
        }
      }
    }
  }

  private boolean moveOne(List<Integer> replicas) {
    int from = Collections.max(replicas, Comparator.comparing(load::get));
    List<Integer> others = replicas.stream().filter(id -> id != from).toList();
    Optional<Integer> to =
        racks.keySet().stream()
            .filter(id -> !replicas.contains(id) && load.get(from) - load.get(id) > 1)
            .filter(id -> inRackOf(id, others) <= inRackOf(from, others))
            .min(Comparator.comparing(load::get));
    to.ifPresent(
        id -> {
          replicas.set(replicas.indexOf(from), id);
          load.merge(from, -1, Integer::sum);
          load.merge(id, 1, Integer::sum);
        });
    return to.isPresent();
  }

  List<Integer> replicasBefore(TopicPartition partition) {
    return before.get(partition);
  }

  /** The new replicas of the partitions that change. */
  Map<TopicPartition, List<Integer>> changes() {
    Map<TopicPartition, List<Integer>> changes = new LinkedHashMap<>(after);
    changes.entrySet().removeIf(change -> change.getValue().equals(before.get(change.getKey())));
    return changes;
  }
}
