package io.tidelog.handler;

import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestFaults;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.DescribeProducersRequestData.TopicRequest;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.requests.ConsumerGroupDescribeRequest;
import org.apache.kafka.common.requests.DeleteRecordsRequest;
import org.apache.kafka.common.requests.DescribeGroupsRequest;
import org.apache.kafka.common.requests.DescribeProducersRequest;
import org.apache.kafka.common.requests.DescribeShareGroupOffsetsRequest;
import org.apache.kafka.common.requests.DescribeTransactionsRequest;
import org.apache.kafka.common.requests.OffsetFetchRequest;
import org.apache.kafka.common.requests.ShareGroupDescribeRequest;
import org.apache.kafka.common.requests.StreamsGroupDescribeRequest;

/**
 * Rejects a request that names one group, transactional id or partition again and again. These APIs
 * return stored state or sync a file for each mention, so a small request could otherwise fill the
 * heap or occupy the disk.
 */
final class RepeatedEntries {
  /** Kafka responds to every mention, so an accidental duplicate must keep working. */
  static final int MAX_MENTIONS = 3;

  private final Map<Object, Integer> mentions = new HashMap<>();

  /**
   * Comparable, because a HashMap searches keys with equal hash codes linearly unless it can order
   * them, and a client chooses the names.
   *
   * @param group empty if the API has none
   * @param topic a name or an id
   */
  private record Partition(String group, String topic, int index) implements Comparable<Partition> {
    @Override
    public int compareTo(Partition other) {
      int order = group.compareTo(other.group);
      order = order != 0 ? order : topic.compareTo(other.topic);
      return order != 0 ? order : Integer.compare(index, other.index);
    }
  }

  private RepeatedEntries() {}

  /**
   * @throws InvalidRequestException if an entry occurs too often
   */
  static void check(Request request) {
    try {
      countAll(request);
    } catch (InvalidRequestException e) {
      throw RequestFaults.rejected(request, e);
    }
  }

  private static void countAll(Request request) {
    switch (request.apiKey()) {
      case DESCRIBE_GROUPS -> checkIds(request.body(DescribeGroupsRequest.class).data().groups());
      case CONSUMER_GROUP_DESCRIBE ->
          checkIds(request.body(ConsumerGroupDescribeRequest.class).data().groupIds());
      case STREAMS_GROUP_DESCRIBE ->
          checkIds(request.body(StreamsGroupDescribeRequest.class).data().groupIds());
      case SHARE_GROUP_DESCRIBE ->
          checkIds(request.body(ShareGroupDescribeRequest.class).data().groupIds());
      case DESCRIBE_SHARE_GROUP_OFFSETS ->
          checkShareOffsets(request.body(DescribeShareGroupOffsetsRequest.class));
      case DESCRIBE_TRANSACTIONS ->
          checkIds(request.body(DescribeTransactionsRequest.class).data().transactionalIds());
      case DESCRIBE_PRODUCERS -> checkProducers(request.body(DescribeProducersRequest.class));
      case OFFSET_FETCH -> checkOffsets(request.body(OffsetFetchRequest.class));
      case DELETE_RECORDS -> checkDeletions(request.body(DeleteRecordsRequest.class));
      default -> {}
    }
  }

  private static void checkIds(List<String> ids) {
    ids.forEach(new RepeatedEntries()::count);
  }

  private static void checkProducers(DescribeProducersRequest request) {
    RepeatedEntries entries = new RepeatedEntries();
    for (TopicRequest topic : request.data().topics()) {
      for (int index : topic.partitionIndexes()) {
        entries.count(new Partition("", topic.name(), index));
      }
    }
  }

  private static void checkDeletions(DeleteRecordsRequest request) {
    RepeatedEntries entries = new RepeatedEntries();
    for (var topic : request.data().topics()) {
      topic
          .partitions()
          .forEach(each -> entries.count(new Partition("", topic.name(), each.partitionIndex())));
    }
  }

  private static void checkOffsets(OffsetFetchRequest request) {
    RepeatedEntries entries = new RepeatedEntries();
    boolean byId = OffsetFetchRequest.useTopicIds(request.version());
    for (OffsetFetchRequestGroup group : request.groups()) {
      if (OffsetFetchRequest.requestAllOffsets(group)) {
        entries.count(group.groupId());
        continue;
      }
      for (OffsetFetchRequestTopics topic : group.topics()) {
        String name = byId ? topic.topicId().toString() : topic.name();
        for (int index : topic.partitionIndexes()) {
          entries.count(new Partition(group.groupId(), name, index));
        }
      }
    }
  }

  private static void checkShareOffsets(DescribeShareGroupOffsetsRequest request) {
    RepeatedEntries entries = new RepeatedEntries();
    for (var group : request.groups()) {
      if (group.topics() == null) {
        entries.count(group.groupId());
        continue;
      }
      for (var topic : group.topics()) {
        for (int index : topic.partitions()) {
          entries.count(new Partition(group.groupId(), topic.topicName(), index));
        }
      }
    }
  }

  private void count(Object entry) {
    if (mentions.merge(entry, 1, Integer::sum) > MAX_MENTIONS) {
      throw new InvalidRequestException(
          "The request names one group, transactional id or partition more than %d times."
              .formatted(MAX_MENTIONS));
    }
  }
}
