package io.tidelog.it.cluster;

import static io.tidelog.it.cluster.ClusterPartition.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.it.cluster.ProcessCluster.Program;
import io.tidelog.testkit.TestDurability;
import io.tidelog.testkit.kafka.TestClients;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** One Tidelog broker in a cluster whose controller and other broker are Apache Kafka. */
@Tag("cluster")
@Tag("long")
class MixedClusterIT {
  private static final int KAFKA = 1;
  private static final int TIDELOG = 2;
  private static final Map<String, String> BOTH_IN_SYNC = Map.of("min.insync.replicas", "2");

  @TempDir static Path root;
  private static ProcessCluster cluster;

  @BeforeAll
  static void start() throws Exception {
    cluster =
        new ProcessCluster(
            root,
            1,
            Map.of(
                TestDurability.NAME,
                TestDurability.UNSET,
                "controller.quorum.election.timeout.ms",
                "200",
                "controller.quorum.append.linger.ms",
                "1",
                "broker.heartbeat.interval.ms",
                "500",
                "replica.fetch.wait.max.ms",
                "100",
                "replica.fetch.backoff.ms",
                "100"));
    cluster.start(Program.KAFKA, KAFKA);
    // Before Tidelog joins, so that Kafka coordinates and Tidelog may be stopped.
    cluster
        .admin()
        .createTopics(List.of(new NewTopic("__transaction_state", 3, (short) 1)))
        .all()
        .get();
    cluster.start(Program.TIDELOG, TIDELOG);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  private static KafkaProducer<String, String> producer(Map<String, Object> settings) {
    return TestClients.producer(cluster.bootstrap(), settings);
  }

  /** Sends with acks=all, waits, and returns the values. */
  private static List<String> send(
      KafkaProducer<String, String> producer, ClusterPartition partition, String prefix)
      throws Exception {
    List<String> values = IntStream.range(0, 50).mapToObj(i -> prefix + "-" + i).toList();
    List<Future<RecordMetadata>> sent = new ArrayList<>();
    values.forEach(
        value -> sent.add(producer.send(new ProducerRecord<>(partition.topic(), value))));
    producer.flush();
    for (Future<RecordMetadata> each : sent) {
      each.get();
    }
    return values;
  }

  private static List<String> send(ClusterPartition partition, String prefix) throws Exception {
    try (KafkaProducer<String, String> producer = producer(Map.of("linger.ms", 10_000))) {
      return send(producer, partition, prefix);
    }
  }

  @ParameterizedTest(name = "node {0} leads")
  @CsvSource({"1,2", "2,1"})
  void the_follower_has_the_leaders_bytes_and_serves_them_when_it_leads(int leader, int follower)
      throws Exception {
    ClusterPartition partition =
        ClusterPartition.create(cluster, "led-by-" + leader, BOTH_IN_SYNC, leader, follower);
    List<String> committed = new ArrayList<>();
    for (String codec : List.of("none", "gzip", "snappy", "lz4", "zstd")) {
      try (KafkaProducer<String, String> producer = producer(Map.of("compression.type", codec))) {
        committed.addAll(send(producer, partition, codec));
      }
      // The acknowledgement came after the follower's append.
      assertThat(partition.bytesOn(follower)).isEqualTo(partition.bytesOn(leader));
    }
    try (KafkaProducer<String, String> producer =
        producer(Map.of("transactional.id", partition.topic()))) {
      producer.initTransactions();
      producer.beginTransaction();
      send(producer, partition, "aborted");
      producer.abortTransaction();
      producer.beginTransaction();
      committed.addAll(send(producer, partition, "before"));

      partition.moveTo(follower, leader);

      committed.addAll(send(producer, partition, "after"));
      producer.commitTransaction();
    }

    eventually().untilAsserted(() -> assertThat(partition.values()).isEqualTo(committed));
    partition.awaitEqualBytes(leader, follower);
  }

  @ParameterizedTest(name = "from node {0}")
  @CsvSource({"1,2", "2,1"})
  void a_partition_whose_first_records_are_deleted_moves_and_comes_back(int from, int to)
      throws Exception {
    ClusterPartition partition = ClusterPartition.create(cluster, "from-" + from, Map.of(), from);
    List<String> values = new ArrayList<>();
    for (String batch : List.of("a", "b", "c")) {
      values.addAll(send(partition, batch));
    }
    // Inside the second batch.
    cluster
        .admin()
        .deleteRecords(Map.of(partition.id(), RecordsToDelete.beforeOffset(70)))
        .all()
        .get();
    values.subList(0, 70).clear();
    byte[] original = partition.bytesOn(from);

    partition.moveTo(to);

    assertThat(partition.values()).isEqualTo(values);
    byte[] copy = partition.bytesOn(to);
    assertThat(copy)
        .isEqualTo(Arrays.copyOfRange(original, original.length - copy.length, original.length));
    Path old = cluster.directory(from).resolve(partition.id().toString());
    eventually().until(() -> Files.notExists(old));
    values.addAll(send(partition, "d"));

    partition.moveTo(from);

    assertThat(partition.values()).isEqualTo(values);
  }

  @Test
  void the_follower_throttle_holds_back_a_reassignment_but_no_other_partition() throws Exception {
    setFollowerRate(AlterConfigOp.OpType.SET);
    ClusterPartition moved =
        ClusterPartition.create(
            cluster, "throttled", Map.of("follower.replication.throttled.replicas", "*"), KAFKA);
    send(moved, "x".repeat(60_000));
    ClusterPartition other = ClusterPartition.create(cluster, "free", BOTH_IN_SYNC, KAFKA, TIDELOG);
    moved.beginReassignment(KAFKA, TIDELOG);
    eventually().until(() -> moved.bytesOn(TIDELOG).length > 0);

    // Each of these takes a round of the same fetcher, and three rounds would copy everything.
    for (int i = 0; i < 5; i++) {
      send(other, "round-" + i);
    }

    assertThat(moved.bytesOn(TIDELOG).length).isLessThanOrEqualTo(1 << 20);
    setFollowerRate(AlterConfigOp.OpType.DELETE);
    moved.awaitEqualBytes(KAFKA, TIDELOG);
  }

  private static void setFollowerRate(AlterConfigOp.OpType operation) throws Exception {
    ConfigResource broker = new ConfigResource(ConfigResource.Type.BROKER, "" + TIDELOG);
    ConfigEntry rate = new ConfigEntry("follower.replication.throttled.rate", "10");
    cluster
        .admin()
        .incrementalAlterConfigs(Map.of(broker, List.of(new AlterConfigOp(rate, operation))))
        .all()
        .get();
  }

  @Test
  void a_topic_that_is_created_again_starts_empty_on_the_follower() throws Exception {
    send(ClusterPartition.create(cluster, "again", BOTH_IN_SYNC, KAFKA, TIDELOG), "old");
    cluster.admin().deleteTopics(List.of("again")).all().get();
    ClusterPartition partition =
        ClusterPartition.create(cluster, "again", BOTH_IN_SYNC, KAFKA, TIDELOG);

    List<String> values = send(partition, "new");

    partition.awaitEqualBytes(KAFKA, TIDELOG);
    assertThat(partition.values()).isEqualTo(values);
  }

  @Test
  void a_leader_with_a_corrupt_batch_fetches_it_from_kafka_and_consumers_see_no_error()
      throws Exception {
    ClusterPartition partition =
        ClusterPartition.create(cluster, "corrupt", BOTH_IN_SYNC, TIDELOG, KAFKA);
    List<String> values = new ArrayList<>();
    for (String batch : List.of("a", "b", "c")) {
      values.addAll(send(partition, batch));
    }
    assertThat(cluster.stop(TIDELOG)).isZero();
    Path segment = partition.segmentsOn(TIDELOG).get(0);
    byte[] bytes = Files.readAllBytes(segment);
    bytes[bytes.length / 2] ^= 1;
    Files.write(segment, bytes);
    cluster.start(Program.TIDELOG, TIDELOG);
    partition.moveTo(TIDELOG, KAFKA);

    assertThat(partition.values()).isEqualTo(values);

    partition.awaitEqualBytes(KAFKA, TIDELOG);
    partition.awaitIsr(KAFKA, TIDELOG);
  }
}
