package io.tidelog.cluster.fetch;

import io.tidelog.cluster.fetch.FollowedPartition.Key;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchRequestData.ForgottenTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchMetadata;

/**
 * The follower's side of an incremental fetch session. A request costs time only for the partitions
 * that changed, whereas Kafka's FetchSessionHandler compares all of them. For one thread.
 */
final class FetchSession {
  /** Those that have waited longest for records come first, in case the response is full. */
  static final Comparator<FollowedPartition> FAIR_ORDER =
      Comparator.comparingLong(partition -> partition.servedIn);

  private final Map<Key, FollowedPartition> members = new LinkedHashMap<>();
  private final Set<FollowedPartition> changed = new LinkedHashSet<>();
  private final Set<Key> forgotten = new HashSet<>();
  private int id = FetchMetadata.INVALID_SESSION_ID;
  private int epoch = FetchMetadata.INITIAL_EPOCH;

  boolean isEmpty() {
    return members.isEmpty();
  }

  Collection<FollowedPartition> members() {
    return members.values();
  }

  /** Null unless the partition is being fetched. */
  FollowedPartition member(Uuid topicId, int index) {
    return members.get(new Key(topicId, index));
  }

  boolean contains(FollowedPartition partition) {
    return partition.equals(members.get(partition.key));
  }

  /** Adds a partition, or notes that its position has changed. */
  void put(FollowedPartition partition) {
    members.put(partition.key, partition);
    changed.add(partition);
    if (forgotten.remove(partition.key)) {
      // The leader still has it, and would not repeat a high watermark that it has sent.
      restart();
    }
  }

  void remove(FollowedPartition partition) {
    if (members.remove(partition.key, partition)) {
      changed.remove(partition);
      forgotten.add(partition.key);
    }
  }

  /** Makes the next request a full one, which also closes the leader's old session. */
  void restart() {
    epoch = FetchMetadata.INITIAL_EPOCH;
  }

  /** Fills in the session and its partitions. Then comes {@link #accept} or {@link #restart}. */
  void fill(FetchRequestData request, int partitionBytes) {
    request.setSessionId(id).setSessionEpoch(epoch);
    if (epoch == FetchMetadata.INITIAL_EPOCH) {
      List<FollowedPartition> all = new ArrayList<>(members.values());
      all.sort(FAIR_ORDER);
      addTopics(request, all, partitionBytes);
    } else {
      addTopics(request, changed, partitionBytes);
      addForgotten(request);
    }
    changed.clear();
    forgotten.clear();
  }

  private static void addTopics(
      FetchRequestData request, Collection<FollowedPartition> partitions, int partitionBytes) {
    FetchTopic topic = null;
    for (FollowedPartition partition : partitions) {
      if (topic == null || !topic.topicId().equals(partition.key.topicId())) {
        topic = new FetchTopic().setTopicId(partition.key.topicId());
        request.topics().add(topic);
      }
      topic
          .partitions()
          .add(
              new FetchPartition()
                  .setPartition(partition.key.index())
                  .setCurrentLeaderEpoch(partition.follower.leaderEpoch())
                  .setFetchOffset(partition.fetchOffset)
                  .setLastFetchedEpoch(partition.lastFetchedEpoch)
                  .setLogStartOffset(partition.logStartOffset)
                  .setPartitionMaxBytes(partitionBytes));
    }
  }

  private void addForgotten(FetchRequestData request) {
    if (forgotten.isEmpty()) {
      return;
    }
    Map<Uuid, ForgottenTopic> topics = new HashMap<>();
    for (Key key : forgotten) {
      topics
          .computeIfAbsent(key.topicId(), topicId -> new ForgottenTopic().setTopicId(topicId))
          .partitions()
          .add(key.index());
    }
    request.forgottenTopicsData().addAll(topics.values());
  }

  /** Moves on after a response. A leader without capacity for a session gets full requests. */
  void accept(FetchResponseData response) {
    if (response.errorCode() == Errors.NONE.code()) {
      id = response.sessionId();
      epoch =
          id == FetchMetadata.INVALID_SESSION_ID
              ? FetchMetadata.INITIAL_EPOCH
              : FetchMetadata.nextEpoch(epoch);
      return;
    }
    if (response.errorCode() == Errors.FETCH_SESSION_ID_NOT_FOUND.code()) {
      id = FetchMetadata.INVALID_SESSION_ID;
    }
    restart();
  }
}
