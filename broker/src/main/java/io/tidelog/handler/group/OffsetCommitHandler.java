package io.tidelog.handler.group;

import io.tidelog.coordinator.group.Groups;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.Topic;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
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

  OffsetCommitHandler(Groups groups, MetadataCache cache) {
    this.groups = groups;
    this.cache = cache;
  }

  @Override
  public void handle(Request request, Responder responder) {
    OffsetCommitRequestData requested = request.body(OffsetCommitRequest.class).data();
    boolean byId = OffsetCommitResponse.useTopicIds(request.version());
    OffsetCommitResponse.Builder response = OffsetCommitResponse.newBuilder(byId);
    List<OffsetCommitRequestTopic> known = new ArrayList<>();
    for (OffsetCommitRequestTopic wanted : requested.topics()) {
      Optional<Topic> topic = byId ? cache.find(wanted.topicId()) : cache.find(wanted.name());
      if (topic.isEmpty()) {
        response.addPartitions(
            wanted.topicId(),
            wanted.name(),
            wanted.partitions(),
            OffsetCommitRequestPartition::partitionIndex,
            byId ? Errors.UNKNOWN_TOPIC_ID : Errors.UNKNOWN_TOPIC_OR_PARTITION);
      } else {
        OffsetCommitRequestTopic existing = existing(wanted, topic.get(), response);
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
        groups.commitOffsets(request, requested.duplicate().setTopics(known)),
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
