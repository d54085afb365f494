package io.tidelog.health;

import io.tidelog.health.Facts.Silence;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ApiVersionsRequest;
import org.apache.kafka.common.requests.MetadataRequest;
import org.jspecify.annotations.NullMarked;

/**
 * Finds out who responds at a broker's address, and which brokers that node lists. It needs no
 * permission. An event loop responds, so a broker whose workers are busy is not taken for dead.
 */
@NullMarked
final class Greeting {
  static final Silence OTHER_BROKER =
      new Silence("another broker has its address", Silence.Cause.OTHER_NODE);

  /** More than a jumbo frame. A path with a wrong MTU passes small requests and drops records. */
  private static final int PADDING_BYTES = 10_000;

  /** No version of the protocol defines it, so every broker ignores it. */
  private static final int PADDING_TAG = 10_000;

  private static final short FIRST_VERSION_WITH_TAGS = 3;

  private final String clusterId;
  private final CompletableFuture<AbstractResponse> versions;
  private final CompletableFuture<AbstractResponse> metadata;

  Greeting(Survey.Nodes nodes, String clusterId, Facts.Broker broker) {
    this.clusterId = clusterId;
    ApiVersionsRequestData expected = new ApiVersionsRequest.Builder().build().data().duplicate();
    if (clusterId != null) { // From version 5 on, another node rejects the request (KIP-1242).
      expected.setClusterId(clusterId).setNodeId(broker.id());
    }
    versions = nodes.send(broker, padded(expected));
    metadata = nodes.send(broker, new MetadataRequest.Builder(List.of(), false));
  }

  /** Kafka's builder copies the data without its unknown fields. */
  private static AbstractRequest.Builder<?> padded(ApiVersionsRequestData data) {
    return new AbstractRequest.Builder<ApiVersionsRequest>(ApiKeys.API_VERSIONS) {
      @Override
      public ApiVersionsRequest build(short version) {
        ApiVersionsRequestData copy = data.duplicate();
        if (version >= FIRST_VERSION_WITH_TAGS) {
          copy.unknownTaggedFields().add(new RawTaggedField(PADDING_TAG, new byte[PADDING_BYTES]));
        }
        return new ApiVersionsRequest(copy, version);
      }
    };
  }

  CompletableFuture<?> done() {
    return CompletableFuture.allOf(versions, metadata);
  }

  /** Why the node that responded is not the broker. */
  Optional<Silence> otherNode() {
    return described()
        .map(MetadataResponseData::clusterId)
        .filter(id -> !id.equals(clusterId))
        .map(id ->
            new Silence("a node of cluster " + id + " has its address", Silence.Cause.OTHER_NODE))
        .or(() ->
            responseTo(versions)
                .filter(body -> body.errorCounts().containsKey(Errors.REBOOTSTRAP_REQUIRED))
                .map(rejection -> OTHER_BROKER));
  }

  /** Empty if some node has responded. */
  Optional<Silence> silence() {
    return versions
        .handle((body, failure) ->
            Optional.ofNullable(failure)
                .map(Errors::maybeUnwrapException)
                .map(Greeting::silenceAfter))
        .getNow(Optional.of(new Silence("no response in time", Silence.Cause.TIMEOUT)));
  }

  Optional<Set<Integer>> listed() {
    return described()
        .map(body -> new TreeSet<>(body.brokers().stream().map(one -> one.nodeId()).toList()));
  }

  private Optional<MetadataResponseData> described() {
    return responseTo(metadata).map(body -> (MetadataResponseData) body.data());
  }

  private static Optional<AbstractResponse> responseTo(
      CompletableFuture<AbstractResponse> request) {
    return request.handle((body, failure) -> Optional.ofNullable(body)).getNow(Optional.empty());
  }

  private static Silence silenceAfter(Throwable failure) {
    String reason =
        failure.getMessage() == null
            ? failure.getClass().getSimpleName()
            : failure.getMessage().replaceFirst("\\.$", "");
    boolean isTimeout = Errors.forException(failure) == Errors.REQUEST_TIMED_OUT;
    return new Silence(reason, isTimeout ? Silence.Cause.TIMEOUT : Silence.Cause.NO_CONNECTION);
  }
}
