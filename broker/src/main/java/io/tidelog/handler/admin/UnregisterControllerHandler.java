package io.tidelog.handler.admin;

import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import org.apache.kafka.common.errors.ControllerIdNotRegisteredException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.requests.UnregisterControllerRequest;

/** UnregisterController: always fails, because this node is the only controller. */
final class UnregisterControllerHandler implements RequestHandler {
  private final int nodeId;

  UnregisterControllerHandler(int nodeId) {
    this.nodeId = nodeId;
  }

  @Override
  public void handle(Request request, Responder responder) {
    int id = request.body(UnregisterControllerRequest.class).data().controllerId();
    responder.fail(
        id == nodeId
            ? new InvalidRequestException(
                "Controller "
                    + id
                    + " cannot be unregistered: it is the only controller, and it is running.")
            : new ControllerIdNotRegisteredException(
                "Controller ID " + id + " is not currently registered."));
  }
}
