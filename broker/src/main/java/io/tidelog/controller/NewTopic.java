package io.tidelog.controller;

import java.util.List;
import java.util.Map;

/**
 * A request to create a topic. The controller validates it.
 *
 * @param name the topic's name
 * @param partitions the number of partitions, or {@link #DEFAULT} for num.partitions
 * @param replicationFactor the number of replicas, or {@link #DEFAULT}
 * @param assignments the manual replica assignment, or empty
 * @param configs topic configs; a null value is rejected
 */
public record NewTopic(
    String name,
    int partitions,
    int replicationFactor,
    List<Assignment> assignments,
    Map<String, String> configs) {
  public static final int DEFAULT = -1;

  /**
   * The manual assignment of one partition.
   *
   * @param partition the partition's index
   * @param nodes its replicas, the leader first
   */
  public record Assignment(int partition, List<Integer> nodes) {}

  /** A topic with all defaults. */
  public static NewTopic named(String name) {
    return new NewTopic(name, DEFAULT, DEFAULT, List.of(), Map.of());
  }

  public NewTopic withPartitions(int number) {
    return new NewTopic(name, number, replicationFactor, assignments, configs);
  }

  public NewTopic withReplicationFactor(int number) {
    return new NewTopic(name, partitions, number, assignments, configs);
  }

  public NewTopic withConfigs(Map<String, String> values) {
    return new NewTopic(name, partitions, replicationFactor, assignments, values);
  }
}
