package io.tidelog.cluster.raft;

import io.tidelog.cluster.net.NodeContext;
import io.tidelog.cluster.net.Reply;
import io.tidelog.cluster.net.RequestSender;
import io.tidelog.protocol.PeerFaults;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.BeginQuorumEpochRequestData;
import org.apache.kafka.common.message.EndQuorumEpochRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchSnapshotRequestData;
import org.apache.kafka.common.message.UpdateRaftVoterRequestData;
import org.apache.kafka.common.message.VoteRequestData;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ApiVersionsRequest;
import org.apache.kafka.common.requests.BeginQuorumEpochRequest;
import org.apache.kafka.common.requests.EndQuorumEpochRequest;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchSnapshotRequest;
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

  private final NodeContext context;
  private final int requestTimeoutMs;
  private final VoteGuard votes;
  private final RequestSender sender;
  private final AtomicInteger correlationIds = new AtomicInteger();
  private volatile BiConsumer<Node, Throwable> observer = (node, failure) -> {};
  private final PeerFaults warnings;

  /** By address. */
  private final Map<String, String> problems = new ConcurrentSkipListMap<>();

  RaftChannel(NodeContext context, int requestTimeoutMs, VoteGuard votes) {
    this.votes = votes;
    this.context = context;
    this.warnings = new PeerFaults(LOG::warn, context.time()::nanoseconds);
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
    Node node = request.destination();
    if (node == null) {
      return RaftUtil.errorResponse(api, Errors.BROKER_NOT_AVAILABLE);
    }
    String address = RequestSender.addressOf(node);
    Reply reply = new Reply(node, response, failure);
    Optional<String> problem = reply.problem();
    if (problem.isEmpty()) {
      problems.remove(address);
      votes.received(request.data(), response.data());
      return response.data();
    }
    problems.put(address, problem.get());
    long repeats = reply.isOutage() ? -1 : warnings.admit(address, "rejections");
    if (repeats >= 0) {
      LOG.warn(
          "A request to a controller failed. {}{}",
          problem.get(),
          repeats == 0 ? "" : " (" + repeats + " more since the last such line)");
    }
    return RaftUtil.errorResponse(api, Errors.BROKER_NOT_AVAILABLE);
  }

  /** Why the last request to each controller failed, as sentences; empty if none did. */
  String problems() {
    return String.join(" ", problems.values());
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
