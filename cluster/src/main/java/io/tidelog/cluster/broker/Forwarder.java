package io.tidelog.cluster.broker;

import io.tidelog.cluster.net.ControllerChannel;
import io.tidelog.cluster.net.NodeContext;
import io.tidelog.cluster.raft.MetadataSource;
import io.tidelog.protocol.ClientName;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestFaults;
import java.io.Closeable;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.EnvelopeRequest;
import org.apache.kafka.common.requests.EnvelopeResponse;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.security.auth.KafkaPrincipalBuilder;
import org.apache.kafka.image.MetadataImage;

/**
 * Sends the requests that change metadata to the active controller. A response waits until this
 * broker has applied the change, so that its client can use a new topic, ACL or config at once.
 */
final class Forwarder implements Closeable {

  static final long TIMEOUT_MS = 60_000;

  /** The change is committed, so after this time the response leaves although this broker lags. */
  private static final long CATCH_UP_MS = 10_000;

  /** At least the header of an Envelope and its fields other than the request and the principal. */
  private static final int ENVELOPE_BYTES = 128;

  private static final Set<ApiKeys> READ_ONLY =
      Set.of(ApiKeys.DESCRIBE_QUORUM, ApiKeys.LIST_PARTITION_REASSIGNMENTS);

  private final NodeContext context;
  private final MetadataSource raft;
  private final MetadataFeed feed;
  private final ControllerChannel channel;
  private final ClientQueues queues = new ClientQueues();

  /** By listener name. Guarded by itself. */
  private final Map<String, KafkaPrincipalBuilder> serdes = new HashMap<>();

  Forwarder(NodeContext context, MetadataSource raft, MetadataFeed feed) {
    this.context = context;
    this.raft = raft;
    this.feed = feed;
    this.channel = new ControllerChannel(context, "forwarding", raft::leader);
  }

  /** Sends a client's request in an Envelope, with the client's principal and address. */
  CompletableFuture<AbstractResponse> forward(Request request, AbstractRequest body) {
    RequestHeader header =
        new RequestHeader(
            body.apiKey(), body.version(), request.clientId(), request.correlationId());
    CompletableFuture<AbstractResponse> response;
    try {
      response =
          inTurn(ClientName.of(request), envelope(request, header, body), TIMEOUT_MS)
              .thenApply(outer -> open(request, (EnvelopeResponse) outer, header));
    } catch (ApiException e) {
      return CompletableFuture.failedFuture(RequestFaults.rejected(request, e));
    }
    return READ_ONLY.contains(body.apiKey()) ? response : response.thenCompose(this::afterCatchUp);
  }

  /** The controller would close the connection, which all clients share, for a larger one. */
  private EnvelopeRequest.Builder envelope(
      Request request, RequestHeader header, AbstractRequest body) {
    ByteBuffer inner = body.serializeWithHeader(header);
    byte[] principal = principalOf(request);
    long maxBytes = context.settings().number("socket.request.max.bytes");
    if ((long) inner.remaining() + principal.length + ENVELOPE_BYTES > maxBytes) {
      throw new InvalidRequestException(
          "With its envelope for the controller, the request would exceed socket.request.max.bytes (%d)."
              .formatted(maxBytes));
    }
    return new EnvelopeRequest.Builder(inner, principal, request.clientAddress().getAddress());
  }

  /**
   * Sends a request after the earlier ones of the same client.
   *
   * @throws org.apache.kafka.common.errors.TimeoutException if too many of them wait
   */
  CompletableFuture<AbstractResponse> inTurn(
      Object client, AbstractRequest.Builder<?> request, long timeoutMs) {
    long deadlineMs = context.time().hiResClockMs() + timeoutMs;
    return queues.submit(
        client, () -> channel.send(request, deadlineMs - context.time().hiResClockMs()));
  }

  private byte[] principalOf(Request request) {
    synchronized (serdes) {
      return serdes
          .computeIfAbsent(request.listenerName(), context.clients()::principalBuilder)
          .serialize(request.principal());
    }
  }

  private static AbstractResponse open(
      Request request, EnvelopeResponse envelope, RequestHeader header) {
    Errors error = envelope.error();
    if (error == Errors.NONE) {
      return AbstractResponse.parseResponse(envelope.responseData(), header);
    }
    if (error == Errors.UNSUPPORTED_VERSION) {
      throw error.exception(
          "The active controller does not support "
              + header.apiKey().name
              + " v"
              + header.apiVersion()
              + ".");
    }
    // The error is this broker's, such as a missing permission, and must not look like the
    // client's.
    RequestFaults.rejected(
        request,
        error.exception("The active controller rejected its envelope with " + error + "."));
    throw Errors.UNKNOWN_SERVER_ERROR.exception(
        "The broker could not forward the request to the controller.");
  }

  /** Sends a request as this node. */
  CompletableFuture<AbstractResponse> send(AbstractRequest.Builder<?> request, long timeoutMs) {
    return channel.send(request, timeoutMs);
  }

  /** Completes with the response when this broker has applied all that the quorum has committed. */
  CompletableFuture<AbstractResponse> afterCatchUp(AbstractResponse response) {
    return channel
        .send(highWatermarkRequest(), CATCH_UP_MS)
        .thenCompose(fetched -> {
          long highWatermark =
              ((FetchResponse) fetched)
                  .data()
                  .responses()
                  .get(0)
                  .partitions()
                  .get(0)
                  .highWatermark();
          CompletableFuture<MetadataImage> applied =
              feed.when(image -> image.offset() >= highWatermark - 1);
          Future<?> timeout = context.after(CATCH_UP_MS, () -> applied.complete(null));
          return applied.whenComplete((image, failure) -> timeout.cancel(false));
        })
        .handle((image, failure) -> response);
  }

  /** A fetch without a replica id needs only ClusterAction, and leaves the leader's state alone. */
  private AbstractRequest.Builder<?> highWatermarkRequest() {
    MetadataImage image = feed.current();
    FetchRequestData.FetchPartition partition =
        new FetchRequestData.FetchPartition()
            .setCurrentLeaderEpoch(raft.leaderAndEpoch().epoch())
            .setFetchOffset(image.offset() + 1)
            .setLastFetchedEpoch(image.provenance().lastContainedEpoch());
    FetchRequestData request =
        new FetchRequestData().setClusterId(context.clusterId()).setMaxWaitMs(0).setMaxBytes(1);
    request
        .topics()
        .add(
            new FetchRequestData.FetchTopic()
                .setTopic(Topic.CLUSTER_METADATA_TOPIC_NAME)
                .setTopicId(Uuid.METADATA_TOPIC_ID)
                .setPartitions(List.of(partition)));
    return new FetchRequest.SimpleBuilder(request);
  }

  @Override
  public void close() {
    channel.close();
  }
}
