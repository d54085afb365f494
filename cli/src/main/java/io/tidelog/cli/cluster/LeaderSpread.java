package io.tidelog.cli.cluster;

import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.TopicPartition;

/**
 * Chooses the preferred leaders. It only reorders replicas, so it copies no data. Each topic's
 * leaders end as even as its replicas allow, and among such choices it evens the brokers' totals.
 */
final class LeaderSpread {
  private final Map<Integer, Integer> totals = new HashMap<>();

  /** Of the topic that is being spread. */
  private final Map<Integer, Integer> leaders = new TreeMap<>();

  private LeaderSpread() {}

  /**
   * Reorders the given lists.
   *
   * @param topics for each topic, the replicas of its partitions
   * @param free the partitions that may get another leader
   */
  static void even(List<Map<TopicPartition, List<Integer>>> topics, Set<TopicPartition> free) {
    LeaderSpread spread = new LeaderSpread();
    topics.forEach(topic -> count(topic, spread.totals));
    for (boolean hasChanged = true; hasChanged; ) {
      hasChanged = false;
      for (Map<TopicPartition, List<Integer>> topic : topics) {
        hasChanged |= spread.evenTopic(topic, free);
      }
    }
  }

  private static void count(Map<TopicPartition, List<Integer>> topic, Map<Integer, Integer> into) {
    topic.values().forEach(replicas -> into.merge(replicas.get(0), 1, Integer::sum));
  }

  private boolean evenTopic(Map<TopicPartition, List<Integer>> topic, Set<TopicPartition> free) {
    leaders.clear();
    count(topic, leaders);
    List<List<Integer>> partitions =
        topic.keySet().stream().filter(free::contains).map(topic::get).toList();
    boolean hasChanged = false;
    // Most of the work needs no chain, which costs a pass over the topic for each leader.
    for (List<Integer> replicas : partitions) {
      for (int follower : List.copyOf(replicas)) {
        if (improves(replicas.get(0), follower)) {
          lead(replicas, follower);
          hasChanged = true;
        }
      }
    }
    while (List.copyOf(leaders.keySet()).stream().anyMatch(from -> passOn(partitions, from))) {
      hasChanged = true;
    }
    return hasChanged;
  }

  private boolean improves(int from, int to) {
    int inTopic = leaders.getOrDefault(from, 0) - leaders.getOrDefault(to, 0);
    return inTopic > 1 || (inTopic == 1 && totals.get(from) - totals.getOrDefault(to, 0) > 1);
  }

  /**
   * Passes one leadership along a chain of brokers, in which each hands a partition to the next.
   * That reaches a broker which shares no partition with the first.
   */
  private boolean passOn(List<List<Integer>> partitions, int from) {
    Map<Integer, List<Integer>> reachedThrough = new HashMap<>();
    Deque<Integer> open = new ArrayDeque<>(List.of(from));
    while (!open.isEmpty()) {
      int leader = open.remove();
      for (List<Integer> replicas : partitions) {
        if (replicas.get(0) != leader) {
          continue;
        }
        for (int to : replicas) {
          if (to != from && reachedThrough.putIfAbsent(to, replicas) == null) {
            if (improves(from, to)) {
              for (int next = to; next != from; ) {
                next = lead(reachedThrough.get(next), next);
              }
              return true;
            }
            open.add(to);
          }
        }
      }
    }
    return false;
  }

  /** Returns the former leader. */
  private int lead(List<Integer> replicas, int leader) {
    int former = replicas.get(0);
    for (Map<Integer, Integer> counts : List.of(leaders, totals)) {
      counts.merge(former, -1, Integer::sum);
      counts.merge(leader, 1, Integer::sum);
    }
    Collections.swap(replicas, 0, replicas.indexOf(leader));
    return former;
  }
}
