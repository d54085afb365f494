package io.tidelog.cluster.controller;

import io.tidelog.protocol.RequestHandler;
import java.util.Map;
import org.apache.kafka.common.message.BrokerRegistrationResponseData;
import org.apache.kafka.common.message.ControllerRegistrationResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.AllocateProducerIdsRequest;
import org.apache.kafka.common.requests.AssignReplicasToDirsRequest;
import org.apache.kafka.common.requests.BrokerHeartbeatRequest;
import org.apache.kafka.common.requests.BrokerRegistrationRequest;
import org.apache.kafka.common.requests.ControllerRegistrationRequest;
import org.apache.kafka.controller.QuorumController;

/** The APIs by which brokers and controllers talk to the active controller. */
final class NodeHandlers {
  private NodeHandlers() {}

  static Map<ApiKeys, RequestHandler> of(
      QuorumController controller, ControllerImage image, BrokerSessions sessions) {
    return Map.of(
        ApiKeys.BROKER_REGISTRATION,
        (request, responder) ->
            responder.completeWhenDone(
                sessions.register(
                    Contexts.of(request), request.body(BrokerRegistrationRequest.class).data()),
                reply -> new BrokerRegistrationResponseData().setBrokerEpoch(reply.epoch())),
        ApiKeys.BROKER_HEARTBEAT,
        (request, responder) ->
            responder.completeWhenDone(
                sessions.heartbeat(
                    Contexts.of(request), request.body(BrokerHeartbeatRequest.class).data())),
        ApiKeys.CONTROLLER_REGISTRATION,
        (request, responder) ->
            responder.completeWhenDone(
                controller.registerController(
                    Contexts.of(request), request.body(ControllerRegistrationRequest.class).data()),
                done -> new ControllerRegistrationResponseData()),
        ApiKeys.ALTER_PARTITION,
        new AlterPartitionHandler(controller, image),
        ApiKeys.ALLOCATE_PRODUCER_IDS,
        (request, responder) ->
            responder.completeWhenDone(
                controller.allocateProducerIds(
                    Contexts.of(request), request.body(AllocateProducerIdsRequest.class).data())),
        ApiKeys.ASSIGN_REPLICAS_TO_DIRS,
        (request, responder) ->
            responder.completeWhenDone(
                controller.assignReplicasToDirs(
                    Contexts.of(request), request.body(AssignReplicasToDirsRequest.class).data())));
  }
}
