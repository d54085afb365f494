package io.tidelog.metrics.snapshot;

import io.tidelog.controller.ClusterControl;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsTopicResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.requests.ListOffsetsResponse;

/**
 * Asks other brokers for offsets, all at once, and waits at most a second. The results are by
 * broker id. They lack a broker that did not respond, and a partition with an error.
 */
final class RemoteOffsets {
  private static final long MAX_WAIT_MS = 1_000;

  private RemoteOffsets() {}

  /** The high watermarks of partitions that these brokers lead. */
  static Map<Integer, Map<TopicPartition, Long>> highWatermarks(
      ClusterControl cluster, Map<Integer, List<TopicPartition>> wanted)
      throws InterruptedException {
    Map<Integer, CompletableFuture<AbstractResponse>> responses = new HashMap<>();
    wanted.forEach(
        (id, partitions) -> {
          Map<TopicPartition, ListOffsetsPartition> targets = new HashMap<>();
          partitions.forEach(name -> targets.put(name, latest(name)));
          responses.put(
              id,
              cluster.sendToBroker(
                  id,
                  ListOffsetsRequest.Builder.forConsumer(false, IsolationLevel.READ_UNCOMMITTED)
                      .setTargetTimes(ListOffsetsRequest.toListOffsetsTopics(targets))));
        });
    await(responses.values());
    Map<Integer, Map<TopicPartition, Long>> offsets = new HashMap<>();
    responses.forEach(
        (id, response) -> {
          if (!response.isCompletedExceptionally()) {
            offsets.put(id, offsetsOf((ListOffsetsResponse) response.join()));
          }
        });
    return offsets;
  }

  private static ListOffsetsPartition latest(TopicPartition name) {
    return new ListOffsetsPartition()
        .setPartitionIndex(name.partition())
        .setTimestamp(ListOffsetsRequest.LATEST_TIMESTAMP);
  }

  private static void await(Collection<CompletableFuture<AbstractResponse>> responses)
      throws InterruptedException {
    try {
      CompletableFuture.allOf(responses.toArray(CompletableFuture<?>[]::new))
          .get(MAX_WAIT_MS, TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException someAreUnknown) {
      responses.forEach(response -> response.cancel(false));
    }
  }

  private static Map<TopicPartition, Long> offsetsOf(ListOffsetsResponse response) {
    Map<TopicPartition, Long> offsets = new HashMap<>();
    for (ListOffsetsTopicResponse topic : response.topics()) {
      for (ListOffsetsPartitionResponse partition : topic.partitions()) {
        if (partition.errorCode() == Errors.NONE.code()) {
          offsets.put(
              new TopicPartition(topic.name(), partition.partitionIndex()), partition.offset());
        }
      }
    }
    return offsets;
  }
}
