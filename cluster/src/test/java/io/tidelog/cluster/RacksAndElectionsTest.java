package io.tidelog.cluster;

import static io.tidelog.cluster.Clients.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.replica.Partition;
import io.tidelog.testkit.kafka.TestClients;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.replica.RackAwareReplicaSelector;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Node 1 is the quorum. Node 2 leads each new topic, and node 3 follows. */
class RacksAndElectionsTest {
  private static final String LARGE = "x".repeat(100_000);

  private static TestCluster cluster;

  @BeforeAll
  static void startNodes(@TempDir Path root) throws IOException {
    cluster =
        new TestCluster(
            root,
            1,
            Map.of(
                "replica.selector.class",
                RackAwareReplicaSelector.class.getName(),
                "replica.fetch.backoff.ms",
                "20",
                "unclean.leader.election.interval.ms",
                "50",
                "replica.fetch.wait.max.ms",
                "50"));
    start(1);
    start(2);
    start(3);
  }

  @AfterAll
  static void stopNodes() throws IOException {
    cluster.close();
  }

  @Test
  void a_consumer_reads_from_the_follower_in_its_rack_and_otherwise_from_the_leader()
      throws Exception {
    create("racks", Map.of());
    produce(LARGE, "racks");

    assertThat(nodesThatSendTheRecord("rack-3")).containsExactly("node-3");
    assertThat(nodesThatSendTheRecord("rack-1")).containsExactly("node-2");
  }

  @Test
  void a_replica_outside_the_isr_is_elected_only_if_the_topic_allows_it() throws Exception {
    create("clean", Map.of());
    create("later", Map.of());
    create("unclean", Map.of("unclean.leader.election.enable", "true"));
    produce("on both", "clean", "unclean");
    cluster.stop(3);
    produce("only on 2", "clean", "unclean");
    cluster.stop(2);

    start(3);
    produce("after the election", "unclean");
    assertThat(partition(3, "unclean").isLeader()).isTrue();
    assertThat(partition(3, "clean").state().leader).isEqualTo(-1);

    assertThat(partition(3, "later").state().leader).isEqualTo(-1);
    AlterConfigOp allow =
        new AlterConfigOp(
            new ConfigEntry("unclean.leader.election.enable", "true"), AlterConfigOp.OpType.SET);
    cluster
        .admin()
        .incrementalAlterConfigs(
            Map.of(new ConfigResource(ConfigResource.Type.TOPIC, "later"), List.of(allow)))
        .all()
        .get();
    eventually().until(() -> partition(3, "later").isLeader());

    start(2);
    assertThat(values("clean")).containsExactly("on both", "only on 2");
    eventually().until(() -> partition(1, "unclean").state().isr.length == 2);
    assertThat(values("unclean")).containsExactly("on both", "after the election");
    assertThat(partition(2, "unclean").log().epochAt(1))
        .isEqualTo(partition(3, "unclean").log().epochAt(1));
  }

  private static void start(int id) throws IOException {
    Map<String, String> settings = cluster.settingsOf(id);
    settings.put("broker.rack", "rack-" + id);
    cluster.start(id, settings);
  }

  private static void create(String name, Map<String, String> configs) throws Exception {
    NewTopic topic = new NewTopic(name, Map.of(0, List.of(2, 3))).configs(configs);
    cluster.admin().createTopics(List.of(topic)).all().get();
    eventually().until(() -> cluster.ids().stream().allMatch(id -> partition(id, name) != null));
  }

  private static void produce(String value, String... topics) throws Exception {
    try (KafkaProducer<String, String> producer = Clients.producer(cluster.address(1), Map.of())) {
      for (String topic : topics) {
        producer.send(new ProducerRecord<>(topic, value)).get();
      }
    }
  }

  private static List<String> values(String topic) {
    return Clients.values(cluster.address(1), new TopicPartition(topic, 0));
  }

  private static Partition partition(int id, String topic) {
    var cache = cluster.broker(id).internals().node().cache();
    return cache.find(topic).orElseThrow().partitions().get(0);
  }

  /** By the consumer's own count of the bytes from each node. */
  private static List<String> nodesThatSendTheRecord(String rack) {
    Map<String, Object> settings =
        Map.of(
            "bootstrap.servers", cluster.address(1), "client.rack", rack, "fetch.max.wait.ms", 10);
    try (KafkaConsumer<String, String> consumer = TestClients.consumer(settings)) {
      TopicPartition partition = new TopicPartition("racks", 0);
      consumer.assign(List.of(partition));
      consumer.seek(partition, 0);
      List<String> values = new ArrayList<>();
      consumer.poll(Duration.ofMinutes(1)).forEach(record -> values.add(record.value()));
      assertThat(values).containsExactly(LARGE);
      return consumer.metrics().values().stream()
          .filter(metric -> metric.metricName().group().equals("consumer-node-metrics"))
          .filter(metric -> metric.metricName().name().equals("incoming-byte-total"))
          .filter(metric -> (double) metric.metricValue() >= LARGE.length())
          .map(metric -> metric.metricName().tags().get("node-id"))
          .toList();
    }
  }
}
