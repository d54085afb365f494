package io.tidelog.handler.admin;

import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import org.apache.kafka.common.errors.BrokerIdNotRegisteredException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.requests.UnregisterBrokerRequest;

/**
 * UnregisterBroker: always fails. No other broker exists, and unlike Kafka this one does not
 * unregister itself, which would take all partitions offline.
 */
final class UnregisterBrokerHandler implements RequestHandler {
  private final int nodeId;

  UnregisterBrokerHandler(int nodeId) {
    this.nodeId = nodeId;
  }

  @Override
  public void handle(Request request, Responder responder) {
    int id = request.body(UnregisterBrokerRequest.class).data().brokerId();
    responder.fail(
        id == nodeId
            ? new InvalidRequestException(
                "Broker "
                    + id
                    + " cannot be unregistered: it is the only broker, and it is running.")
            : new BrokerIdNotRegisteredException(
                "Broker ID " + id + " is not currently registered"));
  }
}
