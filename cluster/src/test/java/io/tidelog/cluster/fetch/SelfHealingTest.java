package io.tidelog.cluster.fetch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tidelog.cluster.TestCluster;
import io.tidelog.healing.Healer;
import io.tidelog.storage.heal.SourceId;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.testkit.kafka.TestClients;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.DirectoryId;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.metadata.PartitionRegistration;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Node 1 is the controller and stays up. Nodes 2 to 4 are stopped, damaged and started. */
class SelfHealingTest {
  private static final Duration PATIENCE = Duration.ofSeconds(90);
  private static final List<String> VALUES =
      IntStream.range(0, 30).mapToObj(i -> i + "x".repeat(100_000)).toList();

  @TempDir static Path root;
  private static TestCluster cluster;

  @BeforeAll
  static void start() throws IOException {
    cluster = TestCluster.start(root, 1, Map.of("auto.leader.rebalance.enable", "false"));
    cluster.admin();
    cluster.start(2, 3, 4);
  }

  @AfterAll
  static void stop() throws IOException {
    cluster.close();
  }

  private static void eventually(ThrowingRunnable check) {
    await().atMost(PATIENCE).pollInSameThread().ignoreExceptions().untilAsserted(check);
  }

  /** Three segments of ten batches. Returns their bytes. */
  private static byte[] create(String topic, Integer... replicas) throws Exception {
    NewTopic wanted =
        new NewTopic(topic, Map.of(0, List.of(replicas)))
            .configs(Map.of("segment.bytes", "1048576"));
    cluster.admin().createTopics(List.of(wanted)).all().get();
    produce(topic, VALUES);
    assertThat(segments(topic, replicas[0])).hasSize(3);
    return bytes(topic, replicas[0]);
  }

  private static void produce(String topic, List<String> values) throws Exception {
    try (KafkaProducer<String, String> producer = TestClients.producer(cluster.bootstrap())) {
      for (String value : values) {
        producer.send(new ProducerRecord<>(topic, value)).get();
      }
    }
  }

  private static void configure(String topic, String name, String value) throws Exception {
    AlterConfigOp set = new AlterConfigOp(new ConfigEntry(name, value), AlterConfigOp.OpType.SET);
    cluster
        .admin()
        .incrementalAlterConfigs(
            Map.of(new ConfigResource(ConfigResource.Type.TOPIC, topic), List.of(set)))
        .all()
        .get();
  }

  private static Healer healer(int id) {
    return cluster.broker(id).internals().node().replicas().orElseThrow().healer();
  }

  private static void awaitUnavailable(String topic, int id, OffsetRange range, Integer... silent) {
    Healer.Unavailable expected =
        new Healer.Unavailable(
            name(topic),
            true,
            List.of(range),
            Stream.of(silent).<SourceId>map(SourceId.Replica::new).toList());
    eventually(() -> assertThat(healer(id).unavailable()).contains(expected));
  }

  private static io.tidelog.storage.ids.TopicPartition name(String topic) {
    return new io.tidelog.storage.ids.TopicPartition(topic, 0);
  }

  private static List<Path> segments(String topic, int id) throws IOException {
    try (Stream<Path> files = Files.list(cluster.directory(id).resolve(topic + "-0"))) {
      return files.filter(file -> file.toString().endsWith(".log")).sorted().toList();
    }
  }

  private static byte[] bytes(String topic, int id) throws IOException {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    for (Path segment : segments(topic, id)) {
      Files.copy(segment, all);
    }
    return all.toByteArray();
  }

  private static void corrupt(String topic, int id, int segment) throws IOException {
    Path file = segments(topic, id).get(segment);
    byte[] bytes = Files.readAllBytes(file);
    bytes[bytes.length / 4] ^= 1;
    Files.write(file, bytes);
  }

  private static PartitionRegistration state(String topic) {
    return cluster
        .broker(1)
        .internals()
        .node()
        .cache()
        .image()
        .topics()
        .getTopic(topic)
        .partitions()
        .get(0);
  }

  private static boolean hasRegisteredAsClean(int id) {
    return cluster.broker(id).internals().store().brokerEpoch().previous() >= 0;
  }

  private static void awaitAllInSyncAndOnline(String topic) {
    eventually(() -> {
      PartitionRegistration state = state(topic);
      assertThat(state.isr).containsExactlyInAnyOrder(state.replicas);
      assertThat(Arrays.stream(state.replicas))
          .noneMatch(id -> state.directory(id).equals(DirectoryId.LOST));
    });
  }

  private static void electFirstReplica(String topic) throws Exception {
    awaitAllInSyncAndOnline(topic);
    cluster
        .admin()
        .electLeaders(ElectionType.PREFERRED, Set.of(new TopicPartition(topic, 0)))
        .partitions()
        .get();
    eventually(() -> assertThat(state(topic).leader).isEqualTo(state(topic).replicas[0]));
  }

  private static void beginReassignment(String topic, Integer... replicas) throws Exception {
    cluster
        .admin()
        .alterPartitionReassignments(
            Map.of(
                new TopicPartition(topic, 0),
                Optional.of(new NewPartitionReassignment(List.of(replicas)))))
        .all()
        .get();
  }

  private static void reassign(String topic, Integer... replicas) throws Exception {
    beginReassignment(topic, replicas);
    eventually(() -> assertThat(state(topic).replicas).containsExactly(replicas));
  }

  private static void awaitBytes(String topic, int id, byte[] expected) {
    eventually(() -> assertThat(Arrays.mismatch(bytes(topic, id), expected)).isEqualTo(-1));
  }

  /** Reads to the end. The consumer's exception is not caught. */
  private static List<String> consume(String topic) {
    return consume(topic, VALUES.size());
  }

  private static List<String> consume(String topic, int end) {
    Map<String, Object> settings =
        Map.of("bootstrap.servers", cluster.bootstrap(), "auto.offset.reset", "none");
    KafkaConsumer<String, String> consumer = TestClients.consumer(settings);
    try (consumer) {
      TopicPartition partition = new TopicPartition(topic, 0);
      consumer.assign(List.of(partition));
      consumer.seek(partition, 0);
      List<String> values = new ArrayList<>();
      long deadline = System.nanoTime() + PATIENCE.toNanos();
      while (consumer.position(partition) < end && System.nanoTime() < deadline) {
        consumer.poll(Duration.ofMillis(100)).forEach(record -> values.add(record.value()));
      }
      return values;
    }
  }

  private static void assertAllValues(String topic) {
    assertThat(consume(topic))
        .map(String::hashCode)
        .isEqualTo(VALUES.stream().map(String::hashCode).toList());
  }

  @Test
  void two_replicas_with_different_corrupt_batches_heal_each_other() throws Exception {
    byte[] original = create("corrupt", 2, 3);
    cluster.stop(2);
    corrupt("corrupt", 2, 0);
    cluster.start(2);
    awaitAllInSyncAndOnline("corrupt");
    cluster.stop(3);
    corrupt("corrupt", 3, 2);
    cluster.start(3);
    electFirstReplica("corrupt");
    assertThat(hasRegisteredAsClean(3)).isTrue();

    int leaderEpoch = state("corrupt").leaderEpoch;
    assertAllValues("corrupt");
    awaitBytes("corrupt", 2, original);
    assertThat(state("corrupt").leaderEpoch)
        .as("the leader has kept its role")
        .isEqualTo(leaderEpoch);

    reassign("corrupt", 3, 2);
    electFirstReplica("corrupt");
    assertAllValues("corrupt");
    awaitBytes("corrupt", 3, original);
    awaitAllInSyncAndOnline("corrupt");
  }

  @Test
  void missing_segments_and_a_missing_partition_are_fetched_again() throws Exception {
    List<String> topics = List.of("first", "middle", "last", "all");
    List<byte[]> originals = new ArrayList<>();
    for (String topic : topics) {
      originals.add(create(topic, 2, 3));
    }
    cluster.stop(2);
    for (int i = 0; i < 3; i++) {
      Files.delete(segments(topics.get(i), 2).get(i));
    }
    Files.move(cluster.directory(2).resolve("all-0"), root.resolve("all-0"));
    cluster.start(2);

    assertThat(hasRegisteredAsClean(2)).isFalse();
    for (int i = 0; i < topics.size(); i++) {
      electFirstReplica(topics.get(i));
      assertAllValues(topics.get(i));
      awaitBytes(topics.get(i), 2, originals.get(i));
    }
  }

  @Test
  void a_broker_that_returns_with_an_empty_disk_copies_everything() throws Exception {
    byte[] original = create("empty", 3, 2);
    cluster.stop(3);
    Files.move(cluster.directory(3), root.resolve("old-disk"));
    cluster.start(3);

    assertThat(hasRegisteredAsClean(3)).isFalse();
    electFirstReplica("empty");
    assertAllValues("empty");
    awaitBytes("empty", 3, original);
  }

  @Test
  void a_batch_that_only_a_stopped_replica_has_is_awaited_while_writes_go_on() throws Exception {
    byte[] original = create("late", 2, 3, 4);
    configure("late", "min.insync.replicas", "2");
    for (int id : List.of(4, 3, 2)) {
      cluster.stop(id);
    }
    corrupt("late", 2, 1);
    Files.delete(segments("late", 3).get(1));
    cluster.start(2, 3);

    awaitUnavailable("late", 2, new OffsetRange(12, 13), 4);
    eventually(() -> assertThat(state("late").isr).containsExactlyInAnyOrder(2, 3));
    produce("late", List.of("meanwhile"));
    cluster.start(4);

    assertThat(consume("late", 31)).hasSize(31).endsWith("meanwhile");
    for (int id : List.of(2, 3)) {
      eventually(() ->
          assertThat(Arrays.mismatch(bytes("late", id), original)).isEqualTo(original.length));
    }
  }

  @Test
  void a_leader_without_its_directory_skips_only_the_record_that_nobody_has_and_only_on_request()
      throws Exception {
    create("behind", 2, 3);
    cluster.stop(3);
    produce("behind", List.of("only on the leader"));
    cluster.stop(2);
    Files.move(cluster.directory(2).resolve("behind-0"), root.resolve("behind-0"));
    cluster.start(2, 3);

    OffsetRange last = new OffsetRange(30, 31);
    awaitUnavailable("behind", 2, last);
    awaitAllInSyncAndOnline("behind");
    produce("behind", List.of("next"));
    assertAllValues("behind");
    assertThatThrownBy(() -> consume("behind", 32))
        .hasMessageContaining("corrupt message when fetching offset 30");

    assertThat(healer(2).giveUp(name("behind"), new OffsetRange(0, 32)).get())
        .containsExactly(last);
    assertThat(consume("behind", 32)).hasSize(31).endsWith("next");
    awaitBytes("behind", 3, bytes("behind", 2));
  }

  /** The checkpoints of the stopped broker then say that the log had 10 records. */
  private static void loseDirectoryInCrash(String topic, int id) throws IOException {
    Path data = cluster.directory(id);
    Files.move(data.resolve(topic + "-0"), root.resolve(topic + "-0-of-" + id));
    Files.delete(data.resolve(".kafka_cleanshutdown"));
    for (String name :
        List.of("recovery-point-offset-checkpoint", "replication-offset-checkpoint")) {
      Path file = data.resolve(name);
      Files.writeString(file, Files.readString(file).replace(topic + " 0 30", topic + " 0 10"));
    }
  }

  @Test
  void offsets_that_only_the_checkpoint_of_another_replica_shows_are_not_reused() throws Exception {
    create("both", 2, 3);
    cluster.stop(3);
    cluster.stop(2);
    loseDirectoryInCrash("both", 2);
    Files.move(cluster.directory(3).resolve("both-0"), root.resolve("both-0"));
    cluster.start(2, 3);

    awaitUnavailable("both", 2, new OffsetRange(0, 30));

    healer(2).giveUp(name("both"), new OffsetRange(0, 30)).get();
    awaitBytes("both", 3, bytes("both", 2));
    awaitAllInSyncAndOnline("both");
  }

  @Test
  void a_leader_that_does_not_know_its_end_waits_for_the_replica_that_does() throws Exception {
    byte[] original = create("crashed", 2, 3);
    cluster.stop(3);
    cluster.stop(2);
    loseDirectoryInCrash("crashed", 2);
    cluster.start(2);
    awaitUnavailable("crashed", 2, new OffsetRange(10, Long.MAX_VALUE), 3);
    cluster.start(3);

    assertAllValues("crashed");
    awaitBytes("crashed", 2, original);
    awaitBytes("crashed", 3, original);
  }

  @Test
  void a_replica_that_a_reassignment_elects_does_not_wait_for_a_stopped_one() throws Exception {
    create("moved", 2, 3);
    cluster.stop(3);
    try {
      reassign("moved", 3, 4);
      produce("moved", List.of("next"));
      assertThat(consume("moved", 31)).hasSize(31);
    } finally {
      cluster.start(3);
    }
  }

  @Test
  void a_replica_that_has_joined_in_a_stalled_reassignment_leads_after_a_restart()
      throws Exception {
    create("stalled", 2);
    configure("stalled", "min.insync.replicas", "2");
    cluster.stop(4);
    try {
      beginReassignment("stalled", 3, 4);
      eventually(() -> assertThat(state("stalled").isr).containsExactlyInAnyOrder(2, 3));
      cluster.stop(3);
      cluster.stop(2);
      cluster.start(3);

      assertAllValues("stalled");
    } finally {
      cluster.start(2, 4);
    }
  }

  @Test
  void a_sole_replica_that_lost_its_last_records_can_get_a_follower() throws Exception {
    create("sole", 2);
    configure("sole", "min.insync.replicas", "2");
    cluster.stop(2);
    Files.delete(segments("sole", 2).get(2));
    cluster.start(2);

    reassign("sole", 2, 3);
    awaitAllInSyncAndOnline("sole");
    produce("sole", List.of("next"));

    OffsetRange lost = new OffsetRange(20, 30);
    var cache = cluster.broker(2).internals().node().cache();
    Healer.Unavailable reported =
        new Healer.Unavailable(name("sole"), true, List.of(lost), List.of());
    eventually(() -> assertThat(Healer.toGiveUp(cache)).contains(reported));
    assertThat(healer(2).giveUp(name("sole"), lost).get()).containsExactly(lost);
    assertThat(Healer.toGiveUp(cache)).doesNotContain(reported);
    assertThat(consume("sole", 31)).hasSize(21).endsWith("next");
  }

  @Test
  void a_batch_that_no_replica_has_is_an_error_until_the_topic_allows_its_loss() throws Exception {
    create("nowhere", 2, 3);
    for (int id : List.of(2, 3)) {
      cluster.stop(id);
      corrupt("nowhere", id, 1);
      cluster.start(id);
      awaitAllInSyncAndOnline("nowhere");
    }

    assertThatThrownBy(() -> consume("nowhere"))
        .hasMessageContaining("corrupt message when fetching offset 12");

    awaitAllInSyncAndOnline("nowhere");
    assertThat(state("nowhere").leader).isPositive();

    configure("nowhere", "unclean.leader.election.enable", "true");
    eventually(() -> assertThat(consume("nowhere")).hasSize(VALUES.size() - 1));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void an_unflushed_tail_is_restored_from_a_running_replica_and_waits_for_no_stopped_one(
      boolean isOtherRunning) throws Exception {
    String topic = "cut-" + isOtherRunning;
    create(topic, 2, 3);
    cluster.stop(3);
    cluster.stop(2);
    Files.write(segments(topic, 2).get(2), new byte[4096]);
    Files.delete(cluster.directory(2).resolve(".kafka_cleanshutdown"));
    Path flushed = cluster.directory(2).resolve("recovery-point-offset-checkpoint");
    Files.writeString(flushed, Files.readString(flushed).replace(topic + " 0 30", topic + " 0 20"));

    if (isOtherRunning) {
      cluster.start(3);
    }
    try {
      cluster.start(2);
      produce(topic, List.of("next"));
      int end = isOtherRunning ? 31 : 21;
      assertThat(consume(topic, end)).hasSize(end).endsWith("next");
    } finally {
      if (!isOtherRunning) {
        cluster.start(3);
      }
    }
    awaitBytes(topic, 3, bytes(topic, 2));
    awaitAllInSyncAndOnline(topic);
  }
}
