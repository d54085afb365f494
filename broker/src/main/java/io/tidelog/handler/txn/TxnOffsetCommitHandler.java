package io.tidelog.handler.txn;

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
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.TxnOffsetCommitRequest;
import org.apache.kafka.common.requests.TxnOffsetCommitResponse;

/**
 * TxnOffsetCommit: commits offsets as part of a transaction. Unknown partitions are rejected, and
 * the rest goes to the group coordinator. From v5 the request also adds the group's partition of
 * {@code __consumer_offsets} to the transaction.
 */
final class TxnOffsetCommitHandler implements RequestHandler {
  private static final int FIRST_VERSION_WITH_LOADING = 2;

  private final Groups groups;
  private final MetadataCache cache;
  private final AccessControl access;

  TxnOffsetCommitHandler(Groups groups, MetadataCache cache, AccessControl access) {
    this.groups = groups;
    this.cache = cache;
    this.access = access;
  }

  @Override
  public void handle(Request request, Responder responder) {
    TxnOffsetCommitRequestData requested = request.body(TxnOffsetCommitRequest.class).data();
    boolean byId = TxnOffsetCommitResponse.useTopicIds(request.version());
    TxnOffsetCommitResponse.Builder response = TxnOffsetCommitResponse.newBuilder(byId);
    List<TxnOffsetCommitRequestTopic> known = new ArrayList<>();
    Predicate<String> mayRead = name -> access.allows(request, Permission.READ_TOPIC, name);
    for (TxnOffsetCommitRequestTopic wanted : requested.topics()) {
      TopicLookup found =
          byId
              ? TopicLookup.byId(cache, wanted.topicId(), mayRead)
              : TopicLookup.byName(cache, wanted.name(), mayRead);
      if (found.error() != Errors.NONE) {
        response.addPartitions(
            wanted.topicId(),
            wanted.name(),
            wanted.partitions(),
            TxnOffsetCommitRequestPartition::partitionIndex,
            found.error());
      } else {
        TxnOffsetCommitRequestTopic existing = existing(wanted, found.topic(), response);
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
        groups.commitTransactionalOffsets(request, requested.duplicate().setTopics(known)),
        committed -> forVersion(request.version(), response.merge(committed).build()).data());
  }

  private static TxnOffsetCommitRequestTopic existing(
      TxnOffsetCommitRequestTopic wanted, Topic topic, TxnOffsetCommitResponse.Builder response) {
    TxnOffsetCommitRequestTopic existing =
        new TxnOffsetCommitRequestTopic().setTopicId(topic.id()).setName(topic.name());
    for (TxnOffsetCommitRequestPartition partition : wanted.partitions()) {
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

  /** Old versions do not know COORDINATOR_LOAD_IN_PROGRESS. */
  private static TxnOffsetCommitResponse forVersion(
      short version, TxnOffsetCommitResponse response) {
    if (version < FIRST_VERSION_WITH_LOADING) {
      response.data().topics().stream()
          .flatMap(topic -> topic.partitions().stream())
          .filter(row -> row.errorCode() == Errors.COORDINATOR_LOAD_IN_PROGRESS.code())
          .forEach(row -> row.setErrorCode(Errors.COORDINATOR_NOT_AVAILABLE.code()));
    }
    return response;
  }
}
