package io.tidelog.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.testkit.CapturedLog;
import io.tidelog.testkit.kafka.RawClient;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Subtopology;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.CreateTopicsResponse;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Small requests that would cause much work get an error or a closed connection. */
class BoundedWorkTest {
  private static final String NESTED = "((a{1000}){1000}){1000}";
  private static final String LONGEST = "x".repeat(Short.MAX_VALUE);

  @TempDir static Path directory;
  private static TestBroker broker;

  @BeforeAll
  static void start() throws IOException {
    broker =
        TestBroker.start(
            BrokerSettings.embedded(directory)
                .with("offsets.topic.num.partitions", "1")
                .with("tidelog.max.partitions", "100000")
                .with("tidelog.max.request.elements", "500000")
                .with("tidelog.max.request.memory.bytes", "300000000"));
    broker.create("words");
  }

  @AfterAll
  static void stop() throws IOException {
    broker.close();
  }

  private static AbstractRequest request(ApiMessage body) {
    ApiKeys api = ApiKeys.forId(body.apiKey());
    return DataClient.parsed(api, body, api.latestVersion(false));
  }

  private static AbstractResponse call(ApiMessage body) throws IOException {
    try (RawClient client = broker.connect()) {
      return client.call(request(body));
    }
  }

  private static Set<Errors> errorsOf(ApiMessage body) throws IOException {
    return call(body).errorCounts().keySet();
  }

  private static boolean closesConnection(ApiMessage body) throws IOException {
    try (RawClient client = broker.connect()) {
      client.send(request(body));
      return client.isClosedByBroker();
    }
  }

  private static ConsumerGroupHeartbeatRequestData subscribe(String regex) {
    return new ConsumerGroupHeartbeatRequestData()
        .setGroupId("group")
        .setMemberId("member")
        .setRebalanceTimeoutMs(1000)
        .setTopicPartitions(List.of())
        .setSubscribedTopicRegex(regex);
  }

  private static StreamsGroupHeartbeatRequestData topology(List<Subtopology> parts) {
    return new StreamsGroupHeartbeatRequestData()
        .setGroupId("streams")
        .setMemberId("member")
        .setProcessId("process")
        .setRebalanceTimeoutMs(1000)
        .setActiveTasks(List.of())
        .setStandbyTasks(List.of())
        .setWarmupTasks(List.of())
        .setTopology(new StreamsGroupHeartbeatRequestData.Topology().setSubtopologies(parts));
  }

  @Test
  void nested_repeats_get_the_error_of_each_api_and_one_log_line() throws IOException {
    try (CapturedLog log = CapturedLog.start()) {
      for (int i = 0; i < 3; i++) {
        assertThat(errorsOf(new ListTransactionsRequestData().setTransactionalIdPattern(NESTED)))
            .containsExactly(Errors.INVALID_REGULAR_EXPRESSION);
      }
      assertThat(log.linesWith("Rejected ListTransactions"))
          .singleElement()
          .asString()
          .contains("127.0.0.1", "too complex");
    }
    assertThat(errorsOf(subscribe(NESTED))).containsExactly(Errors.INVALID_REGULAR_EXPRESSION);
    assertThat(errorsOf(subscribe("w.*"))).containsExactly(Errors.NONE);
  }

  /** If a later Kafka accepts these patterns, the handler must check them first. */
  @Test
  void the_coordinator_rejects_every_pattern_of_a_topology() throws IOException {
    assertThat(errorsOf(topology(List.of(new Subtopology().setSourceTopicRegex(List.of("w.*"))))))
        .containsExactly(Errors.INVALID_REQUEST);
  }

  @Test
  void a_topology_cannot_multiply_the_partitions_of_a_topic() throws IOException {
    IntFunction<Subtopology> reader =
        i -> new Subtopology().setSubtopologyId("" + i).setSourceTopics(List.of("words"));
    assertThat(errorsOf(topology(IntStream.range(0, 4).mapToObj(reader).toList())))
        .containsExactly(Errors.STREAMS_INVALID_TOPOLOGY);
    assertThat(
            errorsOf(
                topology(
                    IntStream.range(0, 1001)
                        .mapToObj(i -> reader.apply(i).setSourceTopics(List.of("t" + i)))
                        .toList())))
        .containsExactly(Errors.STREAMS_INVALID_TOPOLOGY);
  }

  @Test
  void a_long_name_counts_for_each_element_that_could_repeat_it() throws IOException {
    List<Integer> indexes = IntStream.range(0, 5_000).boxed().toList();
    var topic = new DescribeProducersRequestData.TopicRequest().setPartitionIndexes(indexes);
    var producers = new DescribeProducersRequestData();
    producers.topics().add(topic);
    topic.setName("x".repeat(249));
    assertThat(errorsOf(producers)).containsExactly(Errors.UNKNOWN_TOPIC_OR_PARTITION);
    topic.setName("x".repeat(32_000));
    assertThat(closesConnection(producers)).isTrue();

    var offsets =
        new OffsetCommitRequestData.OffsetCommitRequestTopic()
            .setPartitions(
                Collections.nCopies(
                    5_000, new OffsetCommitRequestData.OffsetCommitRequestPartition()));
    assertThat(
            closesConnection(
                new OffsetCommitRequestData().setGroupId(LONGEST).setTopics(List.of(offsets))))
        .isTrue();
  }

  @Test
  void equal_keys_close_the_connection_and_as_many_different_ones_do_not() throws IOException {
    List<String> different = IntStream.range(0, 25_000).mapToObj(i -> "topic-" + i).toList();
    assertThat(errorsOf(describe(different))).containsExactly(Errors.UNKNOWN_TOPIC_OR_PARTITION);
    assertThat(closesConnection(describe(Collections.nCopies(5_000, "topic")))).isTrue();

    // Kafka's classes would need as long to build this request as to read it.
    int count = 5_000;
    ByteBuffer frame = ByteBuffer.allocate(10 + 4 + 7 * count);
    frame
        .putShort(ApiKeys.DESCRIBE_LOG_DIRS.id)
        .putShort((short) 1)
        .putInt(1)
        .putShort((short) 0)
        .putInt(count);
    for (int i = 0; i < count; i++) {
      frame.putShort((short) 1).put((byte) 't').putInt(0);
    }
    try (RawClient client = broker.connect()) {
      client.sendFrame(frame.flip());
      assertThat(client.isClosedByBroker()).isTrue();
    }
  }

  @Test
  void partitions_with_equal_hash_codes_close_the_connection_and_numbered_ones_do_not()
      throws IOException {
    var numbered = new ListOffsetsRequestData().setReplicaId(-1);
    var colliding = new ListOffsetsRequestData().setReplicaId(-1);
    int inverseOf31 = -1108378657;
    for (int i = 0; i < 1_000; i++) {
      String name = "topic-" + i;
      int index = -name.hashCode() * inverseOf31;
      assertThat(new TopicPartition(name, index)).hasSameHashCodeAs(new TopicPartition("", 0));
      numbered.topics().add(offsets(name, IntStream.range(0, 100)));
      colliding.topics().add(offsets(name, IntStream.of(index)));
    }
    assertThat(errorsOf(numbered)).containsExactly(Errors.UNKNOWN_TOPIC_OR_PARTITION);
    assertThat(closesConnection(colliding)).isTrue();
  }

  private static ListOffsetsRequestData.ListOffsetsTopic offsets(String name, IntStream indexes) {
    return new ListOffsetsRequestData.ListOffsetsTopic()
        .setName(name)
        .setPartitions(
            indexes
                .mapToObj(
                    i -> new ListOffsetsRequestData.ListOffsetsPartition().setPartitionIndex(i))
                .toList());
  }

  @Test
  void a_keyed_response_has_a_limit_on_the_partitions_of_a_topic() throws IOException {
    assertThat(errorsOf(addPartitions(3_000))).contains(Errors.UNKNOWN_TOPIC_OR_PARTITION);
    assertThat(closesConnection(addPartitions(12_500))).isTrue();
  }

  private static AddPartitionsToTxnRequestData addPartitions(int count) {
    var transaction = new AddPartitionsToTxnRequestData.AddPartitionsToTxnTransaction();
    transaction
        .setTransactionalId("many")
        .topics()
        .add(
            new AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic()
                .setName("words")
                .setPartitions(IntStream.range(0, count).boxed().toList()));
    var request = new AddPartitionsToTxnRequestData();
    request.transactions().add(transaction);
    return request;
  }

  @Test
  void topic_ids_with_equal_hash_codes_close_the_connection() throws IOException {
    assertThat(errorsOf(fetch(i -> new Uuid(1, i)))).contains(Errors.UNKNOWN_TOPIC_ID);
    assertThat(closesConnection(fetch(i -> new Uuid(i, i)))).isTrue();
  }

  private static FetchRequestData fetch(IntFunction<Uuid> id) {
    var request = new FetchRequestData();
    for (int i = 1; i <= 1_000; i++) {
      request
          .topics()
          .add(
              new FetchRequestData.FetchTopic()
                  .setTopicId(id.apply(i))
                  .setPartitions(List.of(new FetchRequestData.FetchPartition())));
    }
    return request;
  }

  private static DescribeTopicPartitionsRequestData describe(List<String> names) {
    return new DescribeTopicPartitionsRequestData()
        .setTopics(
            names.stream()
                .map(name -> new DescribeTopicPartitionsRequestData.TopicRequest().setName(name))
                .toList());
  }

  @Test
  void unknown_topic_ids_do_not_collide() throws IOException {
    var ids =
        IntStream.range(0, 5_000)
            .mapToObj(i ->
                new MetadataRequestData.MetadataRequestTopic()
                    .setName(null)
                    .setTopicId(new Uuid(1, i)))
            .toList();
    try (RawClient client = broker.connect()) {
      client.send(request(new MetadataRequestData().setTopics(ids)));
      // Kafka's class would need minutes to parse the response.
      assertThat(client.receiveFrame().remaining()).isGreaterThan(5_000 * 16);
    }
  }

  @Test
  void a_string_that_no_record_could_hold_is_rejected() throws IOException {
    byte[] notUtf8 = new byte[20_000];
    Arrays.fill(notUtf8, (byte) 0xff);
    ByteBuffer frame = ByteBuffer.allocate(10 + 2 + notUtf8.length + 4);
    frame.putShort(ApiKeys.INIT_PRODUCER_ID.id).putShort((short) 1).putInt(1).putShort((short) 0);
    try (RawClient client = broker.connect()) {
      client.sendFrame(frame.putShort((short) notUtf8.length).put(notUtf8).putInt(1000).flip());
      assertThat(client.isClosedByBroker()).isTrue();
    }
    assertThat(
            errorsOf(
                new JoinGroupRequestData()
                    .setGroupId("classic")
                    .setSessionTimeoutMs(10_000)
                    .setGroupInstanceId(LONGEST)))
        .containsExactly(Errors.INVALID_REQUEST);
  }

  @Test
  void an_error_message_that_quotes_the_longest_name_is_truncated() throws IOException {
    var topic =
        new DescribeProducersRequestData.TopicRequest()
            .setName(LONGEST)
            .setPartitionIndexes(List.of(0));
    var producers = new DescribeProducersRequestData();
    producers.topics().add(topic);
    assertThat(errorsOf(producers)).containsExactly(Errors.INVALID_TOPIC_EXCEPTION);
  }

  @Test
  void create_topics_returns_the_configs_of_a_thousand_topics() throws IOException {
    CreateTopicsRequestData request = new CreateTopicsRequestData().setValidateOnly(true);
    for (int i = 0; i < 1_001; i++) {
      request
          .topics()
          .add(
              new CreateTopicsRequestData.CreatableTopic()
                  .setName("t" + i)
                  .setNumPartitions(1)
                  .setReplicationFactor((short) 1));
    }
    CreateTopicsResponse response = (CreateTopicsResponse) call(request);

    assertThat(response.errorCounts()).isEqualTo(Map.of(Errors.NONE, 1_001));
    assertThat(response.data().topics().find("t999").configs()).isNotEmpty();
    assertThat(response.data().topics().find("t1000").configs()).isEmpty();
    assertThat(response.data().topics().find("t1000").topicConfigErrorCode())
        .isEqualTo(Errors.POLICY_VIOLATION.code());
  }

  @Test
  void delete_records_cannot_sync_a_partition_again_and_again() throws IOException {
    var topic =
        new DeleteRecordsRequestData.DeleteRecordsTopic()
            .setName("words")
            .setPartitions(
                Collections.nCopies(4, new DeleteRecordsRequestData.DeleteRecordsPartition()));
    assertThat(errorsOf(new DeleteRecordsRequestData().setTopics(List.of(topic))))
        .containsExactly(Errors.INVALID_REQUEST);
  }
}
