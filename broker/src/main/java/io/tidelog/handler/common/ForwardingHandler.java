package io.tidelog.handler.common;

import io.tidelog.controller.ClusterControl;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import org.apache.kafka.common.requests.AbstractResponse;

/**
 * Serves an API that changes the metadata of a cluster, by passing the request to the active
 * controller.
 */
public record ForwardingHandler(ClusterControl cluster) implements RequestHandler {
  @Override
  public void handle(Request request, Responder responder) {
    responder.completeWhenDone(cluster.forward(request, request.body()), AbstractResponse::data);
  }
}
