package io.tidelog.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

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

  @Test
  void a_new_broker_gets_its_share_of_replicas_and_leaders_and_a_second_plan_is_empty() {
    List<Node> brokers = brokers(null, null, null, null);
    Map<TopicPartition, List<Integer>> replicas = twelveOn(1, 2, 3);
    ReplicaPlan plan = new ReplicaPlan(brokers, replicas);
    plan.balance();
    replicas.putAll(plan.changes());

    assertThat(count(replicas.values().stream().flatMap(List::stream)).values())
        .containsExactly(9L, 9L, 9L, 9L);
    assertThat(count(replicas.values().stream().map(ids -> ids.get(0))).values())
        .containsExactly(3L, 3L, 3L, 3L);
    ReplicaPlan again = new ReplicaPlan(brokers, replicas);
    again.balance();
    assertThat(again.changes()).isEmpty();
  }

  @Test
  void replicas_stay_in_different_racks_even_if_that_is_uneven() {
    ReplicaPlan plan = new ReplicaPlan(brokers("a", "b", "b", "b"), twelveOn(1));
    plan.raiseTo(2);
    plan.balance();

    assertThat(plan.changes().values())
        .hasSize(12)
        .allSatisfy(ids -> assertThat(ids).hasSize(2).contains(1));
  }

  @Test
  void draining_replaces_only_the_replicas_of_the_drained_broker() {
    ReplicaPlan plan = new ReplicaPlan(brokers(null, null, null), twelveOn(4, 1));
    plan.drain(Set.of(4));

    assertThat(count(plan.changes().values().stream().flatMap(List::stream)))
        .isEqualTo(Map.of(1, 12L, 2, 6L, 3, 6L));
  }
}
