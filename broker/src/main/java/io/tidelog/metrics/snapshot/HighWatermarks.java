package io.tidelog.metrics.snapshot;

import io.tidelog.controller.ClusterControl;
import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.Partition;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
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
 * One reading of the high watermarks of partitions in a cluster. It asks their leaders, because a
 * local follower may be far behind. Not thread-safe. Internal: not part of the released API.
 */
public final class HighWatermarks {
  private static final long MAX_WAIT_MS = 1_000;

  private final MetadataCache cache;
  private final ClusterControl cluster;
  private final Set<TopicPartition> asked = new HashSet<>();
  private final Map<TopicPartition, Long> known = new HashMap<>();

  /** These brokers are not asked again, so that each delays the reading only once. */
  private final Set<Integer> silent = new HashSet<>();

  public HighWatermarks(MetadataCache cache, ClusterControl cluster) {
    this.cache = cache;
    this.cluster = cluster;
  }

  /** Reads those of these partitions that it has not read before. Waits at most a second. */
  public void read(Collection<TopicPartition> partitions) throws InterruptedException {
    Map<Integer, Map<TopicPartition, ListOffsetsPartition>> byLeader = new HashMap<>();
    for (TopicPartition name : partitions) {
      Partition partition =
          cache.find(name.topic()).flatMap(topic -> topic.partition(name.partition())).orElse(null);
      if (partition == null || !asked.add(name)) {
        continue;
      }
      int leaderId = partition.leaderId(cache.node().nodeId());
      if (partition.isLeader()) {
        if (partition.leader().isHighWatermarkCurrent()) {
          known.put(name, partition.log().view().highWatermark());
        }
      } else if (leaderId >= 0 && !silent.contains(leaderId)) {
        byLeader.computeIfAbsent(leaderId, first -> new HashMap<>()).put(name, latest(name));
      }
    }
    Map<Integer, CompletableFuture<AbstractResponse>> responses = new HashMap<>();
    byLeader.forEach((id, wanted) -> responses.put(id, cluster.sendToBroker(id, request(wanted))));
    await(responses.values());
    responses.forEach(this::collect);
  }

  private static ListOffsetsPartition latest(TopicPartition name) {
    return new ListOffsetsPartition()
        .setPartitionIndex(name.partition())
        .setTimestamp(ListOffsetsRequest.LATEST_TIMESTAMP);
  }

  private static ListOffsetsRequest.Builder request(
      Map<TopicPartition, ListOffsetsPartition> wanted) {
    return ListOffsetsRequest.Builder.forConsumer(false, IsolationLevel.READ_UNCOMMITTED)
        .setTargetTimes(ListOffsetsRequest.toListOffsetsTopics(wanted));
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

  private void collect(int brokerId, CompletableFuture<AbstractResponse> response) {
    if (response.isCompletedExceptionally()) {
      silent.add(brokerId);
      return;
    }
    for (ListOffsetsTopicResponse topic : ((ListOffsetsResponse) response.join()).topics()) {
      for (ListOffsetsPartitionResponse partition : topic.partitions()) {
        if (partition.errorCode() == Errors.NONE.code()) {
          known.put(
              new TopicPartition(topic.name(), partition.partitionIndex()), partition.offset());
        }
      }
    }
  }

  /** Empty if the partition has no leader, or its leader did not report it. */
  public OptionalLong of(TopicPartition partition) {
    Long offset = known.get(partition);
    return offset == null ? OptionalLong.empty() : OptionalLong.of(offset);
  }
}
