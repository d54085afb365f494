package io.tidelog.handler.fetch;

import io.tidelog.handler.common.Background;
import io.tidelog.handler.common.LogErrors;
import io.tidelog.handler.common.PartitionLookup;
import io.tidelog.protocol.EventLoop;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.Partition;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.security.acl.Permission;
import io.tidelog.storage.view.LogView;
import io.tidelog.storage.view.OffsetAtTime;
import io.tidelog.storage.view.ReadUpTo;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsTopicResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListOffsetsRequest;

/**
 * ListOffsets: returns the log start offset, the log end offset, or the first offset at or after a
 * timestamp. Timestamp lookups may read the disk, so they leave the event loop.
 */
final class ListOffsetsHandler implements RequestHandler {
  private static final short FIRST_VERSION_WITH_LEADER_EPOCH = 4;
  private static final short FIRST_VERSION_WITH_OFFSET_NOT_AVAILABLE = 5;

  private final MetadataCache cache;
  private final LogErrors errors;
  private final Executor diskWork;
  private final AccessControl access;

  /**
   * @param diskWork runs searches that may read a disk
   */
  ListOffsetsHandler(MetadataCache cache, Executor diskWork, AccessControl access) {
    this.cache = cache;
    this.errors = new LogErrors(cache);
    this.diskWork = diskWork;
    this.access = access;
  }

  @Override
  public void handle(Request request, Responder responder) {
    ListOffsetsRequest requested = request.body(ListOffsetsRequest.class);
    Isolation.check(requested.data().isolationLevel());
    if (searches(requested.data())) {
      Background.run(diskWork, responder, () -> respond(request, responder));
    } else {
      respond(request, responder);
    }
  }

  private static boolean searches(ListOffsetsRequestData requested) {
    for (ListOffsetsTopic topic : requested.topics()) {
      for (ListOffsetsPartition partition : topic.partitions()) {
        if (partition.timestamp() >= 0
            || partition.timestamp() == ListOffsetsRequest.MAX_TIMESTAMP) {
          return true;
        }
      }
    }
    return false;
  }

  private void respond(Request request, Responder responder) {
    List<Lookup> remote = new ArrayList<>();
    ListOffsetsRequest requested = request.body(ListOffsetsRequest.class);
    ListOffsetsResponseData response = new ListOffsetsResponseData();
    Set<TopicPartition> reported = new HashSet<>();
    for (ListOffsetsTopic topic : requested.data().topics()) {
      ListOffsetsTopicResponse results = new ListOffsetsTopicResponse().setName(topic.name());
      response.topics().add(results);
      boolean isAllowed = access.allows(request, Permission.DESCRIBE_TOPIC, topic.name());
      for (ListOffsetsPartition partition : topic.partitions()) {
        TopicPartition name = new TopicPartition(topic.name(), partition.partitionIndex());
        if (!isAllowed) {
          results
              .partitions()
              .add(unknown(partition).setErrorCode(Errors.TOPIC_AUTHORIZATION_FAILED.code()));
        } else if (!requested.duplicatePartitions().contains(name)) {
          results.partitions().add(respond(requested, topic.name(), partition, remote));
        } else if (reported.add(name)) {
          results.partitions().add(unknown(partition).setErrorCode(Errors.INVALID_REQUEST.code()));
        }
      }
    }
    if (remote.isEmpty()) {
      responder.complete(response);
    } else {
      request.loop().execute(() -> await(remote, request, () -> responder.complete(response)));
    }
  }

  /** A lookup in the remote store, and the entry of its result in the response. */
  private record Lookup(CompletableFuture<?> result, CompletableFuture<?> entered) {}

  /** On the request's loop. A request without a timeout has only that of the broker. */
  private static void await(List<Lookup> lookups, Request request, Runnable respond) {
    int timeoutMs = request.body(ListOffsetsRequest.class).timeoutMs();
    EventLoop loop = request.loop();
    EventLoop.Timeout timeout =
        loop.schedule(
            () ->
                lookups.forEach(each ->
                    each.result.completeExceptionally(Errors.REQUEST_TIMED_OUT.exception())),
            timeoutMs > 0 ? timeoutMs : Integer.MAX_VALUE);
    CompletableFuture<?> unused =
        CompletableFuture.allOf(
                lookups.stream().map(Lookup::entered).toArray(CompletableFuture<?>[]::new))
            .whenCompleteAsync(
                (done, failure) -> {
                  timeout.cancel();
                  respond.run();
                },
                loop::execute);
  }

  /**
   * @param remote gets the lookup in the remote store, if any, which may still change the result
   */
  private ListOffsetsPartitionResponse respond(
      ListOffsetsRequest requested,
      String topic,
      ListOffsetsPartition partition,
      List<Lookup> remote) {
    int index = partition.partitionIndex();
    ListOffsetsPartitionResponse response = unknown(partition);
    if (requested.version() < firstVersionWith(partition.timestamp())) {
      return response.setErrorCode(Errors.UNSUPPORTED_VERSION.code());
    }
    boolean needsLeader = requested.replicaId() != ListOffsetsRequest.DEBUGGING_REPLICA_ID;
    PartitionLookup found =
        PartitionLookup.byName(cache, topic, index).checkEpoch(partition.currentLeaderEpoch());
    found = needsLeader ? found : found.orFollower();
    if (!found.isUsable()) {
      return response.setErrorCode(found.error().code());
    }
    try {
      ReadUpTo bound = bound(requested);
      boolean isBoundStale =
          bound != ReadUpTo.LOG_END && !found.partition().isHighWatermarkCurrent();
      OffsetAtTime result = find(found.partition(), partition.timestamp(), bound);
      if (needsLeader && !found.partition().isStillLeader()) {
        return response.setErrorCode(Errors.NOT_LEADER_OR_FOLLOWER.code());
      }
      if (isBoundStale && dependsOnBound(partition.timestamp(), result)) {
        return response.setErrorCode(
            requested.version() >= FIRST_VERSION_WITH_OFFSET_NOT_AVAILABLE
                ? Errors.OFFSET_NOT_AVAILABLE.code()
                : Errors.LEADER_NOT_AVAILABLE.code());
      }
      set(response, result, requested.version());
      CompletableFuture<OffsetAtTime> lookup = findRemote(found.partition(), partition.timestamp());
      if (lookup != null) {
        remote.add(new Lookup(lookup, amend(response, lookup, found, requested.version())));
      }
      return response;
    } catch (IOException | RuntimeException thrown) {
      return response.setErrorCode(errors.ofConsumerRead(thrown, found).code());
    }
  }

  private static void set(
      ListOffsetsPartitionResponse response, OffsetAtTime result, short version) {
    response.setTimestamp(result.timestampMs()).setOffset(result.offset());
    if (version >= FIRST_VERSION_WITH_LEADER_EPOCH) {
      response.setLeaderEpoch(result.leaderEpoch());
    }
  }

  private CompletableFuture<?> amend(
      ListOffsetsPartitionResponse response,
      CompletableFuture<OffsetAtTime> lookup,
      PartitionLookup found,
      short version) {
    return lookup.whenComplete((result, failure) -> {
      if (failure != null) {
        set(response, OffsetAtTime.NONE, version);
        Throwable cause = Errors.maybeUnwrapException(failure);
        response.setErrorCode(
            errors.of(cause instanceof Exception e ? e : new IOException(cause), found).code());
      } else if (result.offset() >= 0) {
        set(response, result, version);
      }
    });
  }

  /** Null if the remote store has no part in the result. */
  private static CompletableFuture<OffsetAtTime> findRemote(Partition partition, long timestamp) {
    if (timestamp >= 0) {
      return partition.isRemote(partition.offsets().start())
          ? partition.searchRemote(timestamp)
          : null;
    }
    if (timestamp > ListOffsetsRequest.LATEST_TIERED_TIMESTAMP) {
      return null;
    }
    return partition
        .lastUploaded()
        .thenApply(last -> {
          LogView view = partition.offsets();
          long offset =
              timestamp == ListOffsetsRequest.LATEST_TIERED_TIMESTAMP
                  ? last
                  : Math.max(last + 1, view.start());
          // As in Kafka, there is no pending offset while no record is pending.
          return !partition.settings().isTiered() || offset < 0 || offset >= view.end()
              ? OffsetAtTime.NONE
              : new OffsetAtTime(offset, -1, partition.epochAt(offset));
        });
  }

  /** A new leader's high watermark may be below one that the previous leader has returned. */
  private static boolean dependsOnBound(long timestamp, OffsetAtTime result) {
    boolean isSearch = timestamp >= 0 || timestamp == ListOffsetsRequest.MAX_TIMESTAMP;
    return timestamp == ListOffsetsRequest.LATEST_TIMESTAMP || (isSearch && result.offset() < 0);
  }

  private static ListOffsetsPartitionResponse unknown(ListOffsetsPartition partition) {
    return new ListOffsetsPartitionResponse()
        .setPartitionIndex(partition.partitionIndex())
        .setTimestamp(-1)
        .setOffset(-1);
  }

  /** Consumers see only acknowledged records. Replicas see all. */
  private static ReadUpTo bound(ListOffsetsRequest requested) {
    return requested.replicaId() == ListOffsetsRequest.CONSUMER_REPLICA_ID
        ? Isolation.bound(requested.data().isolationLevel())
        : ReadUpTo.LOG_END;
  }

  /** The first version that supports this timestamp. Negative timestamps are special queries. */
  private static int firstVersionWith(long timestamp) {
    if (timestamp >= 0) {
      return 0;
    }
    if (timestamp < ListOffsetsRequest.EARLIEST_PENDING_UPLOAD_TIMESTAMP) {
      return Integer.MAX_VALUE;
    }
    return switch ((int) timestamp) {
      case (int) ListOffsetsRequest.MAX_TIMESTAMP -> 7;
      case (int) ListOffsetsRequest.EARLIEST_LOCAL_TIMESTAMP -> 8;
      case (int) ListOffsetsRequest.LATEST_TIERED_TIMESTAMP -> 9;
      case (int) ListOffsetsRequest.EARLIEST_PENDING_UPLOAD_TIMESTAMP -> 11;
      default -> 1;
    };
  }

  private static OffsetAtTime find(Partition partition, long timestamp, ReadUpTo bound)
      throws IOException {
    LogView view = partition.offsets();
    if (timestamp >= 0) {
      return partition.offsetAtTime(timestamp, bound);
    }
    return switch ((int) timestamp) {
      case (int) ListOffsetsRequest.LATEST_TIMESTAMP ->
          new OffsetAtTime(view.bound(bound), -1, partition.leaderEpoch());
      case (int) ListOffsetsRequest.EARLIEST_TIMESTAMP -> first(partition, view.start(), view);
      case (int) ListOffsetsRequest.EARLIEST_LOCAL_TIMESTAMP ->
          first(partition, view.localStart(), view);
      case (int) ListOffsetsRequest.MAX_TIMESTAMP ->
          below(view.bound(bound), partition.offsetOfMaxTimestamp());

      default -> OffsetAtTime.NONE;
    };
  }

  /** An empty log starts with the current leader epoch. */
  private static OffsetAtTime first(Partition partition, long offset, LogView view) {
    return new OffsetAtTime(
        offset, -1, offset == view.end() ? partition.leaderEpoch() : partition.epochAt(offset));
  }

  private static OffsetAtTime below(long bound, OffsetAtTime found) {
    return found.offset() < bound ? found : OffsetAtTime.NONE;
  }
}
