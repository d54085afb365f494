package io.tidelog.handler;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.tidelog.controller.Controller;
import io.tidelog.controller.NewTopic;
import io.tidelog.coordinator.share.ShareServices;
import io.tidelog.replica.Partition;
import io.tidelog.replica.Topic;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestPartition;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestGroup;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponsePartition;
import org.apache.kafka.common.message.InitializeShareGroupStateRequestData;
import org.apache.kafka.common.message.ReadShareGroupStateResponseData.PartitionResult;
import org.apache.kafka.common.message.WriteShareGroupStateRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.AlterShareGroupOffsetsRequest;
import org.apache.kafka.common.requests.AlterShareGroupOffsetsResponse;
import org.apache.kafka.common.requests.DeleteGroupsRequest;
import org.apache.kafka.common.requests.DeleteGroupsResponse;
import org.apache.kafka.common.requests.DescribeShareGroupOffsetsRequest;
import org.apache.kafka.common.requests.DescribeShareGroupOffsetsResponse;
import org.apache.kafka.common.requests.InitializeShareGroupStateRequest;
import org.apache.kafka.common.requests.InitializeShareGroupStateResponse;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The stored state of share groups and their dead letters, on a single node. */
class ShareGroupStateTest {
  private static final String STATE = "__share_group_state";
  private static final byte ACKNOWLEDGED = 2;

  @TempDir Path directory;
  private GroupServer server;
  private Topic jobs;

  private void start(Map<String, String> settings) throws IOException {
    Map<String, String> all = new HashMap<>(settings);
    all.put("offsets.topic.num.partitions", "1");
    all.put("share.coordinator.state.topic.num.partitions", "1");
    server = GroupServer.start(directory, all);
    jobs = server.createTopic("jobs", 1);
  }

  @AfterEach
  void stop() throws IOException {
    server.close();
  }

  private ShareServices shares() {
    return server.groups.shareServices();
  }

  private Errors reset(String group, long offset) {
    var data = new AlterShareGroupOffsetsRequestData().setGroupId(group);
    data.topics()
        .add(
            new AlterShareGroupOffsetsRequestTopic()
                .setTopicName("jobs")
                .setPartitions(
                    List.of(new AlterShareGroupOffsetsRequestPartition().setStartOffset(offset))));
    var response =
        server
            .ask(
                new AlterShareGroupOffsetsRequest.Builder(data).build(),
                AlterShareGroupOffsetsResponse.class)
            .data();
    return Errors.forCode(
        response.errorCode() != 0
            ? response.errorCode()
            : response.responses().find("jobs").partitions().get(0).errorCode());
  }

  private PartitionResult read(int leaderEpoch) {
    return server.join(shares().readState("workers", jobs.id(), 0, leaderEpoch));
  }

  /** Stores a start offset, and one acknowledged record behind the first unfinished one. */
  private Errors write(int leaderEpoch, int stateEpoch, long start) {
    var done =
        new WriteShareGroupStateRequestData.StateBatch()
            .setFirstOffset(start + 1)
            .setLastOffset(start + 1);
    return server.join(
        shares()
            .writeState(
                "workers",
                jobs.id(),
                new WriteShareGroupStateRequestData.PartitionData()
                    .setLeaderEpoch(leaderEpoch)
                    .setStateEpoch(stateEpoch)
                    .setStartOffset(start)
                    .setDeliveryCompleteCount(1)
                    .setStateBatches(
                        List.of(done.setDeliveryState(ACKNOWLEDGED).setDeliveryCount((short) 1)))));
  }

  private DescribeShareGroupOffsetsResponsePartition offsets() {
    var data =
        new DescribeShareGroupOffsetsRequestData()
            .setGroups(
                List.of(
                    new DescribeShareGroupOffsetsRequestGroup()
                        .setGroupId("workers")
                        .setTopics(null)));
    return server
        .ask(
            new DescribeShareGroupOffsetsRequest.Builder(data).build(),
            DescribeShareGroupOffsetsResponse.class)
        .data()
        .groups()
        .get(0)
        .topics()
        .get(0)
        .partitions()
        .get(0);
  }

  private void append(String topic, int count) {
    SimpleRecord[] records = new SimpleRecord[count];
    Arrays.fill(records, new SimpleRecord(server.time.millis(), new byte[1]));
    server.join(
        shares()
            .appendDeadLetters(
                new TopicPartition(topic, 0),
                MemoryRecords.withRecords(Compression.NONE, records)));
  }

  private long countedBytes() {
    return server.topics.limits().committedOffsetBytes().used();
  }

  @Test
  void state_survives_a_restart_gives_the_lag_and_fences_an_earlier_leader() throws IOException {
    start(Map.of());
    append("jobs", 10);
    assertThat(server.topics.find(STATE)).isEmpty();
    assertThat(reset("workers", 2)).isEqualTo(Errors.NONE);
    int stateEpoch = read(1).stateEpoch();
    assertThat(write(1, stateEpoch, 4)).isEqualTo(Errors.NONE);

    server = server.restart();

    assertThat(offsets().startOffset()).isEqualTo(4);
    assertThat(offsets().lag()).isEqualTo(10 - 4 - 1);
    assertThat(read(2).stateBatches())
        .extracting(batch -> batch.firstOffset(), batch -> batch.deliveryState())
        .containsExactly(tuple(5L, ACKNOWLEDGED));
    assertThat(write(1, stateEpoch, 6)).isEqualTo(Errors.FENCED_LEADER_EPOCH);
    assertThat(reset("workers", 0)).isEqualTo(Errors.NONE);
    assertThat(read(2).startOffset()).isZero();
  }

  @Test
  void a_reset_is_stored_with_the_current_leader_epoch() throws IOException {
    start(Map.of());
    server.join(server.node.controller().raiseLeaderEpochs(7));
    assertThat(reset("workers", 2)).isEqualTo(Errors.NONE);

    assertThat(offsets().leaderEpoch())
        .as("RunningShareState.stamp needs Kafka to store a repeated initialization")
        .isEqualTo(7);
  }

  @Test
  void an_initialization_with_the_stored_epoch_and_start_offset_drops_the_ranges()
      throws IOException {
    start(Map.of());
    reset("workers", 2);
    int stateEpoch = read(0).stateEpoch();
    write(0, stateEpoch, 2);
    assertThat(read(0).stateBatches()).isNotEmpty();

    var partition =
        new InitializeShareGroupStateRequestData.PartitionData()
            .setStateEpoch(stateEpoch)
            .setStartOffset(2);
    var topic =
        new InitializeShareGroupStateRequestData.InitializeStateData()
            .setTopicId(jobs.id())
            .setPartitions(List.of(partition));
    var data =
        new InitializeShareGroupStateRequestData().setGroupId("workers").setTopics(List.of(topic));
    var response =
        server.ask(
            new InitializeShareGroupStateRequest.Builder(data).build(),
            InitializeShareGroupStateResponse.class);

    assertThat(response.errorCounts()).containsOnlyKeys(Errors.NONE);
    assertThat(read(0).stateBatches())
        .as("TruncatedState needs Kafka to store a repeated initialization")
        .isEmpty();
  }

  @Test
  void pruning_deletes_replaced_records_and_keeps_the_state() throws IOException {
    start(Map.of("share.coordinator.snapshot.update.records.per.snapshot", "2"));
    reset("workers", 0);
    int stateEpoch = read(0).stateEpoch();
    for (int start = 1; start <= 8; start++) {
      write(0, stateEpoch, start);
    }
    Partition log = server.topics.find(STATE).orElseThrow().partition(0).orElseThrow();

    server.time.advanceMs(300_000);
    server.await(() -> {
      server.time.advanceMs(0); // Runs the job that the coordinator's thread submits.
      return log.offsets().start() > 0;
    });
    server = server.restart();

    assertThat(read(0).startOffset()).isEqualTo(8);
  }

  @Test
  void new_state_is_rejected_at_the_limit_and_deleting_its_group_or_topic_frees_it()
      throws IOException {
    start(Map.of("tidelog.max.committed.offset.bytes", "2000"));
    assertThat(reset("workers", 0)).isEqualTo(Errors.NONE);
    assertThat(reset("others", 0)).isEqualTo(Errors.POLICY_VIOLATION);
    assertThat(reset("workers", 1)).isEqualTo(Errors.NONE);

    var workers = new DeleteGroupsRequestData().setGroupsNames(List.of("workers"));
    server.ask(new DeleteGroupsRequest.Builder(workers).build(), DeleteGroupsResponse.class);
    assertThat(countedBytes()).isZero();
    assertThat(Errors.forCode(read(0).errorCode())).isEqualTo(Errors.INVALID_REQUEST);

    assertThat(reset("others", 0)).isEqualTo(Errors.NONE);
    server = server.restart();
    Partition log = server.topics.find(STATE).orElseThrow().partition(0).orElseThrow();
    long end = log.offsets().end();
    server.deleteTopic("jobs");
    server.await(() -> log.offsets().end() > end && countedBytes() == 0);
    assertThat(Errors.forCode(read(0).errorCode())).isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION);
  }

  @Test
  void a_topic_takes_dead_letters_only_with_the_prefix_and_its_config() throws IOException {
    start(Map.of());
    server.createTopic("dlq.closed", 1);
    NewTopic open =
        NewTopic.named("dlq.open")
            .withPartitions(2)
            .withConfigs(
                Map.of("errors.deadletterqueue.group.enable", "true", "max.message.bytes", "500"));
    server.join(server.node.controller().createTopics(List.of(open), Controller.Mode.APPLY));

    Map.of(
            "jobs",
            "must begin with \"dlq.\"",
            "dlq.missing",
            "does not exist",
            "dlq.closed",
            "group.enable=true")
        .forEach((name, advice) ->
            assertThatThrownBy(shares().deadLetterTopic(name)::join).hasMessageContaining(advice));
    assertThat(shares().deadLetterTopic("dlq.open").join())
        .isEqualTo(new ShareServices.DeadLetterTopic("dlq.open", 2, 500));
    assertThatThrownBy(() -> append("dlq.open", 100)).hasMessageContaining("500");
  }

  @Test
  void a_missing_topic_for_dead_letters_is_created_if_the_broker_allows_it() throws IOException {
    start(Map.of("errors.deadletterqueue.auto.create.topics.enable", "true"));

    assertThat(server.join(shares().deadLetterTopic("dlq.new")).partitions()).isEqualTo(1);
    assertThatThrownBy(shares().deadLetterTopic("other")::join).hasMessageContaining("dlq.");
    assertThat(server.topics.find("other")).isEmpty();
  }
}
