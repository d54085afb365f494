package io.tidelog.cluster;

import static io.tidelog.cluster.Clients.eventually;
import static org.assertj.core.api.Assertions.assertThat;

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
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RestoredVolumeTest {
  @TempDir Path root;

  /** With two voters, no election can end the epoch before the restored node hears of it. */
  @Test
  void the_last_active_controller_starts_on_an_old_snapshot_and_catches_up() throws Exception {
    try (TestCluster cluster = TestCluster.start(root, 2, Map.of())) {
      for (int id : cluster.ids()) {
        cluster.stopAbruptly(id);
        copy(cluster.directory(id), root.resolve("snapshot-" + id));
      }
      cluster.start(1, 2);
      int last = cluster.admin().describeMetadataQuorum().quorumInfo().get().leaderId();
      int other = 3 - last;
      NewTopic later = new NewTopic("later", Map.of(0, List.of(last, other)));
      cluster.admin().createTopics(List.of(later)).all().get();
      try (KafkaProducer<String, String> producer =
          Clients.producer(cluster.bootstrap(), Map.of())) {
        producer.send(new ProducerRecord<>("later", "kept")).get();
      }
      cluster.stopAbruptly(other);
      cluster.stopAbruptly(last);
      Utils.delete(cluster.directory(last).toFile());
      Files.move(root.resolve("snapshot-" + last), cluster.directory(last));

      cluster.start(1, 2);

      eventually()
          .untilAsserted(() ->
              assertThat(Clients.values(cluster.address(last), new TopicPartition("later", 0)))
                  .containsExactly("kept"));
    }
  }

  private static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> files = Files.walk(from)) {
      for (Path file : files.toList()) {
        Files.copy(file, to.resolve(from.relativize(file)));
      }
    }
  }
}
