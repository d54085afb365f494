package io.tidelog.handler.admin;

import io.tidelog.handler.common.AdvertisedAddress;
import io.tidelog.metadata.NodeIdentity;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import io.tidelog.security.acl.AccessControl;
import java.net.InetSocketAddress;
import org.apache.kafka.clients.admin.EndpointType;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.DescribeClusterResponseData.DescribeClusterBroker;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeClusterRequest;

/** DescribeCluster: returns this broker as the only node. */
final class DescribeClusterHandler implements RequestHandler {
  private final NodeIdentity node;
  private final AdvertisedAddress address;
  private final AccessControl access;

  DescribeClusterHandler(NodeIdentity node, AdvertisedAddress address, AccessControl access) {
    this.node = node;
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
    InetSocketAddress advertised = address.of(request.peer());
    DescribeClusterResponseData body =
        new DescribeClusterResponseData()
            .setClusterId(node.clusterId())
            .setControllerId(node.nodeId());
    body.brokers()
        .add(
            new DescribeClusterBroker()
                .setBrokerId(node.nodeId())
                .setHost(advertised.getHostString())
                .setPort(advertised.getPort()));
    return requested.includeClusterAuthorizedOperations()
        ? body.setClusterAuthorizedOperations(access.clusterOperations(request))
        : body;
  }

  private static DescribeClusterResponseData rejected(Errors error, String message) {
    return new DescribeClusterResponseData().setErrorCode(error.code()).setErrorMessage(message);
  }
}
