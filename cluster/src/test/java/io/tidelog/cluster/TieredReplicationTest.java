package io.tidelog.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tidelog.disk.NioDisk;
import io.tidelog.metrics.RemoteProbe;
import io.tidelog.objectstore.DirectoryStore;
import io.tidelog.objectstore.ObjectStore;
import io.tidelog.objectstore.owner.NodeClaims;
import io.tidelog.objectstore.owner.Ownership;
import io.tidelog.replica.Partition;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.testkit.kafka.TestClients;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A tiered partition in a cluster with real sockets and threads. Node 1 is the quorum. */
@Tag("long")
class TieredReplicationTest {
  private static final TopicPartition ORDERS = new TopicPartition("orders", 0);

  @TempDir private Path root;
  private TestCluster cluster;

  @Test
  void the_metadata_topic_is_created_when_its_configured_number_of_brokers_runs() throws Exception {
    Map<String, String> settings =
        Map.of(
            "tidelog.remote.location",
            Files.createDirectory(root.resolve("bucket")).toUri().toString(),
            "rlmm.config.remote.log.metadata.topic.num.partitions",
            "1",
            "rlmm.config.remote.log.metadata.topic.replication.factor",
            "2");
    try (TestCluster nodes = new TestCluster(root, 1, settings)) {
      nodes.start(1);
      nodes.start(2);
      until(() ->
          nodes.broker(2).internals().node().cache().find("__remote_log_metadata").isPresent());
    }
  }

  @Test
  void a_new_replica_copies_only_the_local_part_and_a_lost_sole_replica_continues()
      throws Exception {
    Path bucket = Files.createDirectory(root.resolve("bucket"));
    Map<String, String> settings =
        Map.of(
            "tidelog.remote.location", bucket.toUri().toString(),
            "tidelog.remote.delete.delay.ms", "0",
            "remote.log.manager.task.interval.ms", "200",
            "rlmm.config.remote.log.metadata.topic.num.partitions", "2");
    try (TestCluster nodes = new TestCluster(root, 1, settings)) {
      cluster = nodes;
      cluster.start(1, 2, 3);
      Map<String, String> configs =
          Map.of(
              "remote.storage.enable",
              "true",
              "internal.segment.bytes",
              "1024",
              "local.retention.bytes",
              "1");
      cluster
          .admin()
          .createTopics(List.of(new NewTopic("orders", Map.of(0, List.of(1))).configs(configs)))
          .all()
          .get();
      produce(0, 5);
      moveTo(2); // So that the remote log has two leader epochs.
      produce(5, 14);
      until(() -> partitionOn(2).offsets().localStart() == 12);
      // It has uploaded nothing. Without a claim, a copy of it could pass for the original.
      until(() -> Files.exists(bucket.resolve("_tidelog/owner/node-3")));

      moveTo(3);
      assertThat(partitionOn(3).offsets().start()).isZero();
      assertThat(partitionOn(3).offsets().localStart()).isEqualTo(12);
      assertThat(
              cluster
                  .broker(3)
                  .internals()
                  .node()
                  .features()
                  .find(RemoteProbe.class)
                  .orElseThrow()
                  .counters()
                  .get("orders")
                  .buildAuxStateRequests
                  .sum())
          .isPositive();
      assertThat(consumeAll()).isEqualTo(values(0, 14));

      // Offsets 15 and 16 are only local, and are lost with the directory.
      produce(14, 17);
      until(() -> partitionOn(3).offsets().localStart() == 15);
      Path directory = partitionOn(3).directory();
      cluster.stop(3);
      Utils.delete(directory.toFile());
      cluster.start(3);
      produce(17, 18);
      assertThat(partitionOn(3).offsets().end()).isEqualTo(18);
      OffsetRange lost = new OffsetRange(15, 17);
      until(() -> LogHealing.of(partitionOn(3).log()).ranges().equals(List.of(lost)));
      cluster
          .broker(3)
          .internals()
          .node()
          .healer()
          .giveUp(partitionOn(3).topicPartition(), lost)
          .get();
      assertThat(consumeAll())
          .isEqualTo(Stream.concat(values(0, 15).stream(), values(17, 18).stream()).toList());

      cluster.admin().deleteTopics(List.of("orders")).all().get();
      until(() -> {
        try (Stream<Path> files = Files.walk(bucket)) {
          return files.noneMatch(file -> bucket.relativize(file).toString().startsWith("orders-"));
        }
      });
    }
  }

  @Test
  void a_cluster_that_is_rolled_back_continues_above_the_epochs_in_the_store() throws Exception {
    ObjectStore store =
        new DirectoryStore(new NioDisk(), Files.createDirectory(root.resolve("bucket")));
    Map<String, String> settings =
        Map.of(
            "tidelog.remote.location", store.location(),
            "remote.log.manager.task.interval.ms", "200",
            "rlmm.config.remote.log.metadata.topic.num.partitions", "1");
    Path live = Files.createDirectory(root.resolve("live"));
    Path copy = root.resolve("copy");
    try (TestCluster nodes = new TestCluster(live, 1, settings)) {
      cluster = nodes;
      cluster.start(1, 2, 3);
      Map<String, String> configs =
          Map.of(
              "remote.storage.enable",
              "true",
              "internal.segment.bytes",
              "1024",
              "local.retention.bytes",
              "1");
      cluster
          .admin()
          .createTopics(List.of(new NewTopic("orders", 1, (short) 3).configs(configs)))
          .all()
          .get();
      produce(0, 4);
      until(() -> partitionOn(1).offsets().localStart() == 3);
      stopAll();
      try (Stream<Path> files = Files.walk(live)) {
        for (Path file : files.toList()) {
          Files.copy(file, copy.resolve(live.relativize(file)));
        }
      }
      cluster.start(1, 2, 3);
      cluster.broker(2).internals().node().control().raiseLeaderEpochs(50_000).get();
      until(() -> cluster.ids().stream().allMatch(id -> partitionOn(id).leaderEpoch() >= 50_000));
      produce(100, 109);
      until(() -> partitionOn(1).offsets().localStart() == 12);
      int abandonedEpoch = partitionOn(1).leaderEpoch();
      stopAll();
      Utils.delete(live.toFile());
      Files.move(copy, live);

      cluster.start(1, 2, 3);
      for (int id : cluster.ids()) {
        new Ownership(
                Ownership.Use.TIER,
                store.location(),
                new NioDisk(),
                cluster.broker(id).internals().node().store().directories())
            .takeOver(NodeClaims.lastFor(store, id).orElseThrow());
      }
      until(() ->
          cluster.ids().stream().allMatch(id -> partitionOn(id).leaderEpoch() > abandonedEpoch));
      produce(4, 10);

      until(
          () -> cluster.ids().stream().allMatch(id -> partitionOn(id).offsets().localStart() == 9));
      assertThat(consumeAll()).isEqualTo(values(0, 10));
      assertThat(store.listAll("_tidelog/abandoned/")).hasSize(1);
    }
  }

  private void stopAll() throws IOException {
    for (int id : List.of(3, 2, 1)) {
      cluster.stop(id);
    }
  }

  private static void until(Callable<Boolean> condition) {
    await().atMost(Duration.ofMinutes(1)).ignoreExceptions().until(condition);
  }

  private void moveTo(int id) throws Exception {
    cluster
        .admin()
        .alterPartitionReassignments(
            Map.of(ORDERS, Optional.of(new NewPartitionReassignment(List.of(id)))))
        .all()
        .get();
    until(() -> partitionOn(id).isLeader() && partitionOn(id).state().replicas.length == 1);
  }

  private static List<String> values(int from, int to) {
    return IntStream.range(from, to).mapToObj(i -> i + "x".repeat(200)).toList();
  }

  private void produce(int from, int to) throws Exception {
    try (KafkaProducer<String, String> producer = TestClients.producer(cluster.address(1))) {
      for (String value : values(from, to)) {
        producer.send(new ProducerRecord<>(ORDERS.topic(), value)).get();
      }
    }
  }

  private List<String> consumeAll() {
    List<String> values = new ArrayList<>();
    try (KafkaConsumer<String, String> consumer =
        TestClients.consumer(cluster.address(1), Map.of("auto.offset.reset", "none"))) {
      consumer.assign(List.of(ORDERS));
      consumer.seek(ORDERS, 0);
      TestClients.readToEnd(consumer, ORDERS).forEach(record -> values.add(record.value()));
    }
    return values;
  }

  private Partition partitionOn(int id) {
    return cluster
        .broker(id)
        .internals()
        .node()
        .cache()
        .find(ORDERS.topic())
        .orElseThrow()
        .partitions()
        .get(0);
  }
}
