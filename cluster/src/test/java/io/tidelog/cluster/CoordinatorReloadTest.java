package io.tidelog.cluster;

import static org.apache.kafka.common.internals.Topic.GROUP_METADATA_TOPIC_NAME;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tidelog.replica.Partition;
import io.tidelog.storage.heal.LogHealing;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CoordinatorReloadTest {
  private static final TopicPartition READ = new TopicPartition("read", 0);
  private static final Duration PATIENCE = Duration.ofSeconds(120);

  /** It lies in the first record of a segment. */
  private static final int CORRUPT_BYTE = 70;

  @Test
  void a_load_that_failed_at_a_corrupt_range_succeeds_in_the_same_epoch_after_the_restore(
      @TempDir Path root) throws Exception {
    Map<String, String> settings =
        Map.of("offsets.topic.num.partitions", "1", "offsets.topic.replication.factor", "2");
    try (TestCluster cluster = new TestCluster(root, 1, settings)) {
      cluster.start(1, 2);
      cluster.admin().createTopics(List.of(new NewTopic(READ.topic(), 1, (short) 2))).all().get();
      for (String group : List.of("first", "second")) {
        cluster
            .admin()
            .alterConsumerGroupOffsets(group, Map.of(READ, new OffsetAndMetadata(4)))
            .all()
            .get();
      }
      Path segment = offsets(cluster).directory().resolve("00000000000000000000.log");
      cluster.stop(2);
      cluster.stop(1);
      byte[] bytes = Files.readAllBytes(segment);
      bytes[CORRUPT_BYTE] ^= 1;
      Files.write(segment, bytes);

      cluster.start(1);
      // Nothing but the load reads this log.
      await()
          .atMost(PATIENCE)
          .until(() -> !LogHealing.of(offsets(cluster).log()).ranges().isEmpty());
      Partition failed = offsets(cluster);
      cluster.start(2);

      assertThat(
              cluster
                  .admin()
                  .listConsumerGroupOffsets("first")
                  .partitionsToOffsetAndMetadata()
                  .get())
          .containsEntry(READ, new OffsetAndMetadata(4));
      assertThat(failed.isStillLeader()).as("the leader epoch is the same").isTrue();
    }
  }

  private static Partition offsets(TestCluster cluster) {
    return cluster
        .broker(1)
        .internals()
        .node()
        .cache()
        .find(GROUP_METADATA_TOPIC_NAME)
        .orElseThrow()
        .partitions()
        .get(0);
  }
}
