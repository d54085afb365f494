package io.tidelog.coordinator.share;

import io.tidelog.replica.CombinedNode;
import io.tidelog.replica.Partition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.requests.ListOffsetsResponse;
import org.apache.kafka.server.share.persister.DeleteShareGroupStateParameters;
import org.apache.kafka.server.share.persister.DeleteShareGroupStateResult;
import org.apache.kafka.server.share.persister.InitializeShareGroupStateParameters;
import org.apache.kafka.server.share.persister.InitializeShareGroupStateResult;
import org.apache.kafka.server.share.persister.Persister;
import org.apache.kafka.server.share.persister.ReadShareGroupStateParameters;
import org.apache.kafka.server.share.persister.ReadShareGroupStateResult;
import org.apache.kafka.server.share.persister.ReadShareGroupStateSummaryParameters;
import org.apache.kafka.server.share.persister.ReadShareGroupStateSummaryResult;
import org.apache.kafka.server.share.persister.WriteShareGroupStateParameters;
import org.apache.kafka.server.share.persister.WriteShareGroupStateResult;
import org.apache.kafka.server.util.PartitionMetadataClient;

/**
 * What Kafka's group coordinator needs for share groups: to create, summarize and delete their
 * state, and the high watermarks for their lag. Kafka's own implementations always use the network.
 */
public final class GroupSide implements Persister, PartitionMetadataClient {
  private final CombinedNode node;
  private final Supplier<StateClient> state;

  GroupSide(CombinedNode node, Supplier<StateClient> state) {
    this.node = node;
    this.state = state;
  }

  @Override
  public CompletableFuture<InitializeShareGroupStateResult> initializeState(
      InitializeShareGroupStateParameters wanted) {
    return state.get().initialize(wanted);
  }

  @Override
  public CompletableFuture<DeleteShareGroupStateResult> deleteState(
      DeleteShareGroupStateParameters wanted) {
    return state.get().delete(wanted);
  }

  @Override
  public CompletableFuture<ReadShareGroupStateSummaryResult> readSummary(
      ReadShareGroupStateSummaryParameters wanted) {
    return state.get().summarize(wanted);
  }

  @Override
  public CompletableFuture<ReadShareGroupStateResult> readState(
      ReadShareGroupStateParameters wanted) {
    throw new UnsupportedOperationException("Only a share partition reads its state.");
  }

  @Override
  public CompletableFuture<WriteShareGroupStateResult> writeState(
      WriteShareGroupStateParameters wanted) {
    throw new UnsupportedOperationException("Only a share partition writes its state.");
  }

  @Override
  public Map<TopicPartition, CompletableFuture<OffsetResponse>> listLatestOffsets(
      Set<TopicPartition> names) {
    Map<TopicPartition, CompletableFuture<OffsetResponse>> results = new HashMap<>();
    Map<Integer, List<TopicPartition>> elsewhere = new HashMap<>();
    for (TopicPartition name : names) {
      Partition partition =
          node.cache()
              .find(name.topic())
              .flatMap(topic -> topic.partition(name.partition()))
              .orElse(null);
      int leader = partition == null ? -1 : partition.state().leader;
      if (node.cluster().isPresent() && leader >= 0 && leader != node.cache().node().nodeId()) {
        elsewhere.computeIfAbsent(leader, id -> new ArrayList<>()).add(name);
      } else {
        results.put(name, CompletableFuture.completedFuture(highWatermarkOf(partition)));
      }
    }
    elsewhere.forEach(
        (leader, partitions) -> {
          CompletableFuture<Map<TopicPartition, OffsetResponse>> response = ask(leader, partitions);
          OffsetResponse missing = failure(Errors.LEADER_NOT_AVAILABLE);
          for (TopicPartition name : partitions) {
            results.put(
                name,
                response.handle(
                    (all, failure) -> all == null ? missing : all.getOrDefault(name, missing)));
          }
        });
    return results;
  }

  private static OffsetResponse highWatermarkOf(Partition partition) {
    if (partition == null) {
      return failure(Errors.UNKNOWN_TOPIC_OR_PARTITION);
    }
    return partition.isLeader() && partition.isHighWatermarkCurrent()
        ? new OffsetResponse(partition.offsets().highWatermark(), Errors.NONE)
        : failure(Errors.LEADER_NOT_AVAILABLE);
  }

  private CompletableFuture<Map<TopicPartition, OffsetResponse>> ask(
      int leader, List<TopicPartition> partitions) {
    Map<TopicPartition, ListOffsetsPartition> wanted = new HashMap<>();
    for (TopicPartition name : partitions) {
      wanted.put(
          name,
          new ListOffsetsPartition()
              .setPartitionIndex(name.partition())
              .setTimestamp(ListOffsetsRequest.LATEST_TIMESTAMP));
    }
    return node.cluster()
        .orElseThrow()
        .sendForUser(
            leader,
            ListOffsetsRequest.Builder.forConsumer(true, IsolationLevel.READ_UNCOMMITTED)
                .setTargetTimes(ListOffsetsRequest.toListOffsetsTopics(wanted)))
        .thenApply(GroupSide::offsetsIn);
  }

  private static Map<TopicPartition, OffsetResponse> offsetsIn(AbstractResponse response) {
    Map<TopicPartition, OffsetResponse> offsets = new HashMap<>();
    for (var topic : ((ListOffsetsResponse) response).topics()) {
      for (var each : topic.partitions()) {
        offsets.put(
            new TopicPartition(topic.name(), each.partitionIndex()),
            new OffsetResponse(each.offset(), Errors.forCode(each.errorCode())));
      }
    }
    return offsets;
  }

  private static OffsetResponse failure(Errors error) {
    return new OffsetResponse(-1, error);
  }

  /** {@link ShareCoordination} owns all that could be stopped. */
  @Override
  public void stop() {}

  @Override
  public void close() {}
}
