package io.tidelog.handler.group;

import io.tidelog.coordinator.group.Groups;
import io.tidelog.coordinator.group.Groups.Stability;
import io.tidelog.handler.common.ResponseBudget;
import io.tidelog.handler.common.TopicLookup;
import io.tidelog.protocol.Request;
import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.Topic;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.security.acl.Permission;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartitions;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopics;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.OffsetFetchRequest;
import org.apache.kafka.common.requests.OffsetFetchResponse;

/**
 * OffsetFetch, for one group (up to v7) or several. Passes both topic name and topic id to the
 * coordinator, so that it ignores offsets of an earlier topic of the same name. An unknown id gets
 * UNKNOWN_TOPIC_ID; an unknown name has no offsets.
 */
final class OffsetFetchHandler {
  private final Groups groups;
  private final MetadataCache cache;
  private final AccessControl access;

  OffsetFetchHandler(Groups groups, MetadataCache cache, AccessControl access) {
    this.groups = groups;
    this.cache = cache;
    this.access = access;
  }

  CompletableFuture<OffsetFetchResponseData> fetch(Request request, ResponseBudget.Claim heap) {
    OffsetFetchRequest requested = request.body(OffsetFetchRequest.class);
    List<CompletableFuture<OffsetFetchResponseGroup>> fetches = new ArrayList<>();
    for (OffsetFetchRequestGroup group : requested.groups()) {
      fetches.add(
          fetchGroup(request, group)
              .thenApply(fetched -> counted(fetched, heap))
              .exceptionally(failure ->
                  OffsetFetchResponse.groupError(
                      group, Errors.forException(failure), request.version())));
    }
    CompletableFuture<List<OffsetFetchResponseGroup>> all =
        CompletableFuture.allOf(fetches.toArray(CompletableFuture<?>[]::new))
            .thenApply(done -> fetches.stream().map(CompletableFuture::join).toList());
    return all.thenApply(
        fetched -> new OffsetFetchResponse.Builder(fetched).build(request.version()).data());
  }

  private CompletableFuture<OffsetFetchResponseGroup> fetchGroup(
      Request request, OffsetFetchRequestGroup group) {
    if (!access.allows(request, Permission.DESCRIBE_GROUP, group.groupId())) {
      return CompletableFuture.completedFuture(
          OffsetFetchResponse.groupError(
              group, Errors.GROUP_AUTHORIZATION_FAILED, request.version()));
    }
    Stability stability =
        request.body(OffsetFetchRequest.class).requireStable()
            ? Stability.STABLE_OR_ERROR
            : Stability.LAST_COMMITTED;
    boolean byId = OffsetFetchRequest.useTopicIds(request.version());
    if (OffsetFetchRequest.requestAllOffsets(group)) {
      return groups
          .fetchOffsets(request, group, stability)
          .thenApply(fetched -> onlyVisible(request, fetched))
          .thenApply(fetched -> byId ? onlyWithIds(fetched) : fetched);
    }
    List<OffsetFetchRequestTopics> known = new ArrayList<>();
    List<OffsetFetchResponseTopics> rejected = new ArrayList<>();
    Predicate<String> mayDescribe = name -> access.allows(request, Permission.DESCRIBE_TOPIC, name);
    for (OffsetFetchRequestTopics wanted : group.topics()) {
      TopicLookup found =
          byId
              ? TopicLookup.byId(cache, wanted.topicId(), mayDescribe)
              : TopicLookup.byName(cache, wanted.name(), mayDescribe);
      if (found.error() == Errors.NONE || found.error() == Errors.UNKNOWN_TOPIC_OR_PARTITION) {
        known.add(named(wanted, Optional.ofNullable(found.topic())));
      } else {
        rejected.add(rejection(wanted, found.error()));
      }
    }
    return groups
        .fetchOffsets(request, group.duplicate().setTopics(known), stability)
        .thenApply(fetched -> withRejected(fetched, rejected));
  }

  /** Clients retry the groups that do not fit, and so read a large batch in several responses. */
  private static OffsetFetchResponseGroup counted(
      OffsetFetchResponseGroup fetched, ResponseBudget.Claim heap) {
    long bytes = 0;
    for (OffsetFetchResponseTopics topic : fetched.topics()) {
      bytes += 2 * ResponseBudget.ROW_BYTES + ResponseBudget.encodingBytes(topic.name());
      for (OffsetFetchResponsePartitions partition : topic.partitions()) {
        bytes += ResponseBudget.ROW_BYTES + ResponseBudget.encodingBytes(partition.metadata());
      }
    }
    if (!heap.tryAdd(bytes)) {
      throw Errors.COORDINATOR_LOAD_IN_PROGRESS.exception();
    }
    return fetched;
  }

  private OffsetFetchResponseGroup onlyVisible(Request request, OffsetFetchResponseGroup fetched) {
    return fetched.setTopics(
        fetched.topics().stream()
            .filter(topic -> access.allowsQuietly(request, Permission.DESCRIBE_TOPIC, topic.name()))
            .toList());
  }

  private static OffsetFetchRequestTopics named(
      OffsetFetchRequestTopics wanted, Optional<Topic> topic) {
    return new OffsetFetchRequestTopics()
        .setName(topic.map(Topic::name).orElse(wanted.name()))
        .setTopicId(topic.map(Topic::id).orElse(Uuid.ZERO_UUID))
        .setPartitionIndexes(wanted.partitionIndexes());
  }

  private static OffsetFetchResponseTopics rejection(
      OffsetFetchRequestTopics wanted, Errors error) {
    return new OffsetFetchResponseTopics()
        .setName(wanted.name())
        .setTopicId(wanted.topicId())
        .setPartitions(
            wanted.partitionIndexes().stream()
                .map(index ->
                    new OffsetFetchResponsePartitions()
                        .setPartitionIndex(index)
                        .setErrorCode(error.code())
                        .setCommittedOffset(OffsetFetchResponse.INVALID_OFFSET)
                        .setMetadata(OffsetFetchResponse.NO_METADATA))
                .toList());
  }

  private static OffsetFetchResponseGroup withRejected(
      OffsetFetchResponseGroup fetched, List<OffsetFetchResponseTopics> rejected) {
    if (fetched.errorCode() == Errors.NONE.code()) {
      fetched.topics().addAll(rejected);
    }
    return fetched;
  }

  /** Omits deleted topics, and adds the topic id to offsets that were committed without one. */
  private OffsetFetchResponseGroup onlyWithIds(OffsetFetchResponseGroup fetched) {
    List<OffsetFetchResponseTopics> withIds = new ArrayList<>();
    for (OffsetFetchResponseTopics topic : fetched.topics()) {
      if (topic.topicId().equals(Uuid.ZERO_UUID)) {
        cache.find(topic.name()).ifPresent(found -> topic.setTopicId(found.id()));
      }
      if (!topic.topicId().equals(Uuid.ZERO_UUID)) {
        withIds.add(topic);
      }
    }
    return fetched.setTopics(withIds);
  }
}
