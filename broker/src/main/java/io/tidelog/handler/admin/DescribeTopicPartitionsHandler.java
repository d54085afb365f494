package io.tidelog.handler.admin;

import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.Partition;
import io.tidelog.replica.Topic;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.security.acl.Permission;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData.TopicRequest;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData.Cursor;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData.DescribeTopicPartitionsResponsePartition;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData.DescribeTopicPartitionsResponseTopic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeTopicPartitionsRequest;
import org.apache.kafka.common.resource.ResourceType;

/**
 * DescribeTopicPartitions: returns one page of partitions, sorted by topic name, and a cursor for
 * the next page.
 */
final class DescribeTopicPartitionsHandler implements RequestHandler {
  /** Kafka's max.request.partition.size.limit. */
  private static final int MAX_PARTITIONS_PER_PAGE = 2000;

  private final MetadataCache cache;
  private final AccessControl access;

  DescribeTopicPartitionsHandler(MetadataCache cache, AccessControl access) {
    this.cache = cache;
    this.access = access;
  }

  @Override
  public void handle(Request request, Responder responder) {
    DescribeTopicPartitionsRequestData requested =
        request.body(DescribeTopicPartitionsRequest.class).data();
    boolean isAllTopics = requested.topics().isEmpty();
    TreeSet<String> names = new TreeSet<>();
    if (isAllTopics) {
      cache.all().forEach(topic -> names.add(topic.name()));
    } else {
      requested.topics().stream().map(TopicRequest::name).forEach(names::add);
    }
    Start start = start(requested, names);
    Page page =
        new Page(
            request.listenerName(),
            Math.max(1, Math.min(requested.responsePartitionLimit(), MAX_PARTITIONS_PER_PAGE)));
    Set<String> visible = names.tailSet(start.topic, true);
    List<String> denied = new ArrayList<>();
    if (isAllTopics) {
      visible.removeIf(name -> !access.allowsQuietly(request, Permission.DESCRIBE_TOPIC, name));
    } else {
      visible.stream()
          .filter(name -> !access.allows(request, Permission.DESCRIBE_TOPIC, name))
          .forEach(denied::add);
      denied.forEach(visible::remove);
    }
    Iterator<String> rest = visible.iterator();
    while (rest.hasNext() && page.response.nextCursor() == null) {
      String name = rest.next();
      Optional<Topic> topic = cache.find(name);
      if (topic.isPresent()) {
        page.add(topic.get(), name.equals(start.topic) ? start.partition : 0);
      } else if (!isAllTopics) {
        page.addMissing(name);
      }
    }
    for (DescribeTopicPartitionsResponseTopic topic : page.response.topics()) {
      topic.setTopicAuthorizedOperations(
          access.authorizedOperations(request, ResourceType.TOPIC, topic.name()));
    }
    for (String name : denied) {
      page.response
          .topics()
          .add(
              new DescribeTopicPartitionsResponseTopic()
                  .setName(name)
                  .setErrorCode(Errors.TOPIC_AUTHORIZATION_FAILED.code()));
    }
    responder.complete(page.response);
  }

  /** Where the page begins. */
  private record Start(String topic, int partition) {}

  private static Start start(DescribeTopicPartitionsRequestData requested, Set<String> names) {
    if (requested.cursor() == null) {
      return new Start("", 0);
    }
    String topic = requested.cursor().topicName();
    if (!requested.topics().isEmpty() && !names.contains(topic)) {
      throw new InvalidRequestException(
          "The cursor's topic " + topic + " is not among the requested topics.");
    }
    if (requested.cursor().partitionIndex() < 0) {
      throw new InvalidRequestException(
          "The cursor's partition is "
              + requested.cursor().partitionIndex()
              + ", expected 0 or more.");
    }
    return new Start(topic, requested.cursor().partitionIndex());
  }

  private final class Page {
    private final DescribeTopicPartitionsResponseData response =
        new DescribeTopicPartitionsResponseData();
    private final String listener;
    private int remaining;

    Page(String listener, int remaining) {
      this.listener = listener;
      this.remaining = remaining;
    }

    void add(Topic topic, int first) {
      if (remaining == 0) {
        response.setNextCursor(cursor(topic.name(), 0));
        return;
      }
      int from = Math.min(first, topic.partitionCount());
      int end = from + Math.min(remaining, topic.partitionCount() - from);
      response
          .topics()
          .add(
              new DescribeTopicPartitionsResponseTopic()
                  .setName(topic.name())
                  .setTopicId(topic.id())
                  .setIsInternal(topic.isInternal())
                  .setPartitions(
                      topic.partitions().subList(from, end).stream().map(this::describe).toList()));
      remaining -= end - from;
      if (end < topic.partitionCount()) {
        response.setNextCursor(cursor(topic.name(), end));
      }
    }

    void addMissing(String name) {
      if (remaining == 0) {
        response.setNextCursor(cursor(name, 0));
        return;
      }
      response
          .topics()
          .add(
              new DescribeTopicPartitionsResponseTopic()
                  .setName(name)
                  .setErrorCode(MetadataHandler.errorForMissing(name).code()));
    }

    private DescribeTopicPartitionsResponsePartition describe(Partition partition) {
      if (cache.settings().isCluster()) {
        return new ClusterView(cache.image(), listener)
            .description(partition.index(), partition.state());
      }
      int node = cache.node().nodeId();
      return new DescribeTopicPartitionsResponsePartition()
          .setPartitionIndex(partition.index())
          .setLeaderId(node)
          .setLeaderEpoch(partition.leaderEpoch())
          .setReplicaNodes(List.of(node))
          .setIsrNodes(List.of(node))
          .setEligibleLeaderReplicas(List.of())
          .setLastKnownElr(List.of());
    }
  }

  private static Cursor cursor(String topic, int partition) {
    return new Cursor().setTopicName(topic).setPartitionIndex(partition);
  }
}
