package io.tidelog.coordinator.share;

import io.tidelog.replica.CombinedNode;
import io.tidelog.replica.Leaders;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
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
 * Serves Kafka's group coordinator for share groups. It creates, summarizes and deletes their
 * state, and reads the high watermarks for their lag. Kafka's own implementations always use the
 * network.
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
    node.leaders()
        .highWatermarks(names, Leaders.Lane.USER)
        .forEach((name, offset) -> results.put(name, offset.handle(GroupSide::response)));
    return results;
  }

  private static OffsetResponse response(Long offset, Throwable failure) {
    return failure == null
        ? new OffsetResponse(offset, Errors.NONE)
        : new OffsetResponse(-1, Errors.forException(failure));
  }

  /** {@link ShareCoordination} owns all that could be stopped. */
  @Override
  public void stop() {}

  @Override
  public void close() {}
}
