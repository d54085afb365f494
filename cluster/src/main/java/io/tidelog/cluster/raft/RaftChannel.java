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
import java.util.function.Supplier;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.BeginQuorumEpochRequestData;
import org.apache.kafka.common.message.EndQuorumEpochRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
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
import org.apache.kafka.raft.LeaderAndEpoch;
import org.apache.kafka.raft.NetworkChannel;
import org.apache.kafka.raft.RaftLog;
import org.apache.kafka.raft.RaftRequest;
import org.apache.kafka.raft.RaftResponse;
import org.apache.kafka.raft.RaftUtil;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries the Raft client's requests to the other voters. It sends a fetch only to a leader that
 * has passed an {@link OriginCheck} and has responded on that connection ever since.
 */
final class RaftChannel implements NetworkChannel {
  private static final Logger LOG = LoggerFactory.getLogger(RaftChannel.class);

  /** After a longer pause between two fetches, another process may have the leader's address. */
  private static final long MAX_PAUSE_MS = 500;

  private static final long ELECTION_MS = 5000;

  private record Leader(Node node, int epoch) {}

  private final NodeContext context;
  private final RaftLog log;
  private final int requestTimeoutMs;
  private final VoteGuard votes;
  private final Supplier<LeaderAndEpoch> known;
  private final RequestSender sender;
  private final AtomicInteger correlationIds = new AtomicInteger();
  private volatile BiConsumer<Node, Throwable> observer = (node, failure) -> {};
  private final PeerFaults warnings;

  /** Null unless the last fetch has succeeded. */
  private volatile Leader followed;

  private volatile long fetchedMs;
  private volatile Optional<Staleness.Fetch> lastFetch = Optional.empty();

  /** By address. */
  private final Map<String, String> problems = new ConcurrentSkipListMap<>();

  RaftChannel(
      NodeContext context,
      int requestTimeoutMs,
      VoteGuard votes,
      RaftLog log,
      Supplier<LeaderAndEpoch> known) {
    this.known = known;
    this.log = log;
    this.fetchedMs = context.time().hiResClockMs();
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
                    .toControllers(
                        "raft-client-" + context.nodeId(), requestTimeoutMs, context.metrics()),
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
    Node node = request.destination();
    CompletableFuture<AbstractResponse> sent;
    if (node == null) {
      sent = CompletableFuture.failedFuture(Errors.BROKER_NOT_AVAILABLE.exception());
    } else {
      sent =
          request.data() instanceof FetchRequestData own
              ? fetch(node, own)
              : send(node, request.data());
    }
    return sent.handle((response, failure) ->
        new RaftResponse.Inbound(
            request.correlationId(),
            data(request, response, Errors.maybeUnwrapException(failure)),
            node));
  }

  private CompletableFuture<AbstractResponse> send(Node node, ApiMessage data) {
    return sender.send(node, builder(data), requestTimeoutMs);
  }

  private CompletableFuture<AbstractResponse> fetch(Node node, FetchRequestData request) {
    Leader leader = new Leader(node, OriginCheck.partitionOf(request).currentLeaderEpoch());
    boolean continues = leader.equals(followed) && sinceFetchMs() < MAX_PAUSE_MS;
    OriginCheck check = continues ? null : OriginCheck.of(log);
    followed = null;
    long sentMs = context.time().hiResClockMs();
    return (check == null
            ? sender.send(node, builder(request), requestTimeoutMs, !continues)
            : checkAndFetch(node, request, check))
        .thenApply(response -> {
          if (errorOf(response) == Errors.NONE) {
            fetchedMs = context.time().hiResClockMs();
            followed = leader;
            long highWatermark = partitionOf(response).highWatermark();
            if (highWatermark >= 0) { // A new leader has none yet.
              lastFetch = Optional.of(new Staleness.Fetch(sentMs, highWatermark));
            }
          }
          return response;
        });
  }

  /** The fetch would get the same error as the check, so the Raft client handles it. */
  private CompletableFuture<AbstractResponse> checkAndFetch(
      Node node, FetchRequestData request, OriginCheck check) {
    return send(node, check.request(request))
        .thenCompose(response -> {
          if (errorOf(response) != Errors.NONE) {
            return CompletableFuture.completedFuture(response);
          }
          if (!check.isRefutedBy(partitionOf(response))) {
            return sender.send(node, builder(request), requestTimeoutMs, false);
          }
          String rejection =
              "The controller at %s has a metadata log of another origin than this node's, which keeps its data. Controllers that lost their disks have started a second quorum. %s"
                  .formatted(RequestSender.addressOf(node), OriginCheck.STEPS);
          context.host().fail(rejection, null);
          throw Errors.REQUEST_TIMED_OUT.exception(rejection);
        });
  }

  /** The Raft client silently ignores such a leader. During an election that is normal. */
  private void explainEarlierLeader(String address, AbstractResponse response) {
    if (response.data() instanceof FetchResponseData
        && errorOf(response) == Errors.UNKNOWN_LEADER_EPOCH
        && partitionOf(response).currentLeader().leaderId() >= 0
        && sinceFetchMs() > ELECTION_MS) {
      String problem =
          "The quorum at %s is in an earlier epoch than this node has seen. If that lasts, controllers that lost their disks have started a second quorum. %s"
              .formatted(address, OriginCheck.STEPS);
      problems.put(address, problem);
      if (warnings.admit(address, "rejections") >= 0) {
        LOG.warn("{}", problem);
      }
    }
  }

  Optional<Staleness.Fetch> lastFetch() {
    return lastFetch;
  }

  /** The time since a leader last served a fetch, or since startup. */
  long sinceFetchMs() {
    return context.time().hiResClockMs() - fetchedMs;
  }

  private static Errors errorOf(AbstractResponse fetched) {
    return ((FetchResponseData) fetched.data()).responses().isEmpty()
        ? Errors.UNKNOWN_SERVER_ERROR
        : Errors.forCode(partitionOf(fetched).errorCode());
  }

  private static FetchResponseData.PartitionData partitionOf(AbstractResponse fetched) {
    return ((FetchResponseData) fetched.data()).responses().get(0).partitions().get(0);
  }

  /**
   * The Raft client repeats a request after BROKER_NOT_AVAILABLE. It would stop for good after a
   * denial, which is also the response of a controller that has not loaded its ACLs yet.
   */
  private ApiMessage data(
      RaftRequest.Outbound request, AbstractResponse response, Throwable failure) {
    observer.accept(request.destination(), failure);
    ApiKeys api = ApiKeys.forId(request.data().apiKey());
    // The listener of a single node lacks Fetch. That is a wrong setting, and reported below.
    if (failure instanceof UnsupportedVersionException && api != ApiKeys.FETCH) {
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
      explainEarlierLeader(address, response);
      votes.received(request.data(), response.data(), known.get());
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
