package io.tidelog.handler;

import io.tidelog.protocol.BrokerFacts;
import io.tidelog.protocol.Dispatcher;
import io.tidelog.protocol.PeerFaults;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import io.tidelog.protocol.SupportedApis;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.security.acl.ControllerRules;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.errors.AuthorizerNotReadyException;
import org.apache.kafka.common.protocol.ApiKeys;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Authorizes each request of a controller listener and routes it to its handler. */
public final class ControllerDispatcher implements Dispatcher {
  private static final Logger LOG = LoggerFactory.getLogger(ControllerDispatcher.class);

  private final PeerFaults faults = new PeerFaults(LOG::warn, System::nanoTime);
  private final RequestDispatcher routes;

  /**
   * Supports ApiVersions, the SASL APIs and every stable version of the APIs that have a handler.
   *
   * @throws IllegalArgumentException if an API has two handlers, or no rule in {@link
   *     ControllerRules}
   */
  public ControllerDispatcher(
      BrokerFacts facts, AccessControl access, List<Map<ApiKeys, RequestHandler>> families) {
    List<Map<ApiKeys, RequestHandler>> all = new ArrayList<>(families);
    all.add(SaslApis.handlers());
    routes =
        new RequestDispatcher(
            facts,
            access,
            ControllerRules::of,
            all,
            handler -> (request, responder) -> handle(handler, request, responder));
  }

  @Override
  public SupportedApis supportedApis() {
    return routes.supportedApis();
  }

  @Override
  public void dispatch(Request request, Responder responder) {
    routes.handlerOf(request.apiKey()).handle(request, responder);
  }

  /** A handler must have read the request's views of the receive buffer when it returns. */
  private void handle(RequestHandler handler, Request request, Responder responder) {
    try {
      handler.handle(request, responder);
    } catch (AuthorizerNotReadyException e) {
      faults.log(
          request.peer(),
          "not ready",
          () ->
              "Rejected %s: this controller has not loaded the ACLs yet. If the client is a node of the cluster, add its principal to super.users."
                  .formatted(request));
      responder.fail(e);
    } finally {
      request.releaseBuffer();
    }
  }
}
