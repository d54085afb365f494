package io.tidelog.cluster;

import static io.tidelog.cluster.Clients.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.DirectoryId;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.metadata.PartitionRegistration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Whole nodes, of which the leader has no free space beyond its reserve. */
class FullLeaderTest {
  private static final long RESERVE = 1 << 20;

  @TempDir Path root;

  private static PartitionRegistration state(TestCluster cluster) {
    return cluster
        .broker(1)
        .internals()
        .node()
        .cache()
        .image()
        .topics()
        .getTopic("t")
        .partitions()
        .get(0);
  }

  @Test
  void a_full_leader_hands_over_and_rejoins_when_it_has_space() throws Exception {
    try (TestCluster cluster =
        TestCluster.start(root, 1, Map.of("tidelog.reserved.disk.bytes", "" + RESERVE))) {
      SplitDisk disk = new SplitDisk(cluster.directory(2));
      disk.sim().limitSpace(2 * RESERVE);
      cluster.useDisk(2, disk);
      cluster.start(2);
      cluster
          .admin()
          .createTopics(List.of(new NewTopic("t", Map.of(0, List.of(2, 1)))))
          .all()
          .get();
      String large = "x".repeat((int) RESERVE * 3 / 5);
      try (KafkaProducer<String, String> producer =
          Clients.producer(cluster.address(1), Map.of())) {
        for (int i = 0; i < 3; i++) {
          producer.send(new ProducerRecord<>("t", large)).get();
        }
      }
      eventually().until(() -> state(cluster).leader == 1 && state(cluster).isr.length == 1);

      disk.sim().limitSpace(1L << 40);
      eventually()
          .until(() ->
              state(cluster).isr.length == 2 && !DirectoryId.reserved(state(cluster).directory(2)));
      assertThat(Clients.values(cluster.address(1), new TopicPartition("t", 0))).hasSize(3);
    }
  }
}
