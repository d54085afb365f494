package io.tidelog.cluster;

import static io.tidelog.cluster.Clients.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.broker.Broker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.KafkaStorageException;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.PartitionRegistration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Node 2 has two data directories. Topic t is in the second one, which fails. */
class FailedDirectoryTest {
  @TempDir Path root;
  private TestCluster cluster;
  private Path second;

  @BeforeEach
  void start() throws Exception {
    second = root.resolve("second");
    cluster = TestCluster.start(root, 1, Map.of());
    cluster.admin();
    startTwo();
    cluster.start(3);
    create("good", 2);
    create("t", 2, 3);
    produce("good", "kept");
    produce("t", "first");
    assertThat(second.resolve("t-0")).isDirectory();
  }

  @AfterEach
  void stop() throws IOException {
    cluster.close();
  }

  private void startTwo() throws IOException {
    Map<String, String> settings = cluster.settingsOf(2);
    settings.put("log.dirs", cluster.directory(2) + "," + second);
    cluster.start(2, settings);
  }

  /** Each batch begins a segment, so that no append goes to a file that is already open. */
  private void create(String name, Integer... replicas) throws Exception {
    NewTopic topic =
        new NewTopic(name, Map.of(0, List.of(replicas)))
            .configs(Map.of("internal.segment.bytes", "100"));
    cluster.admin().createTopics(List.of(topic)).all().get();
  }

  private void produce(String topic, String value) throws Exception {
    try (KafkaProducer<String, String> producer = Clients.producer(cluster.address(1), Map.of())) {
      producer.send(new ProducerRecord<>(topic, value)).get();
    }
  }

  private List<String> values(String topic) {
    return Clients.values(cluster.address(1), new TopicPartition(topic, 0));
  }

  private MetadataImage image() {
    return cluster.broker(1).internals().node().cache().image();
  }

  private PartitionRegistration state() {
    return image().topics().getTopic("t").partitions().get(0);
  }

  private void unplug() throws IOException {
    Files.move(second, root.resolve("unplugged"));
    Files.createFile(second);
  }

  private void plugIn() throws IOException {
    Files.delete(second);
    Files.move(root.resolve("unplugged"), second);
  }

  private Throwable errorOfSecond() throws Exception {
    return cluster
        .admin()
        .describeLogDirs(List.of(2))
        .allDescriptions()
        .get()
        .get(2)
        .get(second.toString())
        .error();
  }

  @Test
  void leadership_moves_and_new_partitions_use_the_good_directory() throws Exception {
    unplug();
    produce("t", "second");

    assertThat(values("t")).containsExactly("first", "second");
    eventually()
        .untilAsserted(() -> {
          assertThat(state().isr).containsExactly(3);
          assertThat(image().cluster().broker(2).directories()).hasSize(1);
        });
    assertThat(errorOfSecond()).isInstanceOf(KafkaStorageException.class);
    for (String topic : List.of("a", "b")) {
      create(topic, 2);
      produce(topic, "new");
      assertThat(cluster.directory(2).resolve(topic + "-0")).isDirectory();
    }
  }

  @Test
  void the_last_leader_starts_without_its_directory_and_is_not_elected_until_it_returns()
      throws Exception {
    cluster.stop(3);
    cluster.stop(2);
    unplug();
    cluster.start(3);
    startTwo();

    assertThat(values("good")).containsExactly("kept");
    assertThat(errorOfSecond()).isInstanceOf(KafkaStorageException.class);
    assertThat(cluster.directory(2).resolve("t-0")).doesNotExist();
    assertThat(state().leader).isEqualTo(-1);

    cluster.stop(2);
    plugIn();
    startTwo();
    assertThat(values("t")).containsExactly("first");
  }

  @Test
  @Tag("long")
  void a_node_stops_when_its_last_data_directory_fails() throws Exception {
    Map<String, String> settings = cluster.settingsOf(4);
    settings.put("metadata.log.dir", root.resolve("metadata").toString());
    Broker node = cluster.start(4, settings);
    Files.move(cluster.directory(4), root.resolve("unplugged"));
    Files.createFile(cluster.directory(4));
    create("u", 4);

    assertThat(node.failure().get()).contains("was the last online data directory");
  }

  @Test
  @Tag("long")
  void a_directory_that_returns_with_a_partition_of_a_deleted_topic_does_not_stop_the_node()
      throws Exception {
    cluster.stop(2);
    unplug();
    startTwo();
    cluster.admin().deleteTopics(List.of("t")).all().get();
    create("t", 2);
    produce("t", "again");
    cluster.stop(2);
    plugIn();
    startTwo();

    assertThat(values("t")).containsExactly("again");
    try (Stream<Path> files = Files.list(second)) {
      assertThat(files).anyMatch(path -> path.toString().endsWith("-stray"));
    }
  }
}
