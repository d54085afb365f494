package io.tidelog.replica;

import io.tidelog.controller.ClusterControl;
import io.tidelog.storage.runtime.Scheduler;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.requests.ListOffsetsResponse;

/** Reaches the leader of a partition, whichever broker that is. Thread-safe. */
public final class Leaders {
  /** Which connections a request takes. */
  public enum Lane {
    /** The node's own work, on which clients depend. */
    NODE,
    /** Work that a user has caused, or that is large. It delays nothing on the other lane. */
    USER
  }

  /** The id of a leader that is unknown. */
  public static final int NONE = -1;

  private final MetadataCache cache;

  /** Null on a single node. */
  private final ClusterControl cluster;

  private final Scheduler scheduler;

  Leaders(MetadataCache cache, ClusterControl cluster, Scheduler scheduler) {
    this.cache = cache;
    this.cluster = cluster;
    this.scheduler = scheduler;
  }

  /** The other broker that leads a partition now; {@link #NONE} if this one or none does. */
  public int otherLeaderOf(String topic, int index) {
    return find(topic, index).map(this::otherLeaderOf).orElse(NONE);
  }

  private int otherLeaderOf(Partition partition) {
    int leader = partition.state().leader;
    return cluster == null || leader == cache.node().nodeId() ? NONE : leader;
  }

  private Optional<Partition> find(String topic, int index) {
    return cache.find(topic).flatMap(found -> found.partition(index));
  }

  /**
   * The current leader of a partition.
   *
   * @throws org.apache.kafka.common.errors.RetriableException there is none
   */
  public PartitionLeader of(Topic topic, int index, Lane lane) {
    Partition partition =
        topic.partition(index).orElseThrow(Errors.UNKNOWN_TOPIC_OR_PARTITION::exception);
    if (partition.isLeader()) {
      return new LocalLeader(partition, scheduler);
    }
    int leader = otherLeaderOf(partition);
    if (leader == NONE) {
      throw Errors.LEADER_NOT_AVAILABLE.exception(topic.name() + "-" + index + " has no leader.");
    }
    return new OtherLeader(request -> send(leader, request, lane), topic, partition);
  }

  /** Sends a request to another broker, once. */
  public CompletableFuture<AbstractResponse> send(
      int brokerId, AbstractRequest.Builder<?> request, Lane lane) {
    return lane == Lane.NODE
        ? cluster.sendToBroker(brokerId, request)
        : cluster.sendForUser(brokerId, request);
  }

  /**
   * The high watermarks of partitions, with one request to each other leader. A result fails with
   * Kafka's exception for its error. Cancelling one cancels its request.
   */
  public Map<TopicPartition, CompletableFuture<Long>> highWatermarks(
      Collection<TopicPartition> names, Lane lane) {
    return offsets(names, ListOffsetsRequest.LATEST_TIMESTAMP, lane);
  }

  /** Like {@link #highWatermarks}, for the log start offsets. */
  public Map<TopicPartition, CompletableFuture<Long>> startOffsets(
      Collection<TopicPartition> names, Lane lane) {
    return offsets(names, ListOffsetsRequest.EARLIEST_TIMESTAMP, lane);
  }

  private Map<TopicPartition, CompletableFuture<Long>> offsets(
      Collection<TopicPartition> names, long timestamp, Lane lane) {
    Map<TopicPartition, CompletableFuture<Long>> results = new HashMap<>();
    Map<Integer, Map<TopicPartition, ListOffsetsPartition>> elsewhere = new TreeMap<>();
    for (TopicPartition name : names) {
      Partition partition = find(name.topic(), name.partition()).orElse(null);
      int leader = partition == null ? NONE : otherLeaderOf(partition);
      if (leader == NONE) {
        results.put(name, offsetOf(partition, timestamp));
      } else {
        elsewhere
            .computeIfAbsent(leader, first -> new HashMap<>())
            .put(
                name,
                new ListOffsetsPartition()
                    .setPartitionIndex(name.partition())
                    .setTimestamp(timestamp));
      }
    }
    elsewhere.forEach((leader, wanted) -> ask(leader, wanted, lane, results));
    return results;
  }

  private static CompletableFuture<Long> offsetOf(Partition local, long timestamp) {
    if (local != null && local.isLeader() && local.isHighWatermarkCurrent()) {
      return CompletableFuture.completedFuture(
          timestamp == ListOffsetsRequest.LATEST_TIMESTAMP
              ? local.offsets().highWatermark()
              : local.offsets().start());
    }
    Errors error = local == null ? Errors.UNKNOWN_TOPIC_OR_PARTITION : Errors.LEADER_NOT_AVAILABLE;
    return CompletableFuture.failedFuture(error.exception());
  }

  private void ask(
      int leader,
      Map<TopicPartition, ListOffsetsPartition> wanted,
      Lane lane,
      Map<TopicPartition, CompletableFuture<Long>> results) {
    CompletableFuture<AbstractResponse> sent =
        send(
            leader,
            ListOffsetsRequest.Builder.forConsumer(true, IsolationLevel.READ_UNCOMMITTED)
                .setTargetTimes(ListOffsetsRequest.toListOffsetsTopics(wanted)),
            lane);
    Map<TopicPartition, CompletableFuture<Long>> own = new HashMap<>();
    for (TopicPartition name : wanted.keySet()) {
      CompletableFuture<Long> result = new CompletableFuture<>();
      CompletableFuture<?> unused = result.whenComplete((offset, failure) -> sent.cancel(false));
      own.put(name, result);
    }
    results.putAll(own);
    CompletableFuture<?> unused =
        sent.thenAccept(response -> complete(own, (ListOffsetsResponse) response))
            .whenComplete((done, failure) ->
                own.values()
                    .forEach(rest ->
                        rest.completeExceptionally(Errors.LEADER_NOT_AVAILABLE.exception())));
  }

  private static void complete(
      Map<TopicPartition, CompletableFuture<Long>> results, ListOffsetsResponse response) {
    for (var topic : response.topics()) {
      for (var each : topic.partitions()) {
        CompletableFuture<Long> result =
            results.get(new TopicPartition(topic.name(), each.partitionIndex()));
        if (each.errorCode() == Errors.NONE.code()) {
          result.complete(each.offset());
        } else {
          result.completeExceptionally(Errors.forCode(each.errorCode()).exception());
        }
      }
    }
  }
}
