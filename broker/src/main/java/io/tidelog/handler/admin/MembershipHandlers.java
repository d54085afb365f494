package io.tidelog.handler.admin;

import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.BrokerIdNotRegisteredException;
import org.apache.kafka.common.errors.ControllerIdNotRegisteredException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.AddRaftVoterRequestData;
import org.apache.kafka.common.message.AddRaftVoterResponseData;
import org.apache.kafka.common.message.RemoveRaftVoterRequestData;
import org.apache.kafka.common.message.RemoveRaftVoterResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AddRaftVoterRequest;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.RemoveRaftVoterRequest;
import org.apache.kafka.common.requests.UnregisterBrokerRequest;
import org.apache.kafka.common.requests.UnregisterControllerRequest;

/**
 * The APIs that add and remove nodes, on a single node. They always fail. The voter APIs return the
 * errors of a Kafka with kraft.version 0.
 */
record MembershipHandlers(String clusterId, int nodeId) {
  Map<ApiKeys, RequestHandler> handlers() {
    return Map.of(
        ApiKeys.ADD_RAFT_VOTER, this::add,
        ApiKeys.REMOVE_RAFT_VOTER, this::remove,
        ApiKeys.UNREGISTER_BROKER, this::unregisterBroker,
        ApiKeys.UNREGISTER_CONTROLLER, this::unregisterController);
  }

  /**
   * Unlike Kafka, this broker does not unregister itself, which would take all partitions offline.
   */
  private void unregisterBroker(Request request, Responder responder) {
    int id = request.body(UnregisterBrokerRequest.class).data().brokerId();
    responder.fail(
        id == nodeId
            ? new InvalidRequestException(
                "Broker %d cannot be unregistered: it is the only broker, and it is running."
                    .formatted(id))
            : new BrokerIdNotRegisteredException(
                "Broker ID " + id + " is not currently registered"));
  }

  private void unregisterController(Request request, Responder responder) {
    int id = request.body(UnregisterControllerRequest.class).data().controllerId();
    responder.fail(
        id == nodeId
            ? new InvalidRequestException(
                "Controller %d cannot be unregistered: it is the only controller, and it is running."
                    .formatted(id))
            : new ControllerIdNotRegisteredException(
                "Controller ID " + id + " is not currently registered."));
  }

  private void add(Request request, Responder responder) {
    AddRaftVoterRequestData requested = request.body(AddRaftVoterRequest.class).data();
    Voter voter =
        new Voter(requested.clusterId(), requested.voterId(), requested.voterDirectoryId());
    ApiError error = reject(voter, "Add", "adding");
    responder.complete(
        new AddRaftVoterResponseData()
            .setErrorCode(error.error().code())
            .setErrorMessage(error.message()));
  }

  private void remove(Request request, Responder responder) {
    RemoveRaftVoterRequestData requested = request.body(RemoveRaftVoterRequest.class).data();
    Voter voter =
        new Voter(requested.clusterId(), requested.voterId(), requested.voterDirectoryId());
    ApiError error = reject(voter, "Remove", "removing");
    responder.complete(
        new RemoveRaftVoterResponseData()
            .setErrorCode(error.error().code())
            .setErrorMessage(error.message()));
  }

  private record Voter(String clusterId, int id, Uuid directoryId) {}

  private ApiError reject(Voter voter, String verb, String doing) {
    if (voter.clusterId != null && !voter.clusterId.equals(clusterId)) {
      return new ApiError(
          Errors.INCONSISTENT_CLUSTER_ID,
          "The given id \"%s\" doesn't match the cluster id \"%s\""
              .formatted(voter.clusterId, clusterId));
    }
    if (voter.id < 0 || voter.directoryId.equals(Uuid.ZERO_UUID)) {
      return new ApiError(
          Errors.INVALID_REQUEST, verb + " voter request didn't include a valid voter");
    }
    return new ApiError(
        Errors.UNSUPPORTED_VERSION,
        "Cluster doesn't support " + doing + " voter because the kraft.version feature is 0");
  }
}
