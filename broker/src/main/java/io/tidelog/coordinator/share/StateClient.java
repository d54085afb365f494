package io.tidelog.coordinator.share;

import io.tidelog.coordinator.LazyCoordinator;
import io.tidelog.replica.CombinedNode;
import io.tidelog.storage.store.Surroundings;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.DeleteShareGroupStateRequestData;
import org.apache.kafka.common.message.DeleteShareGroupStateResponseData;
import org.apache.kafka.common.message.DeleteShareGroupStateResponseData.DeleteStateResult;
import org.apache.kafka.common.message.InitializeShareGroupStateRequestData;
import org.apache.kafka.common.message.InitializeShareGroupStateResponseData;
import org.apache.kafka.common.message.InitializeShareGroupStateResponseData.InitializeStateResult;
import org.apache.kafka.common.message.ReadShareGroupStateRequestData;
import org.apache.kafka.common.message.ReadShareGroupStateResponseData;
import org.apache.kafka.common.message.ReadShareGroupStateSummaryRequestData;
import org.apache.kafka.common.message.ReadShareGroupStateSummaryResponseData;
import org.apache.kafka.common.message.ReadShareGroupStateSummaryResponseData.ReadStateSummaryResult;
import org.apache.kafka.common.message.WriteShareGroupStateRequestData;
import org.apache.kafka.common.message.WriteShareGroupStateResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.server.share.persister.DeleteShareGroupStateParameters;
import org.apache.kafka.server.share.persister.DeleteShareGroupStateResult;
import org.apache.kafka.server.share.persister.GroupTopicPartitionData;
import org.apache.kafka.server.share.persister.InitializeShareGroupStateParameters;
import org.apache.kafka.server.share.persister.InitializeShareGroupStateResult;
import org.apache.kafka.server.share.persister.PartitionIdData;
import org.apache.kafka.server.share.persister.ReadShareGroupStateSummaryParameters;
import org.apache.kafka.server.share.persister.ReadShareGroupStateSummaryResult;
import org.apache.kafka.server.share.persister.TopicData;

/**
 * The client through which share partitions and the group coordinator call the share coordinators.
 * Thread-safe.
 */
final class StateClient {
  private final StateCalls<
          ReadShareGroupStateRequestData.PartitionData,
          ReadShareGroupStateResponseData.PartitionResult>
      reads;
  private final StateCalls<
          WriteShareGroupStateRequestData.PartitionData,
          WriteShareGroupStateResponseData.PartitionResult>
      writes;
  private final StateCalls<
          InitializeShareGroupStateRequestData.PartitionData,
          InitializeShareGroupStateResponseData.PartitionResult>
      initializations;
  private final StateCalls<
          DeleteShareGroupStateRequestData.PartitionData,
          DeleteShareGroupStateResponseData.PartitionResult>
      deletions;
  private final StateCalls<
          ReadShareGroupStateSummaryRequestData.PartitionData,
          ReadShareGroupStateSummaryResponseData.PartitionResult>
      summaries;

  StateClient(CombinedNode node, LazyCoordinator<RunningShareState> host, Surroundings around) {
    reads = new StateCalls<>(StateApi.READ, node, host, around);
    writes = new StateCalls<>(StateApi.WRITE, node, host, around);
    initializations = new StateCalls<>(StateApi.INITIALIZE, node, host, around);
    deletions = new StateCalls<>(StateApi.DELETE, node, host, around);
    summaries = new StateCalls<>(StateApi.SUMMARY, node, host, around);
  }

  CompletableFuture<ReadShareGroupStateResponseData.PartitionResult> read(
      String group, Uuid topicId, int partition, int leaderEpoch) {
    return reads.call(
        group,
        topicId,
        partition,
        new ReadShareGroupStateRequestData.PartitionData()
            .setPartition(partition)
            .setLeaderEpoch(leaderEpoch));
  }

  CompletableFuture<Errors> write(
      String group, Uuid topicId, WriteShareGroupStateRequestData.PartitionData state) {
    return writes
        .call(group, topicId, state.partition(), state)
        .thenApply(result -> Errors.forCode(result.errorCode()));
  }

  CompletableFuture<ReadShareGroupStateSummaryResponseData.PartitionResult> summary(
      String group, Uuid topicId, int partition) {
    var wanted = new ReadShareGroupStateSummaryRequestData.PartitionData().setPartition(partition);
    return summaries.call(group, topicId, partition, wanted);
  }

  /** Replaces the state with a start offset. */
  CompletableFuture<Errors> reset(
      String group, Uuid topicId, int partition, int stateEpoch, long start) {
    var state =
        new InitializeShareGroupStateRequestData.PartitionData()
            .setPartition(partition)
            .setStateEpoch(stateEpoch)
            .setStartOffset(start);
    return initializations
        .call(group, topicId, partition, state)
        .thenApply(result -> Errors.forCode(result.errorCode()));
  }

  CompletableFuture<InitializeShareGroupStateResult> initialize(
      InitializeShareGroupStateParameters wanted) {
    return callAll(
            initializations,
            wanted.groupTopicPartitionData(),
            each ->
                new InitializeShareGroupStateRequestData.PartitionData()
                    .setPartition(each.partition())
                    .setStateEpoch(each.stateEpoch())
                    .setStartOffset(each.startOffset()),
            (id, all) -> new InitializeStateResult().setTopicId(id).setPartitions(all))
        .thenApply(all ->
            InitializeShareGroupStateResult.from(
                new InitializeShareGroupStateResponseData().setResults(all)));
  }

  CompletableFuture<DeleteShareGroupStateResult> delete(DeleteShareGroupStateParameters wanted) {
    return callAll(
            deletions,
            wanted.groupTopicPartitionData(),
            each ->
                new DeleteShareGroupStateRequestData.PartitionData().setPartition(each.partition()),
            (id, all) -> new DeleteStateResult().setTopicId(id).setPartitions(all))
        .thenApply(all ->
            DeleteShareGroupStateResult.from(
                new DeleteShareGroupStateResponseData().setResults(all)));
  }

  CompletableFuture<ReadShareGroupStateSummaryResult> summarize(
      ReadShareGroupStateSummaryParameters wanted) {
    return callAll(
            summaries,
            wanted.groupTopicPartitionData(),
            each ->
                new ReadShareGroupStateSummaryRequestData.PartitionData()
                    .setPartition(each.partition())
                    .setLeaderEpoch(each.leaderEpoch()),
            (id, all) -> new ReadStateSummaryResult().setTopicId(id).setPartitions(all))
        .thenApply(all ->
            ReadShareGroupStateSummaryResult.from(
                new ReadShareGroupStateSummaryResponseData().setResults(all)));
  }

  /** Makes one call for each partition, and collects the results by topic. */
  private static <D extends PartitionIdData, P, R, T> CompletableFuture<List<T>> callAll(
      StateCalls<P, R> calls,
      GroupTopicPartitionData<D> wanted,
      Function<D, P> toRequest,
      BiFunction<Uuid, List<R>, T> toResult) {
    List<CompletableFuture<T>> topics = new ArrayList<>();
    for (TopicData<D> topic : wanted.topicsData()) {
      List<CompletableFuture<R>> partitions = new ArrayList<>();
      for (D each : topic.partitions()) {
        partitions.add(
            calls.call(wanted.groupId(), topic.topicId(), each.partition(), toRequest.apply(each)));
      }
      topics.add(allOf(partitions).thenApply(results -> toResult.apply(topic.topicId(), results)));
    }
    return allOf(topics);
  }

  static <T> CompletableFuture<List<T>> allOf(List<CompletableFuture<T>> futures) {
    return CompletableFuture.allOf(futures.toArray(CompletableFuture<?>[]::new))
        .thenApply(done -> futures.stream().map(CompletableFuture::join).toList());
  }
}
