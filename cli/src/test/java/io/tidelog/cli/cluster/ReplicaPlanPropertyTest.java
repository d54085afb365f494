package io.tidelog.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.IntSummaryStatistics;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

/** The invariants of {@link ReplicaPlan} on random clusters. */
class ReplicaPlanPropertyTest {
  private static final int SEEDS = 200;

  private static final class Cluster {
    final List<Node> brokers = new ArrayList<>();
    final Map<TopicPartition, List<Integer>> replicas = new LinkedHashMap<>();
    final Map<TopicPartition, Long> sizes = new HashMap<>();

    /** The last broker is new, so a drain of any other has somewhere to go. */
    Cluster(long seed, boolean hasRacks) {
      Random random = new Random(seed);
      int count = 2 + random.nextInt(6);
      for (int id = 0; id < count; id++) {
        brokers.add(new Node(id, "host", 1, hasRacks ? "r" + random.nextInt(3) : null));
      }
      List<Integer> old = new ArrayList<>(IntStream.range(0, count - 1).boxed().toList());
      for (int topic = random.nextInt(8); topic >= 0; topic--) {
        int factor = 1 + random.nextInt(Math.min(3, old.size()));
        for (int index = random.nextInt(20); index >= 0; index--) {
          if (random.nextInt(4) == 0) {
            Collections.shuffle(old, random);
          }
          TopicPartition partition = new TopicPartition("t" + topic, index);
          replicas.put(partition, List.copyOf(old.subList(0, factor)));
          sizes.put(partition, (long) random.nextInt(1000) << (10 * random.nextInt(4)));
        }
      }
    }

    Map<TopicPartition, Move> apply(List<Node> targets, Consumer<ReplicaPlan> planning) {
      ReplicaPlan plan = new ReplicaPlan(targets, replicas, sizes);
      planning.accept(plan);
      Map<TopicPartition, Move> changes = plan.changes();
      changes.forEach((partition, move) -> replicas.put(partition, move.to()));
      return changes;
    }

    long racksOf(List<Integer> ids) {
      return ids.stream().map(id -> brokers.get(id).rack()).distinct().count();
    }

    /** The largest difference between two brokers, over the topics with this prefix. */
    int spread(String topic, BiPredicate<List<Integer>, Integer> counts) {
      IntSummaryStatistics all = new IntSummaryStatistics();
      for (Node broker : brokers) {
        all.accept(
            (int)
                replicas.entrySet().stream()
                    .filter(each -> each.getKey().topic().startsWith(topic))
                    .filter(each -> counts.test(each.getValue(), broker.id()))
                    .count());
      }
      return all.getMax() - all.getMin();
    }
  }

  @Test
  void without_racks_each_topics_replicas_and_leaders_differ_by_at_most_one() {
    for (int seed = 0; seed < SEEDS; seed++) {
      Cluster cluster = new Cluster(seed, false);
      cluster.apply(cluster.brokers, ReplicaPlan::balance);

      assertThat(cluster.spread("t", List::contains)).as("seed " + seed).isLessThan(2);
      for (int topic = 0; topic < 8; topic++) {
        assertThat(cluster.spread("t" + topic, List::contains)).as("seed " + seed).isLessThan(2);
        assertThat(cluster.spread("t" + topic, (ids, id) -> ids.indexOf(id) == 0))
            .as("seed " + seed)
            .isLessThan(2);
      }
    }
  }

  @Test
  void a_balance_keeps_replica_counts_and_racks_and_a_second_one_moves_nothing() {
    for (int seed = 0; seed < SEEDS; seed++) {
      Cluster cluster = new Cluster(seed, seed % 2 == 0);
      for (Move move : cluster.apply(cluster.brokers, ReplicaPlan::balance).values()) {
        assertThat(move.to()).as("seed " + seed).doesNotHaveDuplicates().hasSameSizeAs(move.from());
        assertThat(cluster.racksOf(move.to()))
            .as("seed " + seed)
            .isGreaterThanOrEqualTo(cluster.racksOf(move.from()));
      }

      assertThat(cluster.apply(cluster.brokers, ReplicaPlan::balance)).as("seed " + seed).isEmpty();
    }
  }

  @Test
  void a_drain_empties_the_broker_and_moves_no_other_replica() {
    for (int seed = 0; seed < SEEDS; seed++) {
      Cluster cluster = new Cluster(seed, seed % 2 == 0);
      List<Node> rest = cluster.brokers.subList(1, cluster.brokers.size());
      for (Move move : cluster.apply(rest, plan -> plan.drain(Set.of(0), any -> true)).values()) {
        assertThat(move.from()).as("seed " + seed).contains(0).hasSameSizeAs(move.to());
        assertThat(move.added()).as("seed " + seed).hasSize(1);
      }

      assertThat(cluster.replicas.values()).as("seed " + seed).noneMatch(ids -> ids.contains(0));
    }
  }
}
