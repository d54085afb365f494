package io.tidelog.it;

import io.tidelog.testkit.kafka.RawClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopicConfig;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.InitProducerIdResponse;
import org.apache.kafka.common.requests.JoinGroupResponse;
import org.apache.kafka.common.requests.ProduceResponse;

/** One connection that makes a broker hold state. */
final class LimitClient implements AutoCloseable {
  final RawClient wire;

  LimitClient(int port) throws IOException {
    this(port, null);
  }

  /**
   * @param source null for the usual address
   */
  LimitClient(int port, InetAddress source) throws IOException {
    wire =
        RawClient.over(new Socket(InetAddress.getLoopbackAddress(), port, source, 0)).as("limits");
  }

  AbstractResponse call(ApiMessage body, int version) throws IOException {
    return wire.call(body, version);
  }

  /** An error of the response, or NONE. */
  Errors error(ApiMessage body, int version) throws IOException {
    return call(body, version).errorCounts().keySet().stream()
        .filter(error -> error != Errors.NONE)
        .findFirst()
        .orElse(Errors.NONE);
  }

  Errors create(String name, int partitions, String... config) throws IOException {
    CreatableTopic topic =
        new CreatableTopic()
            .setName(name)
            .setNumPartitions(partitions)
            .setReplicationFactor((short) 1);
    if (config.length > 0) {
      topic.configs().add(new CreatableTopicConfig().setName(config[0]).setValue(config[1]));
    }
    CreateTopicsRequestData request = new CreateTopicsRequestData().setTimeoutMs(60_000);
    request.topics().add(topic);
    return error(request, 5);
  }

  /** Sends a batch to each of the first partitions, and returns the result for the last. */
  PartitionProduceResponse produce(String topic, int partitions, MemoryRecords batch)
      throws IOException {
    TopicProduceData data = new TopicProduceData().setName(topic);
    for (int i = 0; i < partitions; i++) {
      data.partitionData().add(new PartitionProduceData().setIndex(i).setRecords(batch));
    }
    ProduceRequestData request = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(60_000);
    request.topicData().add(data);
    return ((ProduceResponse) call(request, 9))
        .data()
        .responses()
        .iterator()
        .next()
        .partitionResponses()
        .get(partitions - 1);
  }

  Errors commit(String group, int partitions, String metadata) throws IOException {
    return error(commitRequest(group, partitions, metadata), 8);
  }

  /**
   * Stores the same offsets, but also names a partition that does not exist. A request with an
   * error adds no group to the table of recent groups.
   */
  Errors commitUnfollowed(String group, int partitions, String metadata) throws IOException {
    OffsetCommitRequestData request = commitRequest(group, partitions, metadata);
    request
        .topics()
        .get(0)
        .partitions()
        .add(new OffsetCommitRequestPartition().setPartitionIndex(Integer.MAX_VALUE));
    return call(request, 8).errorCounts().keySet().stream()
        .filter(error -> error != Errors.NONE && error != Errors.UNKNOWN_TOPIC_OR_PARTITION)
        .findFirst()
        .orElse(Errors.NONE);
  }

  private static OffsetCommitRequestData commitRequest(
      String group, int partitions, String metadata) {
    OffsetCommitRequestTopic topic = new OffsetCommitRequestTopic().setName("wide");
    for (int i = 0; i < partitions; i++) {
      topic
          .partitions()
          .add(
              new OffsetCommitRequestPartition()
                  .setPartitionIndex(i)
                  .setCommittedLeaderEpoch(0)
                  .setCommittedMetadata(metadata));
    }
    return new OffsetCommitRequestData().setGroupId(group).setTopics(List.of(topic));
  }

  Errors join(String group, int metadataBytes) throws IOException {
    return join(group, metadataBytes, 3);
  }

  Errors join(String group, int metadataBytes, int version) throws IOException {
    Errors error = error(joinRequest(group, metadataBytes), version);
    return error == Errors.MEMBER_ID_REQUIRED ? Errors.NONE : error;
  }

  Errors joinAndSync(String group, int metadataBytes) throws IOException {
    JoinGroupResponse joined = (JoinGroupResponse) call(joinRequest(group, metadataBytes), 3);
    return joined.error() == Errors.NONE
        ? error(
            new SyncGroupRequestData()
                .setGroupId(group)
                .setMemberId(joined.data().memberId())
                .setGenerationId(1),
            3)
        : joined.error();
  }

  private static JoinGroupRequestData joinRequest(String group, int metadataBytes) {
    JoinGroupRequestData request =
        new JoinGroupRequestData()
            .setGroupId(group)
            .setProtocolType("other")
            .setSessionTimeoutMs(600_000)
            .setRebalanceTimeoutMs(600_000);
    request
        .protocols()
        .add(new JoinGroupRequestProtocol().setName("p").setMetadata(new byte[metadataBytes]));
    return request;
  }

  InitProducerIdResponse init(String id) throws IOException {
    return (InitProducerIdResponse)
        call(
            new InitProducerIdRequestData().setTransactionalId(id).setTransactionTimeoutMs(600_000),
            4);
  }

  static MemoryRecords batch(long producerId, int sequence) {
    return MemoryRecords.withIdempotentRecords(
        Compression.NONE,
        producerId,
        (short) (producerId < 0 ? -1 : 0),
        sequence,
        new SimpleRecord(System.currentTimeMillis(), new byte[1]));
  }

  static FetchRequestData fetch(String topic, int partitions, int waitMs) {
    FetchTopic wanted = new FetchTopic().setTopic(topic);
    for (int i = 0; i < partitions; i++) {
      wanted.partitions().add(new FetchPartition().setPartition(i).setPartitionMaxBytes(1_000));
    }
    return new FetchRequestData().setMaxWaitMs(waitMs).setMinBytes(1).setTopics(List.of(wanted));
  }

  /** Adds the first partitions of the topic "wide" to a transaction. */
  Errors addPartitions(String id, InitProducerIdResponse granted, int partitions)
      throws IOException {
    AddPartitionsToTxnRequestData add =
        new AddPartitionsToTxnRequestData()
            .setV3AndBelowTransactionalId(id)
            .setV3AndBelowProducerId(granted.data().producerId())
            .setV3AndBelowProducerEpoch(granted.data().producerEpoch());
    add.v3AndBelowTopics()
        .add(
            new AddPartitionsToTxnTopic()
                .setName("wide")
                .setPartitions(IntStream.range(0, partitions).boxed().toList()));
    return error(add, 3);
  }

  /** Stores ten configs of this length. */
  Errors configure(String prefix, int chars) throws IOException {
    IncrementalAlterConfigsRequestData request = new IncrementalAlterConfigsRequestData();
    for (int i = 0; i < 10; i++) {
      AlterConfigsResource subscription =
          new AlterConfigsResource().setResourceType((byte) 16).setResourceName(prefix + "-" + i);
      subscription
          .configs()
          .add(new AlterableConfig().setName("metrics").setValue("m".repeat(chars)));
      request.resources().add(subscription);
    }
    return error(request, 1);
  }

  Errors subscribe(String group, List<String> topics) throws IOException {
    return error(
        new ConsumerGroupHeartbeatRequestData()
            .setGroupId(group)
            .setMemberId("member")
            .setRebalanceTimeoutMs(60_000)
            .setSubscribedTopicNames(topics)
            .setTopicPartitions(List.of()),
        1);
  }

  @Override
  public void close() throws IOException {
    wire.close();
  }
}
