package io.tidelog.tiered;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.library.LogDirectory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Mistakes and faults elsewhere must not cost a tiered topic its remote records. */
class RemoteLogIsProtectedTest {
  private static final String LIST = "__remote_log_metadata";

  @TempDir Path directory;

  private TieredNode withSixRemoteRecords() throws Exception {
    TieredNode node = new TieredNode(directory);
    node.create("kept");
    node.write("kept", 0, 6);
    node.tierAll("kept");
    return node;
  }

  private static void assertKept(TieredNode node) throws Exception {
    node.probe().runNow().get();
    assertThat(node.read("kept", 0)).startsWith(0, 1, 2, 3, 4, 5);
  }

  @Test
  void from_a_default_of_compaction() throws Exception {
    try (TieredNode node = new TieredNode(directory)) {
      node.create("kept", "remote.log.delete.on.disable", "true");
      node.write("kept", 0, 3);
      node.tierAll("kept");

      node.alter(ConfigResource.Type.BROKER, "", "log.cleanup.policy", "compact");
      node.probe().runNow().get();
      node.restart();
      node.probe().runNow().get();

      assertThat(node.read("kept", 0)).containsExactly(0, 1, 2);
    }
  }

  @Test
  void from_requests_that_would_delete_the_list_of_segments() throws Exception {
    try (TieredNode node = withSixRemoteRecords()) {
      Map<TopicPartition, RecordsToDelete> all =
          Map.of(new TopicPartition(LIST, 0), RecordsToDelete.beforeOffset(-1));
      assertThatThrownBy(() -> node.admin.deleteRecords(all).all().get())
          .hasCauseInstanceOf(PolicyViolationException.class);
      assertThatThrownBy(() -> node.alter(ConfigResource.Type.TOPIC, LIST, "retention.ms", "1"))
          .hasMessageContaining("lists the remote segments");
      assertThatThrownBy(() -> node.admin.deleteTopics(List.of(LIST)).all().get())
          .hasMessageContaining("lists the remote segments");

      node.admin.deleteTopics(List.of("kept")).all().get();
      node.admin.deleteTopics(List.of(LIST)).all().get();
    }
  }

  @Test
  void from_more_partitions_in_the_list_of_segments() throws Exception {
    try (TieredNode node = withSixRemoteRecords()) {
      Map<String, NewPartitions> more = Map.of(LIST, NewPartitions.increaseTo(5));
      assertThatThrownBy(() -> node.admin.createPartitions(more).all().get())
          .hasCauseInstanceOf(PolicyViolationException.class);

      assertKept(node);
    }
  }

  @Test
  void from_a_share_that_is_not_mounted() throws Exception {
    try (TieredNode node = withSixRemoteRecords()) {
      Path share = Files.move(node.bucket, directory.resolve("share"));
      node.write("kept", 6, 10);
      node.until(() -> node.probe().storeError() != null || node.offsets("kept").localStart() > 6);

      assertThat(node.probe().storeError()).contains("lacks this cluster's remote segments");
      assertThat(node.objects("kept", "")).isEmpty();
      Files.move(share, node.bucket, StandardCopyOption.ATOMIC_MOVE);
      node.tierAll("kept");
      assertThat(node.read("kept", 0)).hasSize(10);
    }
  }

  @Test
  void from_local_retention_if_this_node_does_not_find_the_upload() throws Exception {
    try (TieredNode node = new TieredNode(directory)) {
      node.create("kept", "local.retention.ms", "-2");
      node.write("kept", 0, 7);
      node.until(() -> node.probe().segments("kept", 0).size() == 2);
      Files.delete(node.objects("kept", ".rsm-manifest").get(1));
      node.alter(ConfigResource.Type.TOPIC, "kept", "local.retention.ms", "1");
      node.probe().runNow().get();

      assertThat(node.offsets("kept").localStart()).isEqualTo(3);
      assertThat(node.probe().storeError()).contains("keeps their local copies");
      assertKept(node);
    }
  }

  @Test
  void from_a_wrong_digit_in_the_log_start_offset() throws Exception {
    try (TieredNode node = withSixRemoteRecords()) {
      node.stop();
      Files.writeString(node.data.resolve("log-start-offset-checkpoint"), "0\n1\nkept 0 4\n");
      node.start();

      assertKept(node);
    }
  }

  @Test
  void from_the_library_which_opens_the_directory_without_the_configs() throws Exception {
    try (TieredNode node = withSixRemoteRecords()) {
      node.stop();
      try (LogDirectory library = LogDirectory.open(node.data)) {
        assertThat(library.log("kept").startOffset()).isEqualTo(6);
      }
      node.start();

      assertKept(node);
    }
  }

  @Test
  void from_a_lost_log_that_cannot_know_where_the_remote_one_ends() throws Exception {
    try (TieredNode node = withSixRemoteRecords()) {
      try (KafkaProducer<String, String> producer = node.producer(Map.of())) {
        producer.send(new ProducerRecord<>(LIST, 0, null, "unreadable")).get();
        producer.send(new ProducerRecord<>(LIST, 1, null, "unreadable")).get();
      }
      node.stop();
      Utils.delete(node.data.resolve("kept-0").toFile());
      node.start();
      node.probe().runNow().get();
      assertThat(node.partition("kept").isStillLeader()).isFalse();
      node.probe().runNow().get();
      assertThat(node.probe().storeError()).contains("remote segments may be unknown");

      node.alter(ConfigResource.Type.TOPIC, "kept", "unclean.leader.election.enable", "true");
      assertKept(node);
    }
  }
}
