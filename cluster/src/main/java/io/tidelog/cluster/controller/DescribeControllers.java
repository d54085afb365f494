package io.tidelog.cluster.controller;

import io.tidelog.cluster.net.NodeContext;
import io.tidelog.cluster.raft.RaftNode;
import io.tidelog.handler.admin.DescribeClusterHandler;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import io.tidelog.security.acl.AccessControl;
import org.apache.kafka.clients.admin.EndpointType;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.DescribeClusterResponseData.DescribeClusterBroker;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeClusterRequest;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.ControllerRegistration;

/**
 * DescribeCluster: lists the registered controllers, for clients with bootstrap.controllers.
 *
 * <p>The response waits for an election to end. After a response without an active controller,
 * Kafka's admin client does not ask again for minutes, and its calls time out.
 */
record DescribeControllers(
    NodeContext context, RaftNode raft, ControllerImage image, AccessControl access)
    implements RequestHandler {
  private static final long MAX_WAIT_MS = 10_000;
  private static final long RETRY_MS = 50;

  @Override
  public void handle(Request request, Responder responder) {
    attempt(request, responder, MAX_WAIT_MS);
  }

  private void attempt(Request request, Responder responder, long remainingMs) {
    try {
      DescribeClusterResponseData body =
          DescribeClusterHandler.rejection(request, EndpointType.CONTROLLER)
              .orElseGet(() -> describe(request));
      if (body.errorCode() == Errors.NONE.code() && body.controllerId() < 0 && remainingMs > 0) {
        // The loop that its timers need is not the thread of a plugin that authorizes.
        Runnable retry = () -> attempt(request, responder, remainingMs - RETRY_MS);
        request.loop().execute(() -> request.loop().schedule(retry, RETRY_MS));
      } else {
        responder.complete(body);
      }
    } catch (RuntimeException e) {
      responder.fail(e);
    }
  }

  private DescribeClusterResponseData describe(Request request) {
    DescribeClusterRequestData requested = request.body(DescribeClusterRequest.class).data();
    MetadataImage current = image.current();
    DescribeClusterResponseData body = new DescribeClusterResponseData();

    DescribeClusterHandler.requireControllerRegistration(current);
    for (ControllerRegistration each : current.cluster().controllers().values()) {
      each.node(request.listenerName())
          .ifPresent(node ->
              body.brokers()
                  .add(
                      new DescribeClusterBroker()
                          .setBrokerId(node.id())
                          .setHost(node.host())
                          .setPort(node.port())));
    }
    int leader = raft.client().leaderAndEpoch().leaderId().orElse(-1);
    if (requested.includeClusterAuthorizedOperations()) {
      body.setClusterAuthorizedOperations(access.clusterOperations(request));
    }
    return body.setClusterId(context.clusterId())
        .setEndpointType(EndpointType.CONTROLLER.id())
        .setControllerId(body.brokers().find(leader) == null ? -1 : leader);
  }
}
