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
import org.apache.kafka.clients.admin.EndpointType;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.DescribeClusterResponseData.DescribeClusterBroker;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeClusterRequest;
import org.apache.kafka.image.MetadataImage;

/** DescribeCluster: returns the brokers that have the listener of the request. */
final class DescribeClusterHandler implements RequestHandler {
  private final MetadataCache cache;
  private final boolean isCluster;
  private final AdvertisedAddress address;
  private final AccessControl access;

  DescribeClusterHandler(MetadataCache cache, AdvertisedAddress address, AccessControl access) {
    this.cache = cache;
    this.isCluster = cache.settings().isCluster();
    this.address = address;
    this.access = access;
  }

  @Override
  public void handle(Request request, Responder responder) {
    DescribeClusterRequestData requested = request.body(DescribeClusterRequest.class).data();
    EndpointType wanted = EndpointType.fromId(requested.endpointType());
    responder.complete(
        switch (wanted) {
          case BROKER -> describe(request, requested);
          case CONTROLLER ->
              rejected(
                  Errors.MISMATCHED_ENDPOINT_TYPE,
                  "This endpoint is of type BROKER, but the request is for one of type CONTROLLER.");
          case UNKNOWN ->
              rejected(
                  Errors.UNSUPPORTED_ENDPOINT_TYPE,
                  "Endpoint type " + requested.endpointType() + " is not supported.");
        });
  }

  private DescribeClusterResponseData describe(
      Request request, DescribeClusterRequestData requested) {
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
