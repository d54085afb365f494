package io.tidelog.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tidelog.backup.format.Archive;
import io.tidelog.backup.format.Run;
import io.tidelog.backup.write.BackupAgent;
import io.tidelog.broker.Broker;
import io.tidelog.disk.NioDisk;
import io.tidelog.storage.heal.LogLosses;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.testkit.kafka.TestClients;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BackupInClusterTest {
  @Test
  void the_next_broker_continues_the_backup_but_not_in_a_store_that_is_not_mounted(
      @TempDir Path root) throws Exception {
    Path store = root.resolve("store");
    Map<String, String> settings =
        Map.of(
            "tidelog.backup.location",
            store.toUri().toString(),
            "tidelog.backup.interval.ms",
            "3600000");
    try (TestCluster cluster = TestCluster.start(root, 3, settings);
        Archive archive = Archive.of(settings, new NioDisk());
        var producer = TestClients.producer(cluster.address(3))) {
      cluster
          .admin()
          .createTopics(List.of(new NewTopic("orders", Map.of(0, List.of(3)))))
          .all()
          .get();
      producer.send(new ProducerRecord<>("orders", "one")).get();
      writePoint(cluster.broker(1));
      writePoint(cluster.broker(1));
      await().until(() -> Files.exists(cluster.directory(2).resolve("backup-checkpoint")));

      Files.move(store, root.resolve("unmounted"));
      cluster.stop(1);
      assertThatThrownBy(() -> backupOf(cluster.broker(2)).runNow().get())
          .hasMessageContaining("Check that it is mounted");

      Files.move(root.resolve("unmounted"), store);
      producer.send(new ProducerRecord<>("orders", "two")).get();
      writePoint(cluster.broker(2));
      assertThat(archive.head().orElseThrow().point().logs().get(0).runs())
          .extracting(Run::end)
          .containsExactly(1L, 2L);
    }
  }

  @Test
  void retention_on_any_broker_waits_until_a_point_has_the_records(@TempDir Path root)
      throws Exception {
    Path store = Files.createFile(root.resolve("store")); // Every call to the store fails.
    Map<String, String> settings =
        Map.of(
            "tidelog.backup.location",
            store.toUri().toString(),
            "tidelog.backup.interval.ms",
            "200",
            "log.retention.check.interval.ms",
            "50");
    try (TestCluster cluster = TestCluster.start(root, 3, settings);
        var producer = TestClients.producer(cluster.address(3))) {
      NewTopic orders = new NewTopic("orders", Map.of(0, List.of(3, 2)));
      cluster
          .admin()
          .createTopics(List.of(orders.configs(Map.of("retention.bytes", "0"))))
          .all()
          .get();
      producer.send(new ProducerRecord<>("orders", "one")).get();
      PartitionLog log = ordersOf(cluster, 3);
      assertThat(cluster.broker(3).internals().store().expiry().mayExpire(log, 1)).isFalse();

      Files.delete(store);
      await().until(() -> log.view().start() == 1);
      try (Archive archive = Archive.of(settings, new NioDisk())) {
        assertThat(archive.point(1).logs().getFirst().runs())
            .extracting(Run::end)
            .containsExactly(1L);
      }
    }
  }

  @Test
  void a_tail_that_all_replicas_lose_is_restored_and_later_records_are_named_as_lost(
      @TempDir Path root) throws Exception {
    Map<String, String> settings =
        Map.of(
            "tidelog.backup.location",
            root.resolve("store").toUri().toString(),
            "tidelog.backup.interval.ms",
            "3600000");
    try (TestCluster cluster = TestCluster.start(root, 1, settings)) {
      cluster.start(2);
      await()
          .ignoreExceptions()
          .untilAsserted(() ->
              cluster
                  .admin()
                  .createTopics(List.of(new NewTopic("orders", Map.of(0, List.of(1, 2)))))
                  .all()
                  .get());
      try (var producer = TestClients.producer(cluster.address(1))) {
        producer.send(new ProducerRecord<>("orders", "in the point")).get();
        writePoint(cluster.broker(1));
        await()
            .until(() ->
                Files.readString(cluster.directory(2).resolve("recovery-point-offset-checkpoint"))
                    .contains("orders 0 1"));
        producer.send(new ProducerRecord<>("orders", "after it")).get();
      }
      for (int id : List.of(2, 1)) {
        Path checkpoint = cluster.directory(id).resolve("recovery-point-offset-checkpoint");
        String flushed = Files.readString(checkpoint);
        cluster.stopAbruptly(id);
        Files.writeString(checkpoint, flushed);
        Files.writeString(checkpoint.resolveSibling("replication-offset-checkpoint"), "0\n0\n");
        Files.deleteIfExists(checkpoint.resolveSibling(".kafka_cleanshutdown"));
        Files.write(checkpoint.resolveSibling("orders-0/00000000000000000000.log"), new byte[0]);
      }

      cluster.start(1, 2);

      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> Stream.of(1, 2).allMatch(id -> ordersOf(cluster, id).sizeBytes() > 0));
      assertThat(List.of(1, 2))
          .anyMatch(
              id -> LogLosses.of(ordersOf(cluster, id)).restartedAt().equals(OptionalLong.of(1)));
    }
  }

  private static PartitionLog ordersOf(TestCluster cluster, int id) {
    return cluster
        .broker(id)
        .internals()
        .node()
        .store()
        .find(new TopicPartition("orders", 0))
        .orElseThrow();
  }

  private static BackupAgent backupOf(Broker broker) {
    return broker.internals().node().features().find(BackupAgent.class).orElseThrow();
  }

  private static void writePoint(Broker broker) {
    await()
        .atMost(Duration.ofMinutes(1))
        .ignoreExceptions()
        .untilAsserted(() -> {
          assertThat(backupOf(broker).isWriter()).isTrue();
          backupOf(broker).runNow().get();
        });
  }
}
