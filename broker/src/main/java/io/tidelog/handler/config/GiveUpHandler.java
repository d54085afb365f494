package io.tidelog.handler.config;

import io.tidelog.healing.Healer;
import io.tidelog.healing.Healer.Unavailable;
import io.tidelog.healing.UnavailableConfigs;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import io.tidelog.replica.CombinedNode;
import io.tidelog.security.acl.Permission;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.OffsetRanges;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData.AlterConfigsResourceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.IncrementalAlterConfigsRequest;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves {@code tidelog cluster give-up}. The request names the ranges to give up by subtracting
 * them from one of the {@link UnavailableConfigs}. It only accepts offsets that are unavailable
 * now, so a request never applies to later damage.
 *
 * @param others handles all other config changes
 */
record GiveUpHandler(CombinedNode node, RequestHandler others) implements RequestHandler {
  private static final Logger LOG = LoggerFactory.getLogger(GiveUpHandler.class);

  @Override
  public void handle(Request request, Responder responder) {
    if (!(request.body() instanceof IncrementalAlterConfigsRequest alter)
        || alter.data().resources().stream().noneMatch(GiveUpHandler::givesUp)) {
      others.handle(request, responder);
      return;
    }
    CompletableFuture<Void> done;
    try {
      done = giveUp(request, alter.data());
    } catch (ApiException rejected) {
      done = CompletableFuture.failedFuture(rejected);
    }
    responder.completeWhenDone(done.handle((none, failure) -> response(alter.data(), failure)));
  }

  private static boolean givesUp(AlterConfigsResource resource) {
    return resource.resourceType() == ConfigResource.Type.BROKER.id()
        && resource.configs().stream()
            .anyMatch(config -> config.name().startsWith(UnavailableConfigs.PREFIX));
  }

  private CompletableFuture<Void> giveUp(Request request, IncrementalAlterConfigsRequestData data) {
    if (!node.access().allows(request, Permission.ALTER_CLUSTER)) {
      throw Permission.ALTER_CLUSTER.error().exception();
    }
    AlterableConfig config = onlyConfigOf(data);
    List<OffsetRange> ranges = rangesOf(config);
    Unavailable replica =
        Healer.toGiveUp(node.cache()).stream()
            .filter(one -> UnavailableConfigs.name(one.partition()).equals(config.name()))
            .filter(one -> one.isEndUnknown() ? one.ranges().equals(ranges) : covers(one, ranges))
            .findFirst()
            .orElseThrow(() ->
                new InvalidRequestException(
                    "These are not the unavailable offsets of this replica; they may have changed."));
    if (data.validateOnly()) {
      return CompletableFuture.completedFuture(null);
    }
    LOG.warn(
        "{} at {} asks to give up offsets {} of {}; brokers that did not respond: {}",
        request.principal(),
        request.clientAddress().getHostAddress(),
        UnavailableConfigs.format(ranges),
        replica.partition(),
        replica.silentBrokers());
    List<CompletableFuture<List<OffsetRange>>> orders =
        ranges.stream().map(range -> node.healer().giveUp(replica.partition(), range)).toList();
    return CompletableFuture.allOf(orders.toArray(CompletableFuture<?>[]::new))
        .thenRun(() -> {
          List<OffsetRange> givenUp =
              orders.stream().flatMap(order -> order.join().stream()).toList();
          // The Admin client only shows the message of an error.
          if (!replica.isEndUnknown() && !givenUp.equals(ranges)) {
            throw Errors.OFFSET_OUT_OF_RANGE.exception(
                UnavailableConfigs.PARTLY + UnavailableConfigs.format(givenUp));
          }
        });
  }

  private static boolean covers(Unavailable replica, List<OffsetRange> ranges) {
    return !ranges.isEmpty() && OffsetRanges.of(replica.ranges()).intersect(ranges).equals(ranges);
  }

  private AlterableConfig onlyConfigOf(IncrementalAlterConfigsRequestData data) {
    int nodeId = node.cache().node().nodeId();
    AlterConfigsResource resource = data.resources().iterator().next();
    if (data.resources().size() == 1
        && resource.resourceName().equals(Integer.toString(nodeId))
        && resource.configs().size() == 1) {
      AlterableConfig config = resource.configs().iterator().next();
      if (config.configOperation() == OpType.SUBTRACT.id() && config.value() != null) {
        return config;
      }
    }
    throw new InvalidRequestException(
        "Giving up offsets needs a request with one SUBTRACT operation, for broker %d."
            .formatted(nodeId));
  }

  private static List<OffsetRange> rangesOf(AlterableConfig config) {
    try {
      return UnavailableConfigs.parseRanges(config.value());
    } catch (IllegalArgumentException malformed) {
      throw new InvalidRequestException(malformed.getMessage());
    }
  }

  private static IncrementalAlterConfigsResponseData response(
      IncrementalAlterConfigsRequestData data, Throwable failure) {
    ApiError error = failure == null ? ApiError.NONE : ApiError.fromThrowable(failure);
    return new IncrementalAlterConfigsResponseData()
        .setResponses(
            data.resources().stream()
                .map(resource ->
                    new AlterConfigsResourceResponse()
                        .setResourceType(resource.resourceType())
                        .setResourceName(resource.resourceName())
                        .setErrorCode(error.error().code())
                        .setErrorMessage(error.message()))
                .toList());
  }
}
