package io.tidelog.cluster.fetch;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsTopicResponse;
import org.apache.kafka.common.protocol.Errors;

/** Asks a leader where the logs of some partitions begin or end. */
final class LeaderOffsets {
  /** Every KRaft broker supports it. */
  private static final short VERSION = 7;

  private final Node leader;
  private final int nodeId;
  private final Map<TopicPartition, FollowedPartition> partitions = new HashMap<>();
  private final Map<FollowedPartition, Errors> errors = new HashMap<>();

  LeaderOffsets(Node leader, int nodeId, List<FollowedPartition> partitions) {

    this.leader = leader;
    this.nodeId = nodeId;
    partitions.forEach(
        each -> this.partitions.put(new TopicPartition(each.topic, each.key.index()), each));
  }

  /** Requests the offsets for a special timestamp. A partition with an error has none. */
  Fetcher.Call at(long timestamp, Function<Map<FollowedPartition, Long>, Fetcher.Step> then) {
    return new Fetcher.Call(
        leader,
        request(timestamp),
        VERSION,
        () -> false,
        response -> then.apply(offsetsIn((ListOffsetsResponseData) response)));
  }

  private Map<FollowedPartition, Long> offsetsIn(ListOffsetsResponseData response) {
    Map<FollowedPartition, Long> offsets = new HashMap<>();
    for (ListOffsetsTopicResponse topic : response.topics()) {
      for (ListOffsetsPartitionResponse found : topic.partitions()) {
        FollowedPartition partition =
            partitions.get(new TopicPartition(topic.name(), found.partitionIndex()));
        if (found.errorCode() == Errors.NONE.code() && found.offset() >= 0) {
          offsets.put(partition, found.offset());
        } else {
          errors.put(partition, Errors.forCode(found.errorCode()));
        }
      }
    }
    return offsets;
  }

  private ListOffsetsRequestData request(long timestamp) {
    Map<String, ListOffsetsTopic> topics = new HashMap<>();
    for (FollowedPartition partition : partitions.values()) {
      topics
          .computeIfAbsent(partition.topic, name -> new ListOffsetsTopic().setName(name))
          .partitions()
          .add(
              new ListOffsetsPartition()
                  .setPartitionIndex(partition.key.index())
                  .setCurrentLeaderEpoch(partition.follower.leaderEpoch())
                  .setTimestamp(timestamp));
    }
    return new ListOffsetsRequestData()
        .setReplicaId(nodeId)
        .setTopics(List.copyOf(topics.values()));
  }

  Errors errorOf(FollowedPartition partition) {
    return errors.getOrDefault(partition, Errors.UNKNOWN_SERVER_ERROR);
  }
}
