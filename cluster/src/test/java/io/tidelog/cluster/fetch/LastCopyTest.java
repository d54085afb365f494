package io.tidelog.cluster.fetch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tidelog.cluster.TestCluster;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.testkit.kafka.TestClients;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Node 1 leads, and has a corrupt batch that nobody has read. Node 2 loses its valid replica. */
class LastCopyTest {
  private static final String SEGMENT = "00000000000000000000.log";

  @TempDir static Path root;
  private static TestCluster cluster;

  @BeforeAll
  static void start() throws IOException {
    cluster = TestCluster.start(root, 1, Map.of());
    cluster.admin();
    cluster.start(2, 3);
  }

  @AfterAll
  static void stop() throws IOException {
    cluster.close();
  }

  private static void eventually(ThrowingRunnable check) {
    await()
        .atMost(Duration.ofSeconds(60))
        .pollInSameThread()
        .ignoreExceptions()
        .untilAsserted(check);
  }

  /** Returns the bytes of its log, which take several fetches. */
  private static byte[] create(String topic) throws Exception {
    cluster
        .admin()
        .createTopics(List.of(new NewTopic(topic, Map.of(0, List.of(1, 2)))))
        .all()
        .get();
    try (KafkaProducer<String, String> producer = TestClients.producer(cluster.bootstrap())) {
      for (int i = 0; i < 8; i++) {
        producer.send(new ProducerRecord<>(topic, "x".repeat(400_000))).get();
      }
    }
    eventually(() -> assertThat(log(topic, 2).view().highWatermark()).isEqualTo(8));
    return Files.readAllBytes(segment(topic, 2));
  }

  private static io.tidelog.storage.log.PartitionLog log(String topic, int id) {
    var name = new io.tidelog.storage.ids.TopicPartition(topic, 0);
    return cluster.broker(id).internals().store().find(name).orElseThrow();
  }

  private static Path segment(String topic, int id) {
    return cluster.directory(id).resolve(topic + "-0").resolve(SEGMENT);
  }

  private static void corruptLeader(String topic) throws IOException {
    try (RandomAccessFile file = new RandomAccessFile(segment(topic, 1).toFile(), "rw")) {
      file.seek(file.length() - 500_000);
      file.write('y');
    }
    LogHealing.of(log(topic, 1)).distrust(); // as a minute does
  }

  private static void reassign(String topic, Integer... replicas) throws Exception {
    var target = Optional.of(new NewPartitionReassignment(List.of(replicas)));
    cluster
        .admin()
        .alterPartitionReassignments(Map.of(new TopicPartition(topic, 0), target))
        .all()
        .get();
  }

  /** Without those that are deleted, whose files stay for file.delete.delay.ms. */
  private static List<Path> directoriesOnSecond(String topic) throws IOException {
    try (Stream<Path> all = Files.list(cluster.directory(2))) {
      return all.filter(path -> path.getFileName().toString().startsWith(topic + "-0"))
          .filter(path -> !path.toString().endsWith("-delete"))
          .toList();
    }
  }

  @Test
  void a_move_copies_the_valid_batch_before_it_removes_its_replica() throws Exception {
    byte[] original = create("moved");
    corruptLeader("moved");

    reassign("moved", 1, 3);

    eventually(() -> assertThat(directoriesOnSecond("moved")).isEmpty());
    assertThat(segment("moved", 3)).hasBinaryContent(original);
  }

  @Test
  void a_removed_replica_is_deleted_only_if_the_others_can_read_its_records() throws Exception {
    byte[] original = create("corrupt");
    create("valid");
    corruptLeader("corrupt");

    reassign("corrupt", 1);
    eventually(() -> assertThat(LogHealing.of(log("corrupt", 1)).ranges()).hasSize(1));
    reassign("valid", 1);

    eventually(() -> assertThat(directoriesOnSecond("valid")).isEmpty());
    assertThat(directoriesOnSecond("corrupt")).singleElement().asString().endsWith("-stray");

    // The steps of the manual.
    Path stray = directoriesOnSecond("corrupt").getFirst();
    cluster.stop(2);
    Files.move(stray, stray.resolveSibling("corrupt-0"));
    reassign("corrupt", 1, 2);
    cluster.start(2);
    eventually(() -> assertThat(segment("corrupt", 1)).hasBinaryContent(original));
  }
}
