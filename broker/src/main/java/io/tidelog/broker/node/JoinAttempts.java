package io.tidelog.broker.node;

import io.tidelog.broker.Broker;
import io.tidelog.config.ClusterSettings;
import io.tidelog.protocol.Dispatcher;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.Responder;
import io.tidelog.protocol.SupportedApis;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs the first request of another node to the controller listener of a single node. */
final class JoinAttempts implements Dispatcher {
  private static final Logger LOG = LoggerFactory.getLogger(Broker.class);

  private final Dispatcher controller;
  private final AtomicBoolean isLogged = new AtomicBoolean();

  JoinAttempts(Dispatcher controller) {
    this.controller = controller;
  }

  @Override
  public SupportedApis supportedApis() {
    return controller.supportedApis();
  }

  @Override
  public void dispatch(Request request, Responder responder) {
    if (request.clientId().startsWith(ClusterSettings.CLIENT_ID_PREFIX)
        && !isLogged.getAndSet(true)) {
      LOG.error(
          "The node at {} tries to join this one, which is a single node. {}",
          request.peer().remote().getHostString(),
          ClusterSettings.SINGLE_NODE_ADVICE);
    }
    controller.dispatch(request, responder);
  }
}
