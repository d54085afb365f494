package io.tidelog.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

class ReplicaPlanTest {
  private static List<Node> brokers(String... racks) {
    return IntStream.range(0, racks.length)
        .mapToObj(i -> new Node(i + 1, "host", 1, racks[i]))
        .toList();
  }

  private static Map<TopicPartition, List<Integer>> twelveOn(Integer... replicas) {
    Map<TopicPartition, List<Integer>> all = new LinkedHashMap<>();
    IntStream.range(0, 12).forEach(i -> all.put(new TopicPartition("t", i), List.of(replicas)));
    return all;
  }

  private static Map<Integer, Long> count(Stream<Integer> ids) {
    return ids.collect(Collectors.groupingBy(id -> id, Collectors.counting()));
  }

  private static Map<TopicPartition, List<Integer>> targets(ReplicaPlan plan) {
    Map<TopicPartition, List<Integer>> targets = new LinkedHashMap<>();
    plan.changes().forEach((partition, move) -> targets.put(partition, move.to()));
    return targets;
  }

  @Test
  void a_new_broker_gets_its_share_of_replicas_and_leaders_and_a_second_plan_is_empty() {
    List<Node> brokers = brokers(null, null, null, null);
    Map<TopicPartition, List<Integer>> replicas = twelveOn(1, 2, 3);
    ReplicaPlan plan = new ReplicaPlan(brokers, replicas, Map.of());
    plan.balance();
    replicas.putAll(targets(plan));

    assertThat(count(replicas.values().stream().flatMap(List::stream)).values())
        .containsExactly(9L, 9L, 9L, 9L);
    assertThat(count(replicas.values().stream().map(ids -> ids.get(0))).values())
        .containsExactly(3L, 3L, 3L, 3L);
    ReplicaPlan again = new ReplicaPlan(brokers, replicas, Map.of());
    again.balance();
    assertThat(again.changes()).isEmpty();
  }

  @Test
  void replicas_stay_in_different_racks_even_if_that_is_uneven() {
    ReplicaPlan plan = new ReplicaPlan(brokers("a", "b", "b", "b"), twelveOn(1), Map.of());
    plan.raiseTo(2);
    plan.balance();

    assertThat(targets(plan).values())
        .hasSize(12)
        .allSatisfy(ids -> assertThat(ids).hasSize(2).contains(1));
  }

  @Test
  void draining_replaces_only_the_replicas_of_the_drained_broker() {
    ReplicaPlan plan = new ReplicaPlan(brokers(null, null, null), twelveOn(4, 1), Map.of());
    plan.drain(Set.of(4), any -> true);

    assertThat(count(targets(plan).values().stream().flatMap(List::stream)))
        .isEqualTo(Map.of(1, 12L, 2, 6L, 3, 6L));
  }

  @Test
  void after_growing_the_leaders_of_a_users_topic_are_spread_beside_a_larger_internal_one() {
    Map<TopicPartition, List<Integer>> replicas = new LinkedHashMap<>();
    IntStream.range(0, 50).forEach(i -> replicas.put(new TopicPartition("__o", i), List.of(1)));
    replicas.putAll(twelveOn(1));
    ReplicaPlan plan = new ReplicaPlan(brokers(null, null, null), replicas, Map.of());
    plan.raiseTo(3);
    plan.balance();

    assertThat(count(twelveOn(1).keySet().stream().map(targets(plan)::get).map(ids -> ids.get(0))))
        .isEqualTo(Map.of(1, 4L, 2, 4L, 3, 4L));
  }

  /** Broker 1 has the six large partitions, and broker 2 the six empty ones. */
  private static Map<TopicPartition, Move> balanceWithLargeOnesOf(long bytes) {
    Map<TopicPartition, List<Integer>> replicas = twelveOn(2);
    Map<TopicPartition, Long> sizes = new LinkedHashMap<>();
    for (int i = 0; i < 6; i++) {
      replicas.put(new TopicPartition("t", i), List.of(1));
      sizes.put(new TopicPartition("t", i), bytes);
    }
    ReplicaPlan plan = new ReplicaPlan(brokers(null, null), replicas, sizes);
    plan.balance();
    return plan.changes();
  }

  @Test
  void large_partitions_change_places_with_small_ones_although_the_counts_are_even() {
    Map<TopicPartition, Move> changes = balanceWithLargeOnesOf(1L << 30);

    assertThat(count(changes.values().stream().map(move -> move.to().get(0))))
        .isEqualTo(Map.of(1, 3L, 2, 3L));
  }

  @Test
  void a_small_difference_in_bytes_moves_nothing() {
    assertThat(balanceWithLargeOnesOf(ReplicaPlan.EVEN_BYTES / 6)).isEmpty();
  }

  @Test
  void moves_that_do_not_fit_on_a_broker_are_rejected() {
    TopicPartition partition = new TopicPartition("t", 0);
    DiskUse disks = new DiskUse(Map.of(partition, 100L), Map.of(1, 0L, 2, 99L, 3, 100L));

    disks.requireSpace(Map.of(partition, new Move(List.of(1), List.of(1, 3))));
    assertThatThrownBy(
            () -> disks.requireSpace(Map.of(partition, new Move(List.of(1), List.of(2)))))
        .hasMessageContaining("Broker 2 would get 100 more bytes, but has 99 free");
  }
}
