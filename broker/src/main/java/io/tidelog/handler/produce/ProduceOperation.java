package io.tidelog.handler.produce;

import io.tidelog.coordinator.txn.Transactions;
import io.tidelog.handler.common.Brokers;
import io.tidelog.handler.common.LogErrors;
import io.tidelog.handler.common.PartitionLookup;
import io.tidelog.protocol.ClientName;
import io.tidelog.protocol.PeerFaults;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.Responder;
import io.tidelog.record.RecordBatch;
import io.tidelog.replica.Features;
import io.tidelog.replica.MetadataCache;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.security.acl.Permission;
import io.tidelog.storage.append.DecompressionLimit;
import io.tidelog.storage.limit.Limit;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.InvalidPidMappingException;
import org.apache.kafka.common.errors.TransactionalIdAuthorizationException;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.NodeEndpoint;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.message.ProduceResponseData.TopicProduceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.PartitionRegistration;

/**
 * One Produce request, from partition lookup to response. Its batches are appended in the current
 * round of the event loop, except those that wait for {@link TransactionVerification} or need an
 * {@link AppendJob}.
 *
 * <p>acks=0 gets no response, and a failure closes the connection. With acks=all the response waits
 * until the high watermark has passed each batch, which on a single node is immediate. If the topic
 * requires an fsync, acks=1 waits in the same way.
 *
 * <p>A batch that waits for other replicas can fail and still stay in the log. Without idempotence
 * its retry is then a duplicate, so a connection has only one such request at a time, as in Kafka.
 */
final class ProduceOperation implements AppendQueue.Entry {
  private static final short FIRST_VERSION_WITH_TOPIC_IDS = 13;
  private static final short FIRST_VERSION_WITH_LEADER_HINT = 10;

  private final Request request;
  private final ProduceRequestData data;
  private final short acks;
  private final Responder responder;
  private final Transactions transactions;
  private final PeerFaults faults;
  private final ProduceResponseData response = new ProduceResponseData();
  private final ArrayList<PartitionAppend> appends = new ArrayList<>(0);
  private final AccessControl access;
  private final AppendQueue queue;
  private final MetadataCache cache;

  ProduceOperation(
      Request request,
      Responder responder,
      Transactions transactions,
      PeerFaults faults,
      AccessControl access,
      AppendQueue queue,
      MetadataCache cache) {
    this.request = request;
    this.data = request.body(ProduceRequest.class).data();
    this.acks = data.acks();
    this.responder = responder;
    this.transactions = transactions;
    this.faults = faults;
    this.access = access;
    this.queue = queue;
    this.cache = cache;
  }

  void start(LogErrors errors, Features features) {
    lookUpPartitions(errors, features);
    limitDecompression(cache.limits().requestDecompressedBytes());
    try {
      checkTransactionalBatches();
    } catch (ApiException rejected) {
      reject(rejected);
      return;
    }
    append();
  }

  /**
   * These cannot wait in the queue: no request may start after a failed acks=0 request, or overtake
   * a batch that awaits verification.
   */
  private boolean isImmediate() {
    return acks == 0 || data.transactionalId() != null;
  }

  private void append() {
    if (isImmediate() && !queue.isEmpty()) {
      queue.flushThen(this::appendOrFail); // A transaction guard must reflect every earlier append.
      return;
    }
    AppendJob earlier = queue.jobOf(request.peer());
    if (earlier != null) {
      earlier.thenRun(this::appendOrFail, request.sizeBytes());
      // Unless this request keeps its place, the connection starts no further one.
      if (!isImmediate() && queue.mayGatherBehind(earlier)) {
        request.keepPlace();
      }
      return;
    }
    if (isImmediate()) {
      ImmediateAppend.start(this, queue);
      return;
    }
    for (PartitionAppend append : appends) {
      append.prepare(acks, request.version(), false); // Only a transactional batch takes a lock.
    }
    request.keepPlace();
    queue.add(this);
  }

  private void appendOrFail() {
    try {
      append();
    } catch (Throwable thrown) {
      fail(thrown);
    }
  }

  @Override
  public List<PartitionAppend> appends() {
    return appends;
  }

  @Override
  public Request request() {
    return request;
  }

  @Override
  public void afterAppend() {
    boolean needsVerification = false;
    for (PartitionAppend append : appends) {
      append.collectResult();
      needsVerification |= append.needsVerification();
    }
    if (needsVerification) {
      new TransactionVerification(request, transactions, queue, appends, this::respond, responder)
          .start();
    } else {
      respond();
    }
  }

  @Override
  public void fail(Throwable cause) {
    responder.fail(cause);
  }

  private void lookUpPartitions(LogErrors errors, Features features) {
    String client = ClientName.of(request);
    for (TopicProduceData topic : data.topicData()) {
      TopicProduceResponse topicResponse =
          new TopicProduceResponse()
              .setName(topic.name())
              .setTopicId(topic.topicId())
              .setPartitionResponses(new ArrayList<>(topic.partitionData().size()));
      response.responses().add(topicResponse);
      appends.ensureCapacity(appends.size() + topic.partitionData().size());
      Boolean mayWrite = null;
      for (PartitionProduceData partition : topic.partitionData()) {
        PartitionLookup found =
            request.version() < FIRST_VERSION_WITH_TOPIC_IDS
                ? PartitionLookup.byName(cache, topic.name(), partition.index())
                : PartitionLookup.byId(cache, topic.topicId(), partition.index());
        // An unknown topic id has no name to authorize.
        if (access.isEnforced() && found.error() != Errors.UNKNOWN_TOPIC_ID) {
          if (mayWrite == null) {
            String name = found.topic() == null ? topic.name() : found.topic().name();
            mayWrite = access.allows(request, Permission.WRITE_TOPIC, name);
          }
          found = mayWrite ? found : found.withError(Errors.TOPIC_AUTHORIZATION_FAILED);
        }
        PartitionAppend append =
            new PartitionAppend(found, topic, partition, queue.postponed, errors, client, features);
        appends.add(append);
        if (append.isRepeatedByRetry() && append.needsCommit(acks)) {
          request.holdBackNext();
        }
        topicResponse.partitionResponses().add(append.response());
      }
    }
  }

  private void limitDecompression(Limit limit) {
    DecompressionLimit shared = null;
    for (PartitionAppend append : appends) {
      if (append.batch().isCompressed()) {
        if (shared == null) {
          shared = new DecompressionLimit(limit.max(), () -> limit.reject("a batch of " + request));
        }
        append.setDecompressionLimit(shared);
      }
    }
  }

  /**
   * Transactional batches need a transactional id that the client may use, and must all come from
   * one producer.
   */
  private void checkTransactionalBatches() {
    RecordBatch previous = null;
    for (PartitionAppend append : appends) {
      if (!append.batch().isTransactional()) {
        continue;
      }
      if (data.transactionalId() == null) {
        throw new TransactionalIdAuthorizationException(
            "The request has a transactional batch but no transactional id.");
      }
      if (previous == null
          && access.isEnforced()
          && !access.allows(request, Permission.WRITE_TRANSACTIONAL_ID, data.transactionalId())) {
        throw Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED.exception();
      }
      RecordBatch header = append.batch().header();
      if (previous != null
          && (previous.producerId() != header.producerId()
              || previous.producerEpoch() != header.producerEpoch())) {
        throw new InvalidPidMappingException(
            "Transactional records contained more than one producer ID");
      }
      previous = header;
    }
  }

  /** Rejects the whole request before anything is appended. */
  private void reject(ApiException cause) {
    faults.log(
        request.peer(),
        Errors.forException(cause).name(),
        () -> "Rejected " + request + ": " + cause.getMessage());
    if (acks == 0) {
      responder.closeConnection();
    } else {
      responder.fail(cause);
    }
  }

  private void respond() {
    if (acks == 0) {
      finishWithoutResponse();
      return;
    }
    boolean mustWait = false;
    for (PartitionAppend append : appends) {
      PartitionProduceResponse result = append.response();
      if (result.errorCode() != Errors.NONE.code() && append.batch().isIdempotent()) {
        queue.postponed.respond(append);
      }
      if (result.errorMessage() != null) {
        faults.log(
            request.peer(),
            Errors.forCode(result.errorCode()).name(),
            () -> "Rejected " + request + " for " + append.name() + ": " + result.errorMessage());
      }
      if (append.awaitsCommit()) {
        mustWait = true;
        if (append.isRepeatedByRetry()) {
          request.holdBackNext();
        }
      }
    }
    if (mustWait) {
      request.releaseBuffer();
      responder.setWaitingForOthers(awaitsReplicas());
      new DelayedProduce(appends, request.loop(), queue, this::complete)
          .start(responder, data.timeoutMs());
    } else {
      complete();
    }
  }

  private boolean awaitsReplicas() {
    for (PartitionAppend append : appends) {
      if (append.awaitsCommit() && !append.commitsByLocalSync()) {
        return true;
      }
    }
    return false;
  }

  private void complete() {
    for (PartitionAppend append : appends) {
      append.collectCommit();
      if (append.isDeposed()) {
        // A Java producer asks for metadata where it is connected, so it would keep asking here.
        request.closeAfterResponse();
      }
      if (append.response().errorCode() == Errors.NOT_LEADER_OR_FOLLOWER.code()
          && request.version() >= FIRST_VERSION_WITH_LEADER_HINT) {
        addLeaderHint(append);
      }
    }
    responder.complete(response);
  }

  /** Saves the client a Metadata request (KIP-951). */
  private void addLeaderHint(PartitionAppend append) {
    MetadataImage image = cache.image();
    PartitionProduceResponse result = append.response();
    PartitionRegistration state = Brokers.withLeader(image, append.topicId(), result.index());
    if (!Brokers.isOtherLeader(state, cache)) {
      return;
    }
    result.currentLeader().setLeaderId(state.leader).setLeaderEpoch(state.leaderEpoch);
    if (response.nodeEndpoints().find(state.leader) == null) {
      Brokers.find(image, state.leader, request.listenerName())
          .map(node ->
              new NodeEndpoint()
                  .setNodeId(node.id())
                  .setHost(node.host())
                  .setPort(node.port())
                  .setRack(node.rack()))
          .ifPresent(response.nodeEndpoints()::add);
    }
  }

  private void finishWithoutResponse() {
    for (TopicProduceResponse topic : response.responses()) {
      for (PartitionProduceResponse partition : topic.partitionResponses()) {
        if (partition.errorCode() != Errors.NONE.code()) {
          faults.log(request.peer(), "acks=0", () -> describeClose(topic, partition));
          responder.closeConnection();
          return;
        }
      }
    }
    responder.none();
  }

  private String describeClose(TopicProduceResponse topic, PartitionProduceResponse partition) {
    return "Closing the connection because %s has acks=0 and failed with %s for %s-%s"
        .formatted(
            request,
            Errors.forCode(partition.errorCode()),
            topic.name().isEmpty() ? topic.topicId() : topic.name(),
            partition.index());
  }
}
