package io.tidelog.simulation;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.requests.MetadataRequest;

/**
 * A consumer that starts again and again with one broker's address, and looks for new records in a
 * partition that is being written. The other clients get their metadata from the controller.
 */
final class Visitor extends Client {
  private static final short METADATA_VERSION = 12;
  private static final short LIST_OFFSETS_VERSION = 7;
  private static final long PAUSE_MS = 300;

  private final int bootstrap;
  private final History partition;
  private long knownEnd;

  Visitor(Simulation sim, int bootstrap, History partition) {
    super(sim);
    this.bootstrap = bootstrap;
    this.partition = partition;
  }

  void run() {
    waitsFor(partition);
    call(
        bootstrap,
        MetadataRequest.Builder.allTopics().build(METADATA_VERSION).data(),
        METADATA_VERSION,
        response -> described((MetadataResponseData) response.data()));
  }

  private void described(MetadataResponseData metadata) {
    MetadataResponsePartition state =
        metadata.topics().find(partition.topic.name()).partitions().get(partition.index);
    if (state.leaderId() < 0) {
      events.after(PAUSE_MS, this::run);
      return;
    }
    ListOffsetsPartition wanted =
        new ListOffsetsPartition()
            .setPartitionIndex(partition.index)
            .setCurrentLeaderEpoch(state.leaderEpoch())
            .setTimestamp(ListOffsetsRequest.LATEST_TIMESTAMP);
    ListOffsetsTopic topic =
        new ListOffsetsTopic().setName(partition.topic.name()).setPartitions(List.of(wanted));
    call(
        state.leaderId(),
        new ListOffsetsRequestData()
            .setReplicaId(ListOffsetsRequest.CONSUMER_REPLICA_ID)
            .setTopics(List.of(topic)),
        LIST_OFFSETS_VERSION,
        response -> {
          long end =
              ((ListOffsetsResponseData) response.data())
                  .topics()
                  .get(0)
                  .partitions()
                  .get(0)
                  .offset();
          if (end > knownEnd) {
            knownEnd = end;
            progressed(partition);
          }
          events.after(PAUSE_MS, this::run);
        });
  }

  private void call(int to, ApiMessage request, short version, Consumer<AbstractResponse> then) {
    CompletableFuture<?> unused =
        sim.network
            .send(null, to, request, version, TIMEOUT_MS)
            .response
            .whenComplete((response, failure) ->
                events.after(
                    failure == null ? 0 : PAUSE_MS,
                    failure == null ? () -> then.accept(response) : this::run));
  }
}
