package io.tidelog.tiered.metadata;

import static io.tidelog.tiered.metadata.MetadataRecords.TOPIC;

import io.tidelog.controller.ClusterControl;
import io.tidelog.replica.Partition;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.Uuid;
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

/**
 * A metadata partition that another broker leads. It may be Kafka, so these are client requests.
 */
record OtherLeader(ClusterControl control, Uuid topicId, Partition partition)
    implements MetadataLeader {
  private static final int PRODUCE_TIMEOUT_MS = 5_000;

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
    return send(ListOffsetsRequest.Builder.forConsumer(true, IsolationLevel.READ_UNCOMMITTED)
            .setTargetTimes(
                List.of(new ListOffsetsTopic().setName(TOPIC).setPartitions(List.of(wanted)))))
        .thenApply(
            response -> {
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
    request.topics().add(new FetchTopic().setTopicId(topicId).setPartitions(List.of(wanted)));
    return send(new FetchRequest.SimpleBuilder(request))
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
  public CompletableFuture<Void> append(MemoryRecords batch) {
    ProduceRequestData request =
        new ProduceRequestData().setAcks((short) -1).setTimeoutMs(PRODUCE_TIMEOUT_MS);
    request
        .topicData()
        .add(
            new TopicProduceData()
                .setName(TOPIC)
                .setTopicId(topicId)
                .setPartitionData(
                    List.of(
                        new PartitionProduceData().setIndex(partition.index()).setRecords(batch))));
    return send(ProduceRequest.builder(request))
        .thenAccept(
            response -> {
              PartitionProduceResponse result =
                  ((ProduceResponse) response)
                      .data()
                      .responses()
                      .iterator()
                      .next()
                      .partitionResponses()
                      .get(0);
              Errors.forCode(result.errorCode()).maybeThrow();
            });
  }

  private CompletableFuture<AbstractResponse> send(AbstractRequest.Builder<?> request) {
    return control.sendToBroker(partition.state().leader, request);
  }
}
