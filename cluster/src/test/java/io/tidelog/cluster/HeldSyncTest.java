package io.tidelog.cluster;

import static io.tidelog.cluster.Clients.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.disk.NioDisk;
import io.tidelog.testkit.WatchedSyncs;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A sync that does not end holds up its own partition, and nothing else. */
class HeldSyncTest {
  private static final Map<Integer, List<Integer>> LED_BY_1 = Map.of(0, List.of(1, 2));
  private static final Map<String, String> FSYNC = Map.of("tidelog.durability", "fsync");

  @TempDir Path root;
  private final CompletableFuture<Void> reached = new CompletableFuture<>();
  private final CompletableFuture<Void> released = new CompletableFuture<>();
  private volatile boolean holds;

  private void beforeSync(Path file) {
    if (holds && file.toString().matches(".*held-0.\\d+\\.log")) {
      reached.complete(null);
      released.join();
    }
  }

  /** All topics have one leader and one follower, and so share a fetcher. */
  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void other_partitions_are_produced_replicated_and_consumed(int heldNode) throws Exception {
    // No lag ends the wait for the held follower.
    Map<String, String> settings = Map.of("replica.lag.time.max.ms", "600000");
    try (TestCluster cluster = new TestCluster(root, 2, settings)) {
      cluster.useDisk(heldNode, new WatchedSyncs(new NioDisk(), this::beforeSync));
      cluster.start(1, 2);
      cluster
          .admin()
          .createTopics(
              List.of(
                  new NewTopic("held", LED_BY_1).configs(FSYNC),
                  new NewTopic("durable", LED_BY_1).configs(FSYNC),
                  new NewTopic("plain", LED_BY_1)))
          .all()
          .get();
      try (KafkaProducer<String, String> waiting = Clients.producer(cluster.bootstrap(), Map.of());
          KafkaProducer<String, String> other = Clients.producer(cluster.bootstrap(), Map.of())) {
        waiting.send(new ProducerRecord<>("held", "before")).get();
        holds = true;
        Future<RecordMetadata> held = waiting.send(new ProducerRecord<>("held", "during"));
        try {
          reached.get();
          for (String topic : List.of("plain", "durable")) {
            other.send(new ProducerRecord<>(topic, "a")).get();
            other.send(new ProducerRecord<>(topic, "b")).get();
            assertThat(values(cluster, topic)).containsExactly("a", "b");
          }
          assertThat(values(cluster, "held")).containsExactly("before");
          assertThat(held).isNotDone();
          assertThat(cluster.broker(heldNode).internals().store().pendingSyncsMs())
              .containsOnlyKeys(cluster.directory(heldNode));
        } finally {
          released.complete(null);
        }

        held.get();
        eventually().until(() -> values(cluster, "held").equals(List.of("before", "during")));
      }
    }
  }

  private static List<String> values(TestCluster cluster, String topic) {
    return Clients.values(cluster.bootstrap(), new TopicPartition(topic, 0));
  }
}
