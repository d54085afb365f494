package io.tidelog.handler.group;

import io.tidelog.coordinator.group.Groups;
import io.tidelog.coordinator.txn.Transactions;
import io.tidelog.handler.common.AdvertisedAddress;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.FindCoordinatorResponseData.Coordinator;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FindCoordinatorRequest;
import org.apache.kafka.common.requests.FindCoordinatorRequest.CoordinatorType;

/**
 * FindCoordinator: this broker coordinates every group and transaction. The first request waits
 * until the coordinator has started, so the client need not retry.
 *
 * <p>Share groups are not supported. They get INVALID_REQUEST, which fails the client at once with
 * the message; COORDINATOR_NOT_AVAILABLE would make it retry until its timeout.
 */
final class FindCoordinatorHandler implements RequestHandler {
  private static final int FIRST_VERSION_WITH_KEYS = 4;
  private static final int NO_NODE = -1;

  private final Groups groups;
  private final Transactions transactions;
  private final int nodeId;
  private final AdvertisedAddress address;

  FindCoordinatorHandler(
      Groups groups, Transactions transactions, int nodeId, AdvertisedAddress address) {
    this.groups = groups;
    this.transactions = transactions;
    this.nodeId = nodeId;
    this.address = address;
  }

  @Override
  public void handle(Request request, Responder responder) {
    FindCoordinatorRequestData requested = request.body(FindCoordinatorRequest.class).data();
    CompletableFuture<Void> ready;
    if (requested.keyType() == CoordinatorType.GROUP.id()) {
      ready = groups.ready();
    } else if (requested.keyType() == CoordinatorType.TRANSACTION.id()) {
      ready = transactions.ready();
    } else {
      responder.complete(response(request, rejection(requested.keyType())));
      return;
    }
    CompletableFuture<Coordinator> found =
        ready.handle(
            (done, failure) -> failure == null ? thisBroker(request) : unavailable(failure));
    responder.completeWhenDone(found, coordinator -> response(request, coordinator));
  }

  private Coordinator thisBroker(Request request) {
    InetSocketAddress advertised = address.of(request.peer());
    return new Coordinator()
        .setNodeId(nodeId)
        .setHost(advertised.getHostString())
        .setPort(advertised.getPort());
  }

  private static Coordinator rejection(byte keyType) {
    String wanted =
        keyType == CoordinatorType.SHARE.id()
            ? "Share groups are"
            : "Coordinators of type " + keyType + " are";
    return withoutNode(Errors.INVALID_REQUEST, wanted + " not supported by this broker.");
  }

  private static Coordinator unavailable(Throwable failure) {
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    return withoutNode(Errors.COORDINATOR_NOT_AVAILABLE, cause.getMessage());
  }

  private static Coordinator withoutNode(Errors error, String message) {
    return new Coordinator()
        .setErrorCode(error.code())
        .setErrorMessage(message)
        .setNodeId(NO_NODE)
        .setHost("")
        .setPort(NO_NODE);
  }

  private static FindCoordinatorResponseData response(Request request, Coordinator coordinator) {
    FindCoordinatorRequestData requested = request.body(FindCoordinatorRequest.class).data();
    if (request.version() >= FIRST_VERSION_WITH_KEYS) {
      List<Coordinator> all =
          requested.coordinatorKeys().stream()
              .map(key -> coordinator.duplicate().setKey(key))
              .toList();
      return new FindCoordinatorResponseData().setCoordinators(all);
    }
    return new FindCoordinatorResponseData()
        .setErrorCode(coordinator.errorCode())
        .setErrorMessage(coordinator.errorMessage())
        .setNodeId(coordinator.nodeId())
        .setHost(coordinator.host())
        .setPort(coordinator.port());
  }
}
