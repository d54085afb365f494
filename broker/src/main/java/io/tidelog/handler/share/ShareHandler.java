package io.tidelog.handler.share;

import static org.apache.kafka.common.requests.ShareRequestMetadata.FINAL_EPOCH;
import static org.apache.kafka.common.requests.ShareRequestMetadata.INITIAL_EPOCH;

import io.tidelog.coordinator.share.ShareServices;
import io.tidelog.handler.common.LogErrors;
import io.tidelog.handler.common.PartitionLookup;
import io.tidelog.handler.share.ShareSessions.Session;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.Responder;
import io.tidelog.protocol.WorkerPool;
import io.tidelog.replica.CombinedNode;
import io.tidelog.replica.MetadataCache;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.security.acl.LoopHandler;
import io.tidelog.security.acl.Permission;
import io.tidelog.share.Acknowledgement;
import io.tidelog.share.PartitionId;
import io.tidelog.share.SharePartition;
import io.tidelog.share.SharePartitions;
import io.tidelog.storage.store.Surroundings;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.ShareSessionLimitReachedException;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;

/** ShareFetch and ShareAcknowledge: checks the request, finds its session, and acknowledges. */
final class ShareHandler implements LoopHandler {
  private static final int MAX_MEMBER_ID_LENGTH = 36;

  /** A client that gets no session pauses for its fetch's wait, up to this. */
  private static final int MAX_PAUSE_MS = 500;

  private final MetadataCache cache;
  private final AccessControl access;
  private final ShareServices services;
  private final int maxBytes;
  private final WorkerPool disk;
  private final LogErrors errors;
  private final SharePartitions shares;
  private final ShareSessions sessions;
  private final ShareFetch.Purgatory purgatory = new ShareFetch.Purgatory();

  ShareHandler(
      CombinedNode node,
      ShareServices services,
      int maxBytes,
      Surroundings around,
      WorkerPool disk) {
    this.cache = node.cache();
    this.access = node.access();
    this.services = services;
    this.maxBytes = maxBytes;
    this.disk = disk;
    this.errors = new LogErrors(cache);
    this.shares = new SharePartitions(cache, services, around);
    this.sessions =
        new ShareSessions(
            shares, cache.limits().sharePartitions(), services::maxSessions, around::elapsedMs);
    cache.addListener(shares);
    node.features().add(shares);
  }

  @Override
  public void listQuestions(Request request, BiConsumer<Permission, String> question) {
    String group;
    List<PartitionId> partitions = new ArrayList<>();
    if (request.body().data() instanceof ShareFetchRequestData fetch) {
      group = fetch.groupId();
      partitions.addAll(partitionsOf(fetch).keySet());
      partitions.addAll(sessions.partitionsOf(group, fetch.memberId()));
    } else {
      ShareAcknowledgeRequestData data = (ShareAcknowledgeRequestData) request.body().data();
      group = data.groupId();
      partitions.addAll(partitionsOf(data).keySet());
    }
    if (group != null) {
      question.accept(Permission.READ_GROUP, group);
      for (PartitionId id : partitions) {
        cache
            .find(id.topicId())
            .ifPresent(topic -> question.accept(Permission.READ_TOPIC, topic.name()));
      }
    }
  }

  @Override
  public void handle(Request request, Responder responder) {
    ShareCall call = new ShareCall(request, cache, access);
    if (request.body().data() instanceof ShareFetchRequestData fetch) {
      fetch(call, fetch, responder);
    } else {
      acknowledge(call, (ShareAcknowledgeRequestData) request.body().data(), responder);
    }
  }

  void close() {
    purgatory.close();
    shares.close();
  }

  private void admit(Request request, String group, String member) {
    if (!services.isEnabled()) {
      throw Errors.UNSUPPORTED_VERSION.exception(
          "Share groups are off. Run: tidelog cluster features --enable share-groups");
    }
    if (group == null) {
      throw new InvalidRequestException("The group id is null.");
    }
    if (!access.allows(request, Permission.READ_GROUP, group)) {
      throw Errors.GROUP_AUTHORIZATION_FAILED.exception();
    }
    if (member == null || member.isEmpty() || member.length() > MAX_MEMBER_ID_LENGTH) {
      throw new InvalidRequestException("The member id must have 1 to 36 characters.");
    }
  }

  private void fetch(ShareCall call, ShareFetchRequestData data, Responder responder) {
    Request request = call.request();
    admit(request, data.groupId(), data.memberId());
    if (data.isRenewAck()
        && (data.maxBytes() | data.minBytes() | data.maxRecords() | data.maxWaitMs()) != 0) {
      throw new InvalidRequestException("A fetch that renews must have limits and a wait of 0.");
    }
    if (data.shareAcquireMode() < 0 || data.shareAcquireMode() > ShareFetch.RECORD_LIMIT) {
      throw new InvalidRequestException("Unknown acquire mode " + data.shareAcquireMode() + ".");
    }
    Map<PartitionId, List<Acknowledgement>> named = partitionsOf(data);
    boolean acknowledges = named.values().stream().anyMatch(each -> !each.isEmpty());
    Session session;
    try {
      session = sessionOf(request, data, named, acknowledges);
    } catch (ShareSessionLimitReachedException full) {
      responder.mute(Math.min(data.maxWaitMs(), MAX_PAUSE_MS));
      throw full;
    }
    int epoch = data.shareSessionEpoch();
    boolean acquires =
        epoch != FINAL_EPOCH
            && data.maxRecords() > 0
            && data.maxBytes() > 0
            && (request.quota() == null || !request.quota().rejectsFetch());
    long beganNanos = request.loop().nanoTime();
    acknowledge(
        call,
        session,
        acknowledges ? named : Map.of(),
        data.isRenewAck(),
        epoch,
        responder,
        acknowledged -> {
          Consumer<Map<PartitionId, PartitionData>> respond =
              fetched -> {
                if (epoch == INITIAL_EPOCH && acquires) {
                  named.keySet().forEach(id -> fetched.computeIfAbsent(id, ShareResponses::empty));
                }
                responder.complete(
                    ShareResponses.ofFetch(call, fetched, acknowledged, lockDurationMs(session)));
              };
          if (!acquires) {
            respond.accept(new LinkedHashMap<>());
            return;
          }
          ShareFetch fetch =
              new ShareFetch(
                  call, session, data, maxBytes, purgatory, errors, disk.executorFor(request));
          long spentMs = TimeUnit.NANOSECONDS.toMillis(request.loop().nanoTime() - beganNanos);
          fetch.start(responder, data.maxWaitMs() - spentMs, respond);
        });
  }

  private Session sessionOf(
      Request request,
      ShareFetchRequestData data,
      Map<PartitionId, List<Acknowledgement>> named,
      boolean acknowledges) {
    if (data.shareSessionEpoch() == INITIAL_EPOCH) {
      if (acknowledges) {
        throw new InvalidRequestException("The first request of a session cannot acknowledge.");
      }
      return sessions.open(data.groupId(), data.memberId(), request.peer(), named.keySet());
    }
    List<PartitionId> forgotten = new ArrayList<>();
    for (ShareFetchRequestData.ForgottenTopic topic : data.forgottenTopicsData()) {
      topic.partitions().forEach(index -> forgotten.add(new PartitionId(topic.topicId(), index)));
    }
    return sessions.advance(
        data.groupId(), data.memberId(), data.shareSessionEpoch(), named.keySet(), forgotten);
  }

  private void acknowledge(ShareCall call, ShareAcknowledgeRequestData data, Responder responder) {
    admit(call.request(), data.groupId(), data.memberId());
    int epoch = data.shareSessionEpoch();
    if (epoch == INITIAL_EPOCH) {
      throw Errors.INVALID_SHARE_SESSION_EPOCH.exception();
    }
    Session session =
        sessions.advance(data.groupId(), data.memberId(), epoch, List.of(), List.of());
    acknowledge(
        call,
        session,
        partitionsOf(data),
        data.isRenewAck(),
        epoch,
        responder,
        results ->
            responder.complete(
                ShareResponses.ofAcknowledge(call, results, lockDurationMs(session))));
  }

  /**
   * Acknowledges, and closes the session in its last request.
   *
   * @param then runs on the request's loop when all is stored or has failed
   */
  private void acknowledge(
      ShareCall call,
      Session session,
      Map<PartitionId, List<Acknowledgement>> all,
      boolean mayRenew,
      int epoch,
      Responder responder,
      Consumer<Map<PartitionId, ApiError>> then) {
    Map<PartitionId, CompletableFuture<ApiError>> begun = new LinkedHashMap<>();
    all.forEach((id, acks) -> begun.put(id, acknowledge(call, session, id, acks, mayRenew)));
    List<CompletableFuture<?>> writes = new ArrayList<>(begun.values());
    if (epoch == FINAL_EPOCH) {
      writes.addAll(sessions.close(session));
    }
    Runnable finish =
        () -> {
          Map<PartitionId, ApiError> results = new LinkedHashMap<>();
          begun.forEach((id, result) -> results.put(id, result.join()));
          try {
            then.accept(results);
          } catch (RuntimeException e) {
            responder.fail(e);
          }
        };
    CompletableFuture<Void> stored =
        CompletableFuture.allOf(writes.toArray(CompletableFuture<?>[]::new));
    if (stored.isDone()) {
      finish.run();
    } else {
      CompletableFuture<?> unused = stored.thenRunAsync(finish, call.request().loop());
    }
  }

  private CompletableFuture<ApiError> acknowledge(
      ShareCall call,
      Session session,
      PartitionId id,
      List<Acknowledgement> acks,
      boolean mayRenew) {
    PartitionLookup found = call.lookUp(id);
    Errors error = found.error();
    if (found.topic() != null && !Acknowledgement.areValid(acks, mayRenew)) {
      error = Errors.INVALID_REQUEST;
    } else if (acks.isEmpty()) {
      error = error == Errors.NOT_LEADER_OR_FOLLOWER ? Errors.NONE : error;
    } else if (found.isUsable()) {
      SharePartition partition = session.group().find(id);
      if (partition != null) {
        return partition.acknowledge(session.member(), acks);
      }
      error = Errors.UNKNOWN_TOPIC_OR_PARTITION;
    }
    return CompletableFuture.completedFuture(new ApiError(error, null));
  }

  private int lockDurationMs(Session session) {
    return services.settingsOf(session.groupId()).lockDurationMs();
  }

  private static Map<PartitionId, List<Acknowledgement>> partitionsOf(ShareFetchRequestData data) {
    Map<PartitionId, List<Acknowledgement>> all = new LinkedHashMap<>();
    for (var topic : data.topics()) {
      for (var partition : topic.partitions()) {
        List<Acknowledgement> acks = new ArrayList<>();
        for (var each : partition.acknowledgementBatches()) {
          acks.add(
              new Acknowledgement(each.firstOffset(), each.lastOffset(), each.acknowledgeTypes()));
        }
        all.put(new PartitionId(topic.topicId(), partition.partitionIndex()), acks);
      }
    }
    return all;
  }

  private static Map<PartitionId, List<Acknowledgement>> partitionsOf(
      ShareAcknowledgeRequestData data) {
    Map<PartitionId, List<Acknowledgement>> all = new LinkedHashMap<>();
    for (var topic : data.topics()) {
      for (var partition : topic.partitions()) {
        List<Acknowledgement> acks = new ArrayList<>();
        for (var each : partition.acknowledgementBatches()) {
          acks.add(
              new Acknowledgement(each.firstOffset(), each.lastOffset(), each.acknowledgeTypes()));
        }
        all.put(new PartitionId(topic.topicId(), partition.partitionIndex()), acks);
      }
    }
    return all;
  }
}
