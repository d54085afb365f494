package io.tidelog.cluster;

import static io.tidelog.cluster.Clients.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.replica.Partition;
import io.tidelog.storage.heal.LogLosses;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.testkit.TestDurability;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Three whole nodes on simulated disks lose power together, while records are in flight. */
class PowerLossTest {
  private static final List<Integer> NODES = List.of(1, 2, 3);
  private static final int PARTITIONS = 3;
  private static final int RECORDS = 600;
  private static final OffsetRange FIRST = new OffsetRange(0, 1);
  private static final Map<TopicPartition, OffsetAndMetadata> COMMITTED =
      Map.of(new TopicPartition("t", 0), new OffsetAndMetadata(7));

  @TempDir Path root;
  private final Semaphore inFlight = new Semaphore(RECORDS / 2);

  /** Each node was a leader. The seed decides what its disk keeps. */
  @Tag("long")
  @ParameterizedTest
  @CsvSource({"1, " + SplitDisk.LOSES_ALL, "2, 3", "3, 4"})
  void in_fsync_mode_any_two_nodes_have_all_that_was_acknowledged(int absent, long seed)
      throws Exception {
    int[] returning = NODES.stream().mapToInt(id -> id).filter(id -> id != absent).toArray();
    losePowerAndCheck(TestDurability.UNSET, seed, returning);
  }

  @Test
  void in_fsync_mode_the_nodes_return_with_all_that_was_acknowledged() throws Exception {
    losePowerAndCheck(TestDurability.UNSET, SplitDisk.LOSES_ALL, 1, 2, 3);
  }

  @Tag("long")
  @Test
  void without_fsync_mode_the_same_power_loss_loses_acknowledged_records() {
    assertThatThrownBy(() -> losePowerAndCheck("page-cache", SplitDisk.LOSES_ALL, 1, 2, 3))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("the acknowledged records of t-");
  }

  /** Each node has one partition, so two are not on the coordinator's node. One returns late. */
  @Test
  void the_leaders_report_the_offsets_that_a_commit_past_their_end_skips() throws Exception {
    Map<String, String> settings =
        Map.of(
            "offsets.topic.num.partitions",
            "1",
            "offsets.topic.replication.factor",
            "1",
            "broker.session.timeout.ms",
            "3000",
            "metadata.max.idle.interval.ms",
            "0");
    try (TestCluster cluster = new TestCluster(root, 3, settings)) {
      Map<Integer, SplitDisk> disks = startOnSimulatedDisks(cluster);
      var replicas = Map.of(0, List.of(1), 1, List.of(2), 2, List.of(3));
      cluster
          .admin()
          .createTopics(List.of(new NewTopic("kept", replicas), new NewTopic("lost", replicas)))
          .all()
          .get();
      writeAndCommit(cluster, "kept");
      writeAndCommit(cluster, "lost");
      int coordinator =
          cluster
              .admin()
              .describeConsumerGroups(List.of("g"))
              .all()
              .get()
              .get("g")
              .coordinator()
              .id();
      partition(cluster, coordinator, "__consumer_offsets", 0).flush().get();
      for (int id : NODES) {
        partition(cluster, id, "kept", id - 1).flush().get();
        disks.get(id).saveCrashImage(SplitDisk.LOSES_ALL, root.resolve("crashed-" + id));
      }
      replaceWithCrashImages(cluster);

      int late = coordinator % 3 + 1;
      cluster.start(coordinator, late % 3 + 1);
      awaitReused(cluster, coordinator);
      cluster.start(late);
      for (int id : NODES) {
        awaitReused(cluster, id);
        assertThat(LogLosses.of(partition(cluster, id, "kept", id - 1).log()).all()).isEmpty();
        var log = partition(cluster, id, "lost", id - 1).log();
        cluster.broker(id).internals().node().healer().giveUp(log.topicPartition(), FIRST).get();
        assertThat(LogLosses.of(log).all()).isEmpty();
      }
    }
  }

  private static void writeAndCommit(TestCluster cluster, String topic) throws Exception {
    Map<TopicPartition, OffsetAndMetadata> ends = new HashMap<>();
    try (var producer = Clients.producer(cluster.bootstrap(), Map.of())) {
      for (int index = 0; index < PARTITIONS; index++) {
        producer.send(new ProducerRecord<>(topic, index, null, "read")).get();
        ends.put(new TopicPartition(topic, index), new OffsetAndMetadata(1));
      }
    }
    eventually()
        .untilAsserted(() -> cluster.admin().alterConsumerGroupOffsets("g", ends).all().get());
  }

  private static void awaitReused(TestCluster cluster, int id) {
    eventually()
        .untilAsserted(() ->
            assertThat(LogLosses.of(partition(cluster, id, "lost", id - 1).log()).reused())
                .containsExactly(FIRST));
  }

  private static Partition partition(TestCluster cluster, int id, String topic, int index) {
    return cluster
        .broker(id)
        .internals()
        .node()
        .cache()
        .find(topic)
        .flatMap(found -> found.partition(index))
        .orElseThrow();
  }

  private void losePowerAndCheck(String durability, long seed, int... returning) throws Exception {
    // The metadata log must stand still while it is copied.
    Map<String, String> settings =
        Map.of(
            "tidelog.durability", durability,
            "min.insync.replicas", "2",
            "broker.session.timeout.ms", "3000",
            "metadata.max.idle.interval.ms", "0");
    try (TestCluster cluster = new TestCluster(root, 3, settings)) {
      int acknowledged = writeUntilPowerLoss(cluster, seed);
      cluster.start(returning);

      for (int index = 0; index < PARTITIONS; index++) {
        TopicPartition partition = new TopicPartition("t", index);
        List<String> values = Clients.values(cluster.bootstrap(), partition);
        assertThat(values)
            .as("the acknowledged records of %s", partition)
            .hasSizeGreaterThanOrEqualTo(acknowledged)
            .isEqualTo(IntStream.range(0, values.size()).mapToObj(Integer::toString).toList());
      }
      assertThat(
              cluster.admin().listConsumerGroupOffsets("g").partitionsToOffsetAndMetadata().get())
          .isEqualTo(COMMITTED);
    }
  }

  private static Map<Integer, SplitDisk> startOnSimulatedDisks(TestCluster cluster)
      throws Exception {
    Map<Integer, SplitDisk> disks = new HashMap<>();
    for (int id : NODES) {
      disks.put(id, new SplitDisk(cluster.directory(id)));
      cluster.useDisk(id, disks.get(id));
    }
    cluster.start(1, 2, 3);
    return disks;
  }

  /** Returns how many records were acknowledged in every partition. All nodes are down then. */
  private int writeUntilPowerLoss(TestCluster cluster, long seed) throws Exception {
    Map<Integer, SplitDisk> disks = startOnSimulatedDisks(cluster);
    cluster.admin().createTopics(List.of(new NewTopic("t", PARTITIONS, (short) 3))).all().get();
    eventually()
        .untilAsserted(() -> cluster.admin().alterConsumerGroupOffsets("g", COMMITTED).all().get());

    List<AtomicInteger> counts =
        IntStream.range(0, PARTITIONS).mapToObj(index -> new AtomicInteger()).toList();
    int acknowledged = 0;
    KafkaProducer<String, String> producer =
        Clients.producer(cluster.bootstrap(), Map.of("batch.size", 100));
    try {
      for (int next = 0; acknowledged < RECORDS; next++) {
        assertThat(inFlight.tryAcquire(PARTITIONS, 1, TimeUnit.MINUTES)).isTrue();
        send(producer, next, counts);
        acknowledged = counts.stream().mapToInt(AtomicInteger::get).min().orElseThrow();
      }
      for (int id : NODES) {
        disks.get(id).saveCrashImage(seed, root.resolve("crashed-" + id));
      }
    } finally {
      producer.close(Duration.ZERO);
    }
    replaceWithCrashImages(cluster);
    return acknowledged;
  }

  private void replaceWithCrashImages(TestCluster cluster) throws Exception {
    for (int id : NODES) {
      cluster.stopAbruptly(id);
      Files.move(cluster.directory(id), root.resolve("stopped-" + id));
      Files.move(root.resolve("crashed-" + id), cluster.directory(id));
    }
  }

  private void send(
      KafkaProducer<String, String> producer, int number, List<AtomicInteger> counts) {
    for (int index = 0; index < PARTITIONS; index++) {
      AtomicInteger count = counts.get(index);
      producer.send(
          new ProducerRecord<>("t", index, null, Integer.toString(number)),
          (metadata, failure) -> {
            if (failure == null) {
              count.incrementAndGet();
              inFlight.release();
            }
          });
    }
  }
}
