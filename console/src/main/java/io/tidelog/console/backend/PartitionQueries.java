package io.tidelog.console.backend;

import io.tidelog.console.backend.Measures.Measure;
import io.tidelog.console.backend.PartitionData.OpenTransaction;
import io.tidelog.replica.Partition;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeProducersResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListOffsetsRequest;

/** Asks brokers about partitions, all at once. A result lacks the partitions that are unknown. */
final class PartitionQueries {
  private static final int LIST_OFFSETS_VERSION = 7;

  /** A search reads the disk, and a broker has a timeout for each request. */
  private static final int SEARCHES_PER_REQUEST = 200;

  private final Nodes nodes;

  private interface OnOffset {
    void accept(int node, TopicPartition name, ListOffsetsPartitionResponse result);
  }

  PartitionQueries(Nodes nodes) {
    this.nodes = nodes;
  }

  /** Adds what the leaders report. */
  void measure(Collection<TopicPartition> partitions, Set<Measure> wanted, Measures measures) {
    Nodes.Round round = nodes.round(Nodes.QUERY_MS);
    for (var led : nodes.byLeader(partitions, Function.identity()).entrySet()) {
      for (Measure measure : wanted) {
        Map<TopicPartition, Long> known = measures.all(measure);
        if (measure == Measure.SIZE) {
          askForSizes(round, led.getKey(), led.getValue(), known);
          continue;
        }
        long timestamp =
            measure == Measure.START
                ? ListOffsetsRequest.EARLIEST_TIMESTAMP
                : ListOffsetsRequest.LATEST_TIMESTAMP;
        IsolationLevel isolation =
            measure == Measure.STABLE
                ? IsolationLevel.READ_COMMITTED
                : IsolationLevel.READ_UNCOMMITTED;
        askForOffsets(
            round,
            led.getKey(),
            request(led.getValue(), timestamp).setIsolationLevel(isolation.id()),
            (node, name, result) -> {
              if (nodes.succeeded(node, result.errorCode())) {
                known.put(name, result.offset());
              }
            });
      }
    }
    round.await();
  }

  private void askForSizes(
      Nodes.Round round, int node, List<TopicPartition> names, Map<TopicPartition, Long> sizes) {
    var request = new DescribeLogDirsRequestData();
    byTopic(names)
        .forEach((topic, indexes) ->
            request
                .topics()
                .add(
                    new DescribeLogDirsRequestData.DescribableLogDirTopic()
                        .setTopic(topic)
                        .setPartitions(indexes)));
    round.send(
        node,
        request,
        4,
        DescribeLogDirsResponseData.class,
        (id, response) -> {
          if (nodes.succeeded(id, response.errorCode())) {
            for (var directory : response.results()) {
              for (var topic : directory.topics()) {
                topic.partitions().stream()
                    .filter(one -> !one.isFutureKey())
                    .forEach(one ->
                        sizes.put(
                            new TopicPartition(topic.name(), one.partitionIndex()),
                            one.partitionSize()));
              }
            }
          }
        });
  }

  /**
   * Searches at the leaders. The offset of a result is -1 if no record is that new.
   *
   * @param timestamp a time, or MAX_TIMESTAMP
   * @param isNeeded whether an error makes the leader missing
   */
  Map<TopicPartition, ListOffsetsPartitionResponse> search(
      Collection<TopicPartition> partitions, long timestamp, boolean isNeeded) {
    Map<TopicPartition, ListOffsetsPartitionResponse> found = new HashMap<>();
    Nodes.Round round = nodes.round(Nodes.READ_MS);
    for (var led : nodes.byLeader(partitions, Function.identity()).entrySet()) {
      List<TopicPartition> all = led.getValue();
      for (int from = 0; from < all.size(); from += SEARCHES_PER_REQUEST) {
        askForOffsets(
            round,
            led.getKey(),
            request(
                all.subList(from, Math.min(all.size(), from + SEARCHES_PER_REQUEST)), timestamp),
            (node, name, result) -> {
              if (isNeeded ? nodes.succeeded(node, result.errorCode()) : isValid(result)) {
                found.put(name, result);
              }
            });
      }
    }
    round.await();
    return found;
  }

  /**
   * The log end offsets of the replicas, by partition and broker id. A leader knows those of its
   * followers from their last fetch. Other replicas are asked.
   */
  Map<Integer, Map<Integer, Long>> logEnds(String topic, Collection<Integer> indexes) {
    Map<Integer, Map<Integer, Long>> ends = new HashMap<>();
    Map<Integer, List<TopicPartition>> remote = new HashMap<>();
    for (int index : indexes) {
      Map<Integer, Long> known = new HashMap<>();
      ends.put(index, known);
      TopicPartition name = new TopicPartition(topic, index);
      Partition partition = nodes.partition(name).orElse(null);
      if (partition == null) {
        continue;
      }
      partition.followers().stream()
          .filter(follower -> follower.endOffset() >= 0)
          .forEach(follower -> known.put(follower.replicaId(), follower.endOffset()));
      if (partition.isLocal()) {
        known.put(nodes.self(), partition.log().view().end());
      }
      for (int id : partition.state().replicas) {
        if (!known.containsKey(id) && id != nodes.self() && Nodes.isAlive(nodes.cache(), id)) {
          remote.computeIfAbsent(id, first -> new ArrayList<>()).add(name);
        }
      }
    }
    Nodes.Round round = nodes.round(Nodes.QUERY_MS);
    remote.forEach((id, names) ->
        askForOffsets(
            round,
            id,
            request(names, ListOffsetsRequest.LATEST_TIMESTAMP)
                .setReplicaId(ListOffsetsRequest.DEBUGGING_REPLICA_ID),
            (node, name, result) -> {
              if (isValid(result)) {
                ends.get(name.partition()).put(node, result.offset());
              }
            }));
    round.await();
    return ends;
  }

  private static boolean isValid(ListOffsetsPartitionResponse result) {
    return result.errorCode() == Errors.NONE.code();
  }

  private static ListOffsetsRequestData request(List<TopicPartition> names, long timestamp) {
    var request = new ListOffsetsRequestData().setReplicaId(ListOffsetsRequest.CONSUMER_REPLICA_ID);
    byTopic(names)
        .forEach((name, indexes) -> {
          ListOffsetsTopic topic = new ListOffsetsTopic().setName(name);
          for (int index : indexes) {
            topic
                .partitions()
                .add(new ListOffsetsPartition().setPartitionIndex(index).setTimestamp(timestamp));
          }
          request.topics().add(topic);
        });
    return request;
  }

  private static void askForOffsets(
      Nodes.Round round, int node, ListOffsetsRequestData request, OnOffset onOffset) {
    round.send(
        node,
        request,
        LIST_OFFSETS_VERSION,
        ListOffsetsResponseData.class,
        (id, response) -> {
          for (var topic : response.topics()) {
            for (var result : topic.partitions()) {
              onOffset.accept(
                  id, new TopicPartition(topic.name(), result.partitionIndex()), result);
            }
          }
        });
  }

  /** Asks the leaders. */
  Map<TopicPartition, List<OpenTransaction>> openTransactions(
      Collection<TopicPartition> partitions) {
    Map<TopicPartition, List<OpenTransaction>> open = new HashMap<>();
    Nodes.Round round = nodes.round(Nodes.QUERY_MS);
    for (var led : nodes.byLeader(partitions, Function.identity()).entrySet()) {
      var request = new DescribeProducersRequestData();
      byTopic(led.getValue())
          .forEach((topic, indexes) ->
              request
                  .topics()
                  .add(
                      new DescribeProducersRequestData.TopicRequest()
                          .setName(topic)
                          .setPartitionIndexes(indexes)));
      round.send(
          led.getKey(),
          request,
          0,
          DescribeProducersResponseData.class,
          (node, response) -> {
            for (var topic : response.topics()) {
              for (var result : topic.partitions()) {
                if (nodes.succeeded(node, result.errorCode())) {
                  open.put(new TopicPartition(topic.name(), result.partitionIndex()), open(result));
                }
              }
            }
          });
    }
    round.await();
    return open;
  }

  private static List<OpenTransaction> open(
      DescribeProducersResponseData.PartitionResponse partition) {
    return partition.activeProducers().stream()
        .filter(producer -> producer.currentTxnStartOffset() >= 0)
        .map(producer ->
            new OpenTransaction(
                producer.producerId(),
                producer.producerEpoch(),
                producer.currentTxnStartOffset(),
                producer.lastTimestamp()))
        .toList();
  }

  private static Map<String, List<Integer>> byTopic(List<TopicPartition> names) {
    return names.stream()
        .collect(
            Collectors.groupingBy(
                TopicPartition::topic,
                Collectors.mapping(TopicPartition::partition, Collectors.toList())));
  }
}
