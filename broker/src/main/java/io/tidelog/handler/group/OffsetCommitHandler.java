package io.tidelog.handler.group;

import io.tidelog.coordinator.group.Groups;
import io.tidelog.handler.common.TopicLookup;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.Topic;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.security.acl.Permission;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.OffsetCommitRequest;
import org.apache.kafka.common.requests.OffsetCommitResponse;

/**
 * OffsetCommit: passes both topic name and topic id to the coordinator, so that an offset does not
 * apply to a later topic of the same name. Unknown partitions get UNKNOWN_TOPIC_OR_PARTITION or
 * UNKNOWN_TOPIC_ID; the others are still committed.
 */
final class OffsetCommitHandler implements RequestHandler {
  private final Groups groups;
  private final MetadataCache cache;
  private final AccessControl access;

  OffsetCommitHandler(Groups groups, MetadataCache cache, AccessControl access) {
    this.groups = groups;
    this.cache = cache;
    this.access = access;
  }

  @Override
  public void handle(Request request, Responder responder) {
    OffsetCommitRequestData requested = request.body(OffsetCommitRequest.class).data();
    boolean byId = OffsetCommitResponse.useTopicIds(request.version());
    OffsetCommitResponse.Builder response = OffsetCommitResponse.newBuilder(byId);
    List<OffsetCommitRequestTopic> known = new ArrayList<>();
    Predicate<String> mayRead = name -> access.allows(request, Permission.READ_TOPIC, name);
    for (OffsetCommitRequestTopic wanted : requested.topics()) {
      TopicLookup found =
          byId
              ? TopicLookup.byId(cache, wanted.topicId(), mayRead)
              : TopicLookup.byName(cache, wanted.name(), mayRead);
      if (found.error() != Errors.NONE) {
        response.addPartitions(
            wanted.topicId(),
            wanted.name(),
            wanted.partitions(),
            OffsetCommitRequestPartition::partitionIndex,
            found.error());
      } else {
        OffsetCommitRequestTopic existing = existing(wanted, found.topic(), response);
        if (!existing.partitions().isEmpty()) {
          known.add(existing);
        }
      }
    }
    if (known.isEmpty()) {
      responder.complete(response.build());
      return;
    }
    responder.completeWhenDone(
        groups.commitOffsets(request, requested.duplicate().setTopics(known), responder::admitNext),
        committed -> response.merge(committed).build().data());
  }

  private static OffsetCommitRequestTopic existing(
      OffsetCommitRequestTopic wanted, Topic topic, OffsetCommitResponse.Builder response) {
    OffsetCommitRequestTopic existing =
        new OffsetCommitRequestTopic().setTopicId(topic.id()).setName(topic.name());
    for (OffsetCommitRequestPartition partition : wanted.partitions()) {
      if (topic.partition(partition.partitionIndex()).isPresent()) {
        existing.partitions().add(partition);
      } else {
        response.addPartition(
            topic.id(),
            topic.name(),
            partition.partitionIndex(),
            Errors.UNKNOWN_TOPIC_OR_PARTITION);
      }
    }
    return existing;
  }
}
