package io.tidelog.handler.fetch;

import io.tidelog.handler.common.LogErrors;
import io.tidelog.handler.common.PartitionLookup;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import io.tidelog.replica.MetadataCache;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.security.acl.Permission;
import io.tidelog.storage.epoch.EpochEnd;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopic;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.EpochEndOffset;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.OffsetForLeaderTopicResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.OffsetsForLeaderEpochRequest;

/**
 * OffsetForLeaderEpoch: returns the end offsets of leader epochs, which lets a client detect
 * truncation. An unknown epoch gets epoch and offset -1.
 */
final class OffsetForLeaderEpochHandler implements RequestHandler {
  private final MetadataCache cache;
  private final LogErrors errors;
  private final AccessControl access;

  OffsetForLeaderEpochHandler(MetadataCache cache, AccessControl access) {
    this.cache = cache;
    this.errors = new LogErrors(cache);
    this.access = access;
  }

  @Override
  public void handle(Request request, Responder responder) {
    OffsetForLeaderEpochResponseData response = new OffsetForLeaderEpochResponseData();
    boolean isBroker = access.allowsQuietly(request, Permission.CLUSTER_ACTION);
    for (OffsetForLeaderTopic topic :
        request.body(OffsetsForLeaderEpochRequest.class).data().topics()) {
      OffsetForLeaderTopicResult results = new OffsetForLeaderTopicResult().setTopic(topic.topic());
      response.topics().add(results);
      boolean isAllowed =
          isBroker || access.allows(request, Permission.DESCRIBE_TOPIC, topic.topic());
      for (OffsetForLeaderPartition partition : topic.partitions()) {
        results
            .partitions()
            .add(isAllowed ? endOfEpoch(topic.topic(), partition) : denied(partition));
      }
    }
    responder.complete(response);
  }

  private static EpochEndOffset denied(OffsetForLeaderPartition requested) {
    return new EpochEndOffset()
        .setPartition(requested.partition())
        .setErrorCode(Errors.TOPIC_AUTHORIZATION_FAILED.code());
  }

  private EpochEndOffset endOfEpoch(String topic, OffsetForLeaderPartition requested) {
    EpochEndOffset response = new EpochEndOffset().setPartition(requested.partition());
    PartitionLookup found =
        PartitionLookup.byName(cache, topic, requested.partition())
            .checkEpoch(requested.currentLeaderEpoch());
    if (!found.isUsable()) {
      return response.setErrorCode(found.error().code());
    }
    try {
      EpochEnd end = found.partition().endOfEpoch(requested.leaderEpoch());
      if (!found.partition().isStillLeader()) {
        return response.setErrorCode(Errors.NOT_LEADER_OR_FOLLOWER.code());
      }
      return response.setLeaderEpoch(end.epoch()).setEndOffset(end.endOffset());
    } catch (RuntimeException thrown) {
      return response.setErrorCode(errors.of(thrown, found).code());
    }
  }
}
