package io.tidelog.cluster.raft;

import io.tidelog.cluster.net.NodeContext;
import io.tidelog.cluster.net.RequestSender;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.message.AddRaftVoterRequestData;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.BeginQuorumEpochRequestData;
import org.apache.kafka.common.message.EndQuorumEpochRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchSnapshotRequestData;
import org.apache.kafka.common.message.RemoveRaftVoterRequestData;
import org.apache.kafka.common.message.UpdateRaftVoterRequestData;
import org.apache.kafka.common.message.VoteRequestData;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.AddRaftVoterRequest;
import org.apache.kafka.common.requests.ApiVersionsRequest;
import org.apache.kafka.common.requests.BeginQuorumEpochRequest;
import org.apache.kafka.common.requests.EndQuorumEpochRequest;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchSnapshotRequest;
import org.apache.kafka.common.requests.RemoveRaftVoterRequest;
import org.apache.kafka.common.requests.UpdateRaftVoterRequest;
import org.apache.kafka.common.requests.VoteRequest;
import org.apache.kafka.raft.NetworkChannel;
import org.apache.kafka.raft.RaftRequest;
import org.apache.kafka.raft.RaftResponse;
import org.apache.kafka.raft.RaftUtil;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Carries the Raft client's requests to the other voters. */
final class RaftChannel implements NetworkChannel {
  private static final Logger LOG = LoggerFactory.getLogger(RaftChannel.class);
  private static final long WARNING_INTERVAL_MS = 30_000;

  private final NodeContext context;
  private final int requestTimeoutMs;
  private final VoteGuard votes;
  private final RequestSender sender;
  private final AtomicInteger correlationIds = new AtomicInteger();
  private volatile BiConsumer<Node, Throwable> observer = (node, failure) -> {};
  private volatile long nextWarningMs = Long.MIN_VALUE;

  RaftChannel(NodeContext context, int requestTimeoutMs, VoteGuard votes) {
    this.votes = votes;
    this.context = context;
    this.requestTimeoutMs = requestTimeoutMs;
    this.sender =
        new RequestSender(
            context.threadPrefix() + "raft-requests",
            () ->
                context
                    .clients()
                    .toControllers("raft-client-" + context.nodeId(), requestTimeoutMs),
            context.time(),
            context.fatal());
  }

  /** Reports the end of each request: its destination, and its failure or null. */
  void observe(BiConsumer<Node, Throwable> outcomes) {
    observer = outcomes;
  }

  @Override
  public int newCorrelationId() {
    return correlationIds.getAndIncrement();
  }

  @Override
  public ListenerName listenerName() {
    return new ListenerName(context.cluster().toControllers().listener());
  }

  @Override
  public CompletionStage<RaftResponse.Inbound> send(RaftRequest.Outbound request) {
    votes.sending(request.data());
    CompletableFuture<AbstractResponse> sent =
        request.destination() == null
            ? CompletableFuture.failedFuture(Errors.BROKER_NOT_AVAILABLE.exception())
            : sender.send(request.destination(), builder(request.data()), requestTimeoutMs);
    return sent.handle(
        (response, failure) ->
            new RaftResponse.Inbound(
                request.correlationId(), data(request, response, failure), request.destination()));
  }

  /**
   * The Raft client repeats a request after BROKER_NOT_AVAILABLE. It would stop for good after a
   * denial, which is also the response of a controller that has not loaded its ACLs yet.
   */
  private ApiMessage data(
      RaftRequest.Outbound request, AbstractResponse response, Throwable failure) {
    observer.accept(request.destination(), failure);
    ApiKeys api = ApiKeys.forId(request.data().apiKey());
    if (failure instanceof UnsupportedVersionException) {
      return RaftUtil.errorResponse(api, Errors.UNSUPPORTED_VERSION);
    }
    if (failure instanceof AuthenticationException) {
      warn(request, "the login failed: " + failure.getMessage());
    } else if (failure == null) {
      Map<Errors, Integer> errors = response.errorCounts();
      if (errors.containsKey(Errors.CLUSTER_AUTHORIZATION_FAILED)) {
        warn(request, "this node's principal lacks the ClusterAction permission.");
      } else if (errors.containsKey(Errors.INCONSISTENT_CLUSTER_ID)) {
        warn(request, "its cluster.id is not " + context.clusterId() + ".");
      } else {
        votes.received(request.data(), response.data());
        return response.data();
      }
    }
    return RaftUtil.errorResponse(api, Errors.BROKER_NOT_AVAILABLE);
  }

  private void warn(RaftRequest.Outbound request, String problem) {
    long nowMs = context.time().hiResClockMs();
    if (nowMs >= nextWarningMs) {
      nextWarningMs = nowMs + WARNING_INTERVAL_MS;
      LOG.warn(
          "Controller {} rejects this node: {}",
          RequestSender.addressOf(request.destination()),
          problem);
    }
  }

  private static AbstractRequest.Builder<?> builder(ApiMessage data) {
    ApiKeys api = ApiKeys.forId(data.apiKey());
    return switch (api) {
      case FETCH -> new FetchRequest.SimpleBuilder((FetchRequestData) data);
      case FETCH_SNAPSHOT -> new FetchSnapshotRequest.Builder((FetchSnapshotRequestData) data);
      case VOTE -> new VoteRequest.Builder((VoteRequestData) data);
      case BEGIN_QUORUM_EPOCH ->
          new BeginQuorumEpochRequest.Builder((BeginQuorumEpochRequestData) data);
      case END_QUORUM_EPOCH -> new EndQuorumEpochRequest.Builder((EndQuorumEpochRequestData) data);
      case ADD_RAFT_VOTER -> new AddRaftVoterRequest.Builder((AddRaftVoterRequestData) data);
      case REMOVE_RAFT_VOTER ->
          new RemoveRaftVoterRequest.Builder((RemoveRaftVoterRequestData) data);
      case UPDATE_RAFT_VOTER ->
          new UpdateRaftVoterRequest.Builder((UpdateRaftVoterRequestData) data);
      case API_VERSIONS ->
          new ApiVersionsRequest.Builder(
              (ApiVersionsRequestData) data, api.oldestVersion(), api.latestVersion());
      default -> throw new IllegalArgumentException(api.name + " is not a Raft request");
    };
  }

  @Override
  public void close() {
    sender.close();
  }
}
