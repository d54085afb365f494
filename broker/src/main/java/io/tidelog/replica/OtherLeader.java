package io.tidelog.replica;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.requests.ListOffsetsResponse;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.common.requests.ProduceResponse;

/** A partition that another broker leads. That may be Kafka, so these are client requests. */
record OtherLeader(
    Function<AbstractRequest.Builder<?>, CompletableFuture<AbstractResponse>> network,
    Topic topic,
    Partition partition)
    implements PartitionLeader {
  /** A new leader returns an error until its high watermark has reached its own epoch. */
  @Override
  public CompletableFuture<Long> committedEnd() {
    return listOffset(ListOffsetsRequest.LATEST_TIMESTAMP);
  }

  private CompletableFuture<Long> listOffset(long timestamp) {
    ListOffsetsPartition wanted =
        new ListOffsetsPartition()
            .setPartitionIndex(partition.index())
            .setCurrentLeaderEpoch(partition.state().leaderEpoch)
            .setTimestamp(timestamp);
    return network
        .apply(
            ListOffsetsRequest.Builder.forConsumer(true, IsolationLevel.READ_UNCOMMITTED)
                .setTargetTimes(
                    List.of(
                        new ListOffsetsTopic()
                            .setName(topic.name())
                            .setPartitions(List.of(wanted)))))
        .thenApply(response -> {
          ListOffsetsPartitionResponse result =
              ((ListOffsetsResponse) response).topics().get(0).partitions().get(0);
          Errors.forCode(result.errorCode()).maybeThrow();
          return result.offset();
        });
  }

  @Override
  public CompletableFuture<Read> read(long offset, int maxBytes) {
    FetchPartition wanted =
        new FetchPartition()
            .setPartition(partition.index())
            .setCurrentLeaderEpoch(partition.state().leaderEpoch)
            .setFetchOffset(offset)
            .setPartitionMaxBytes(maxBytes);
    FetchRequestData request = new FetchRequestData().setMaxBytes(maxBytes);
    request.topics().add(new FetchTopic().setTopicId(topic.id()).setPartitions(List.of(wanted)));
    return network
        .apply(new FetchRequest.SimpleBuilder(request))
        .thenCompose(response -> fetched(offset, (FetchResponse) response));
  }

  private CompletableFuture<Read> fetched(long offset, FetchResponse response) {
    response.error().maybeThrow();
    FetchResponseData.PartitionData result = response.data().responses().get(0).partitions().get(0);
    if (result.errorCode() == Errors.OFFSET_OUT_OF_RANGE.code()) {
      return listOffset(ListOffsetsRequest.EARLIEST_TIMESTAMP)
          .thenApply(start -> new Read(Math.max(offset, start), MemoryRecords.EMPTY));
    }
    Errors.forCode(result.errorCode()).maybeThrow();
    return CompletableFuture.completedFuture(
        new Read(offset, (MemoryRecords) FetchResponse.recordsOrFail(result)));
  }

  @Override
  public CompletableFuture<Void> append(MemoryRecords batch, int timeoutMs) {
    ProduceRequestData request =
        new ProduceRequestData().setAcks((short) -1).setTimeoutMs(timeoutMs);
    request
        .topicData()
        .add(
            new TopicProduceData()
                .setName(topic.name())
                .setTopicId(topic.id())
                .setPartitionData(
                    List.of(
                        new PartitionProduceData().setIndex(partition.index()).setRecords(batch))));
    return network
        .apply(ProduceRequest.builder(request))
        .thenAccept(response -> {
          PartitionProduceResponse result =
              ((ProduceResponse) response)
                  .data()
                  .responses()
                  .iterator()
                  .next()
                  .partitionResponses()
                  .get(0);
          Errors error = Errors.forCode(result.errorCode());
          if (error != Errors.NONE) {
            throw error.exception(
                "Broker %d returned %s for %s-%d.%s"
                    .formatted(
                        partition.state().leader,
                        error,
                        topic.name(),
                        partition.index(),
                        error == Errors.TOPIC_AUTHORIZATION_FAILED
                            ? " Allow the brokers' principal to write to the topic."
                            : ""));
          }
        });
  }
}
