package io.tidelog.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.metrics.ControllerMetrics;
import io.tidelog.metrics.FetcherGauges;
import io.tidelog.metrics.snapshot.ClusterStats;
import io.tidelog.replica.Partition;
import io.tidelog.replica.ReplicaListener;
import io.tidelog.replica.ReplicaManager;
import io.tidelog.testkit.kafka.TestClients;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.NotEnoughReplicasException;
import org.apache.kafka.image.MetadataImage;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Kafka's clients against a partition whose leader and replicas change. Node 1 is the quorum. */
@Timeout(value = 3, unit = TimeUnit.MINUTES)
class ReplicationTest {
  private static final TopicPartition ORDERS = new TopicPartition("orders", 0);

  @TempDir private Path root;
  private TestCluster cluster;
  private final List<String> acknowledged = new ArrayList<>();

  @Test
  void acknowledged_records_survive_failover_election_and_reassignment() throws Exception {
    try (TestCluster nodes = new TestCluster(root, 1, Map.of("replica.fetch.backoff.ms", "20"))) {
      cluster = nodes;
      cluster.start(1, 2, 3);
      NewTopic topic =
          new NewTopic(ORDERS.topic(), Map.of(0, List.of(2, 3, 1)))
              .configs(Map.of("min.insync.replicas", "3"));
      cluster.admin().createTopics(List.of(topic)).all().get();
      try (KafkaProducer<String, String> producer = producer(Map.of())) {
        produce(producer);
        for (int id : cluster.ids()) {
          assertThat(partitionOn(id).log().view().end()).isEqualTo(acknowledged.size());
        }
        assertControllerAndFetchersAreMeasured();
        failOver(producer);
        electPreferredLeader(producer);
        reassign(producer);
      }
      assertThat(consumeAll()).isEqualTo(acknowledged);

      cluster.admin().deleteRecords(Map.of(ORDERS, RecordsToDelete.beforeOffset(3))).all().get();
      assertThat(partitionOn(3).log().view().start()).isEqualTo(3);
    }
  }

  private void assertControllerAndFetchersAreMeasured() {
    ControllerMetrics controller =
        cluster.broker(1).quorum().orElseThrow().controller().orElseThrow();
    assertThat(controller.image().topics().topicsByName()).containsKey(ORDERS.topic());
    assertThat(controller.queueTimes().count()).isPositive();
    assertThat(controller.processingTimes().count()).isPositive();
    assertThat(cluster.broker(2).quorum().orElseThrow().controller()).isEmpty();
    FetcherGauges fetchers =
        cluster.broker(3).internals().node().features().find(FetcherGauges.class).orElseThrow();
    Awaitility.await().atMost(1, TimeUnit.MINUTES).until(() -> fetchers.minFetchRate() > 0);
  }

  private void failOver(KafkaProducer<String, String> producer) throws Exception {
    cluster.stop(2);
    await(3, partition -> partition.isLeader() && partition.isr().length == 2);
    assertThat(statsOf(3)).isEqualTo(new ClusterStats(2, false, 0, 1));
    try (KafkaProducer<String, String> once =
        producer(Map.of("retries", 0, "enable.idempotence", false))) {
      assertThatThrownBy(() -> once.send(new ProducerRecord<>(ORDERS.topic(), "lost")).get())
          .hasCauseInstanceOf(NotEnoughReplicasException.class);
    }
    AlterConfigOp two =
        new AlterConfigOp(new ConfigEntry("min.insync.replicas", "2"), AlterConfigOp.OpType.SET);
    ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, ORDERS.topic());
    cluster.admin().incrementalAlterConfigs(Map.of(resource, List.of(two))).all().get();
    produce(producer);
  }

  private void electPreferredLeader(KafkaProducer<String, String> producer) throws Exception {
    cluster.start(2);
    await(1, partition -> partition.isr().length == 3);
    cluster.admin().electLeaders(ElectionType.PREFERRED, Set.of(ORDERS)).partitions().get();
    await(2, Partition::isLeader);
    produce(producer);
    assertThat(statsOf(1)).isEqualTo(new ClusterStats(3, true, 0, 0));
  }

  /** Node 1 loses its replica, then copies the log again and takes over from node 2. */
  private void reassign(KafkaProducer<String, String> producer) throws Exception {
    moveTo(2, 3);
    await(1, partition -> !partition.isLocal());
    produce(producer);
    moveTo(1, 3);
    await(
        1,
        partition ->
            partition.isLeader() && Arrays.equals(partition.state().replicas, new int[] {1, 3}));
    await(2, partition -> !partition.isLocal());
    produce(producer);
  }

  private void moveTo(Integer... replicas) throws Exception {
    var target = Optional.of(new NewPartitionReassignment(List.of(replicas)));
    cluster.admin().alterPartitionReassignments(Map.of(ORDERS, target)).all().get();
  }

  private KafkaProducer<String, String> producer(Map<String, Object> overrides) {
    Map<String, Object> settings = new HashMap<>(overrides);
    settings.putAll(Map.of("bootstrap.servers", cluster.address(1), "acks", "all", "linger.ms", 0));
    return TestClients.producer(settings);
  }

  private void produce(KafkaProducer<String, String> producer) throws Exception {
    for (int i = 0; i < 5; i++) {
      String value = "record " + acknowledged.size();
      producer.send(new ProducerRecord<>(ORDERS.topic(), value)).get();
      acknowledged.add(value);
    }
  }

  private List<String> consumeAll() {
    List<String> values = new ArrayList<>();
    try (KafkaConsumer<String, String> consumer =
        TestClients.consumer(cluster.address(1), Map.of("fetch.max.wait.ms", 10))) {
      consumer.assign(List.of(ORDERS));
      consumer.seek(ORDERS, 0);
      TestClients.readToEnd(consumer, ORDERS).forEach(record -> values.add(record.value()));
    }
    return values;
  }

  private Partition partitionOn(int id) {
    var cache = cluster.broker(id).internals().node().cache();
    return cache.find(ORDERS.topic()).orElseThrow().partitions().get(0);
  }

  private ClusterStats statsOf(int id) {
    return cluster.broker(id).internals().components().monitor().cluster();
  }

  /** Waits until a node's metadata shows the partition in this state. */
  private void await(int id, Predicate<Partition> condition) throws InterruptedException {
    CountDownLatch reached = new CountDownLatch(1);
    ReplicaListener listener =
        new ReplicaListener() {
          @Override
          public void published(MetadataImage image) {
            if (condition.test(partitionOn(id))) {
              reached.countDown();
            }
          }
        };
    ReplicaManager replicas = cluster.broker(id).internals().node().replicas().orElseThrow();
    replicas.addListener(listener);
    reached.await();
    replicas.removeListener(listener);
  }
}
