package io.tidelog.handler.group;

import io.tidelog.coordinator.group.Groups;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.Topic;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.security.acl.Permission;
import java.util.Optional;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestPartition;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestTopic;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestTopicCollection;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.OffsetDeleteRequest;
import org.apache.kafka.common.requests.OffsetDeleteResponse;

/**
 * OffsetDelete: unknown partitions get UNKNOWN_TOPIC_OR_PARTITION; the coordinator handles the
 * rest.
 */
final class OffsetDeleteHandler implements RequestHandler {
  private final Groups groups;
  private final MetadataCache cache;
  private final AccessControl access;

  OffsetDeleteHandler(Groups groups, MetadataCache cache, AccessControl access) {
    this.groups = groups;
    this.cache = cache;
    this.access = access;
  }

  @Override
  public void handle(Request request, Responder responder) {
    OffsetDeleteRequestData requested = request.body(OffsetDeleteRequest.class).data();
    OffsetDeleteResponse.Builder response = new OffsetDeleteResponse.Builder();
    OffsetDeleteRequestTopicCollection known = new OffsetDeleteRequestTopicCollection();
    for (OffsetDeleteRequestTopic wanted : requested.topics()) {
      if (!access.allows(request, Permission.READ_TOPIC, wanted.name())) {
        response.addPartitions(
            wanted.name(),
            wanted.partitions(),
            OffsetDeleteRequestPartition::partitionIndex,
            Errors.TOPIC_AUTHORIZATION_FAILED);
        continue;
      }
      OffsetDeleteRequestTopic existing = existing(wanted, response);
      if (!existing.partitions().isEmpty()) {
        known.add(existing);
      }
    }
    responder.completeWhenDone(
        groups.deleteOffsets(request, requested.duplicate().setTopics(known)),
        deleted -> response.merge(deleted).build().data());
  }

  private OffsetDeleteRequestTopic existing(
      OffsetDeleteRequestTopic wanted, OffsetDeleteResponse.Builder response) {
    Optional<Topic> topic = cache.find(wanted.name());
    OffsetDeleteRequestTopic existing = new OffsetDeleteRequestTopic().setName(wanted.name());
    for (OffsetDeleteRequestPartition partition : wanted.partitions()) {
      int index = partition.partitionIndex();
      if (topic.flatMap(found -> found.partition(index)).isPresent()) {
        existing.partitions().add(partition);
      } else {
        response.addPartition(wanted.name(), index, Errors.UNKNOWN_TOPIC_OR_PARTITION);
      }
    }
    return existing;
  }
}
