package io.tidelog.cluster;

import static io.tidelog.cluster.Clients.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.coordinator.share.ShareGroupSettings;
import io.tidelog.coordinator.share.ShareServices;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.WriteShareGroupStateRequestData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Each of two brokers reaches the share coordinator and the partitions of the other. */
class ShareStateInClusterTest {
  private static TestCluster cluster;
  private static Admin admin;

  @BeforeAll
  static void start(@TempDir Path root) throws Exception {
    cluster =
        new TestCluster(
            root,
            1,
            Map.of(
                "group.share.min.heartbeat.interval.ms",
                "100",
                "group.share.heartbeat.interval.ms",
                "100",
                "offsets.topic.num.partitions",
                "1",
                "share.coordinator.state.topic.num.partitions",
                "1"));
    cluster.start(1, 2);
    admin = cluster.admin();
  }

  @AfterAll
  static void stop() throws Exception {
    cluster.close();
  }

  private static ShareServices sharesOf(int node) {
    return cluster.broker(node).internals().groups().shareServices();
  }

  @Test
  void state_dead_letters_and_lag_work_from_both_brokers() throws Exception {
    Uuid id =
        admin
            .createTopics(List.of(new NewTopic("jobs", Map.of(0, List.of(1), 1, List.of(2)))))
            .topicId("jobs")
            .get();
    List<TopicPartition> jobs =
        List.of(new TopicPartition("jobs", 0), new TopicPartition("jobs", 1));
    eventually()
        .untilAsserted(() ->
            admin
                .alterShareGroupOffsets("workers", Map.of(jobs.get(0), 0L, jobs.get(1), 0L))
                .all()
                .get());
    int stateEpoch = sharesOf(1).readState("workers", id, 0, 0).get().stateEpoch();
    SimpleRecord record = new SimpleRecord("job".getBytes(StandardCharsets.UTF_8));

    for (int node = 1; node <= 2; node++) {
      ShareServices shares = sharesOf(node);
      int leaderEpoch = node;
      for (TopicPartition partition : jobs) {
        shares
            .appendDeadLetters(partition, MemoryRecords.withRecords(Compression.NONE, record))
            .get();
        assertThat(
                shares
                    .readState("workers", id, partition.partition(), leaderEpoch)
                    .get()
                    .errorCode())
            .isZero();
      }
      // At once, so that they share requests, with several for one partition.
      List<CompletableFuture<Errors>> writes =
          IntStream.range(0, 6)
              .mapToObj(i ->
                  new PartitionData().setPartition(i % 2).setLeaderEpoch(i < 4 ? leaderEpoch : 0))
              .map(state ->
                  state.setStateEpoch(stateEpoch).setStartOffset(1).setDeliveryCompleteCount(0))
              .map(state -> shares.writeState("workers", id, state))
              .toList();
      assertThat(writes.subList(0, 4)).map(CompletableFuture::join).containsOnly(Errors.NONE);
      assertThat(writes.subList(4, 6))
          .map(CompletableFuture::join)
          .containsOnly(Errors.FENCED_LEADER_EPOCH);
    }

    var offsets =
        admin
            .listShareGroupOffsets(Map.of("workers", new ListShareGroupOffsetsSpec()))
            .partitionsToOffsetInfo("workers")
            .get();
    assertThat(offsets).containsOnlyKeys(jobs);
    assertThat(offsets.values())
        .allMatch(each -> each.startOffset() == 1 && each.lag().equals(Optional.of(1L)));
  }

  @Test
  void a_member_keeps_its_records_when_only_a_follower_is_reassigned() throws Exception {
    TopicPartition queue = new TopicPartition("queue", 0);
    admin.createTopics(List.of(new NewTopic("queue", Map.of(0, List.of(1, 2))))).all().get();
    eventually()
        .untilAsserted(() -> admin.alterShareGroupOffsets("steady", Map.of(queue, 0L)).all().get());
    try (var member = member()) {
      assertThat(produceAndPoll(member)).containsExactly(0L);
      reassign(queue, 1);
      assertThat(member.commitSync().values()).containsExactly(Optional.empty());
      assertThat(produceAndPoll(member)).containsExactly(1L);
      assertThat(member.commitSync().values()).containsExactly(Optional.empty());

      // If the state were stored with the first epoch, the next leader would drop that of offset 1.
      reassign(queue, 2);
      assertThat(produceAndPoll(member)).containsExactly(2L);
    }
  }

  private static KafkaShareConsumer<String, String> member() {
    Map<String, Object> configs =
        Map.of(
            "bootstrap.servers",
            cluster.bootstrap(),
            "group.id",
            "steady",
            "fetch.max.wait.ms",
            50);
    var member =
        new KafkaShareConsumer<>(configs, new StringDeserializer(), new StringDeserializer());
    member.subscribe(List.of("queue"));
    return member;
  }

  private static List<Long> produceAndPoll(KafkaShareConsumer<String, String> member)
      throws Exception {
    try (var producer = Clients.producer(cluster.bootstrap(), Map.of())) {
      producer.send(new ProducerRecord<>("queue", "job")).get();
    }
    List<Long> offsets = new ArrayList<>();
    while (offsets.isEmpty()) {
      member.poll(Duration.ofMillis(100)).forEach(record -> offsets.add(record.offset()));
    }
    return offsets;
  }

  private static void reassign(TopicPartition partition, int node) throws Exception {
    admin
        .alterPartitionReassignments(
            Map.of(partition, Optional.of(new NewPartitionReassignment(List.of(node)))))
        .all()
        .get();
    for (int id : cluster.ids()) {
      var cache = cluster.broker(id).internals().node().cache();
      eventually()
          .untilAsserted(() ->
              assertThat(
                      cache
                          .image()
                          .topics()
                          .getTopic(partition.topic())
                          .partitions()
                          .get(0)
                          .replicas)
                  .containsExactly(node));
    }
  }

  private static boolean set(String name, String value) {
    AlterConfigOp edit = new AlterConfigOp(new ConfigEntry(name, value), AlterConfigOp.OpType.SET);
    return admin
        .incrementalAlterConfigs(
            Map.of(new ConfigResource(ConfigResource.Type.GROUP, "tuned"), List.of(edit)))
        .all()
        .toCompletionStage()
        .handle((done, failure) -> failure == null)
        .toCompletableFuture()
        .join();
  }

  @Test
  void a_groups_valid_configs_reach_every_broker_and_no_other_group() {
    assertThat(set("tidelog.share.redelivery.delay.ms", "-1")).isFalse();
    assertThat(set("share.delivery.count.limit", "11")).isFalse();
    assertThat(set("tidelog.share.redelivery.delay.ms", "250")).isTrue();
    assertThat(set("share.delivery.count.limit", "7")).isTrue();

    for (int node : cluster.ids()) {
      eventually().until(() -> sharesOf(node).settingsOf("tuned").deliveryCountLimit() == 7);
      assertThat(sharesOf(node).settingsOf("tuned").redeliveryDelayMs()).isEqualTo(250);
      assertThat(sharesOf(node).settingsOf("other")).isEqualTo(ShareGroupSettings.DEFAULTS);
    }
  }
}
