package io.tidelog.cluster.broker;

import io.tidelog.cluster.net.ControllerChannel;
import io.tidelog.cluster.net.NodeContext;
import io.tidelog.cluster.raft.MetadataSource;
import io.tidelog.protocol.Request;
import java.io.Closeable;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.TimeoutException;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the requests that change metadata to the active controller. A response waits until this
 * broker has applied the change, so that its client can use a new topic, ACL or config at once.
 */
final class Forwarder implements Closeable {
  private static final Logger LOG = LoggerFactory.getLogger(Forwarder.class);

  static final long TIMEOUT_MS = 60_000;

  /** The change is committed, so after this time the response leaves although this broker lags. */
  private static final long CATCH_UP_MS = 10_000;

  private static final int MAX_PENDING = 1000;
  private static final Set<ApiKeys> READ_ONLY =
      Set.of(ApiKeys.DESCRIBE_QUORUM, ApiKeys.LIST_PARTITION_REASSIGNMENTS);

  private final NodeContext context;
  private final MetadataSource raft;
  private final MetadataFeed feed;
  private final ControllerChannel channel;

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
    if (channel.pendingCount() >= MAX_PENDING) {
      return CompletableFuture.failedFuture(
          new TimeoutException(
              MAX_PENDING + " requests are already waiting for the active controller."));
    }
    RequestHeader header =
        new RequestHeader(
            body.apiKey(), body.version(), request.clientId(), request.correlationId());
    EnvelopeRequest.Builder envelope =
        new EnvelopeRequest.Builder(
            body.serializeWithHeader(header),
            principalOf(request),
            request.clientAddress().getAddress());
    CompletableFuture<AbstractResponse> response =
        channel
            .send(envelope, TIMEOUT_MS)
            .thenApply(outer -> open((EnvelopeResponse) outer, header));
    return READ_ONLY.contains(body.apiKey()) ? response : response.thenCompose(this::afterCatchUp);
  }

  private byte[] principalOf(Request request) {
    synchronized (serdes) {
      return serdes
          .computeIfAbsent(request.listenerName(), context.clients()::principalBuilder)
          .serialize(request.principal());
    }
  }

  private static AbstractResponse open(EnvelopeResponse envelope, RequestHeader header) {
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
    LOG.warn(
        "The active controller rejected a forwarded {} request with {}",
        header.apiKey().name,
        error);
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
        .thenCompose(
            fetched -> {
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
