package io.tidelog.handler.admin;

import io.tidelog.handler.common.AdvertisedAddress;
import io.tidelog.handler.common.Brokers;
import io.tidelog.metadata.NodeIdentity;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import io.tidelog.replica.MetadataCache;
import io.tidelog.security.acl.AccessControl;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.clients.admin.EndpointType;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.DescribeClusterResponseData.DescribeClusterBroker;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeClusterRequest;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.server.common.MetadataVersion;

/**
 * DescribeCluster: returns the brokers that have the listener of the request, or a single node as
 * its own controller.
 */
public final class DescribeClusterHandler implements RequestHandler {
  private final MetadataCache cache;
  private final boolean isCluster;
  private final AdvertisedAddress address;
  private final AccessControl access;
  private final EndpointType type;

  public DescribeClusterHandler(
      MetadataCache cache, AdvertisedAddress address, AccessControl access, EndpointType type) {
    this.type = type;
    this.cache = cache;
    this.isCluster = cache.settings().isCluster();
    this.address = address;
    this.access = access;
  }

  @Override
  public void handle(Request request, Responder responder) {
    DescribeClusterRequestData requested = request.body(DescribeClusterRequest.class).data();
    responder.complete(rejection(request, type).orElseGet(() -> describe(request, requested)));
  }

  /** The error response, if the request is for another type of endpoint than the one it reached. */
  public static Optional<DescribeClusterResponseData> rejection(Request request, EndpointType own) {
    byte type = request.body(DescribeClusterRequest.class).data().endpointType();
    EndpointType wanted = EndpointType.fromId(type);
    if (wanted == own) {
      return Optional.empty();
    }
    // Version 0 does not know the precise error.
    Errors mismatch =
        request.version() == 0 ? Errors.INVALID_REQUEST : Errors.MISMATCHED_ENDPOINT_TYPE;
    return Optional.of(
        wanted == EndpointType.UNKNOWN
            ? rejected(
                Errors.UNSUPPORTED_ENDPOINT_TYPE, "Endpoint type " + type + " is not supported.")
            : rejected(
                mismatch,
                "This endpoint is of type %s, but the request is for one of type %s."
                    .formatted(own, wanted)));
  }

  /** Rejects a request for the controllers below metadata version 3.7-IV0. */
  public static void requireControllerRegistration(MetadataImage image) {
    if (!image
        .features()
        .metadataVersion()
        .map(MetadataVersion::isControllerRegistrationSupported)
        .orElse(true)) {
      throw Errors.UNSUPPORTED_VERSION.exception(
          "Controllers do not register at the cluster's metadata.version.");
    }
  }

  private DescribeClusterResponseData describe(
      Request request, DescribeClusterRequestData requested) {
    if (type == EndpointType.CONTROLLER) {
      requireControllerRegistration(cache.image());
    }
    NodeIdentity node = cache.node();
    List<Node> alive;
    List<Node> listed;
    if (isCluster) {
      MetadataImage image = cache.image();
      alive = Brokers.alive(image, request.listenerName());
      listed =
          requested.includeFencedBrokers()
              ? Brokers.registered(image, request.listenerName())
              : alive;
    } else {
      InetSocketAddress own = address.of(request.peer());
      alive = List.of(new Node(node.nodeId(), own.getHostString(), own.getPort()));
      listed = alive;
    }
    DescribeClusterResponseData body =
        new DescribeClusterResponseData()
            .setEndpointType(type.id())
            .setClusterId(node.clusterId())
            .setControllerId(ClusterView.controllerId(alive, node.nodeId()));
    for (Node broker : listed) {
      body.brokers()
          .add(
              new DescribeClusterBroker()
                  .setBrokerId(broker.id())
                  .setHost(broker.host())
                  .setPort(broker.port())
                  .setRack(broker.rack())
                  .setIsFenced(broker.isFenced()));
    }
    return requested.includeClusterAuthorizedOperations()
        ? body.setClusterAuthorizedOperations(access.clusterOperations(request))
        : body;
  }

  private static DescribeClusterResponseData rejected(Errors error, String message) {
    return new DescribeClusterResponseData().setErrorCode(error.code()).setErrorMessage(message);
  }
}
