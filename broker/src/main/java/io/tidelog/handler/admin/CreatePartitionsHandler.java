package io.tidelog.handler.admin;

import io.tidelog.controller.Controller;
import io.tidelog.controller.MorePartitions;
import io.tidelog.handler.common.ApiErrors;
import io.tidelog.handler.common.Unique;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.RequestQuota;
import io.tidelog.protocol.Responder;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.security.acl.Permission;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsAssignment;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopic;
import org.apache.kafka.common.message.CreatePartitionsResponseData;
import org.apache.kafka.common.message.CreatePartitionsResponseData.CreatePartitionsTopicResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.CreatePartitionsRequest;

/**
 * CreatePartitions: each topic succeeds or fails separately. The response waits until the new
 * partitions are usable.
 */
final class CreatePartitionsHandler implements RequestHandler {
  private final Controller controller;
  private final AccessControl access;

  CreatePartitionsHandler(Controller controller, AccessControl access) {
    this.controller = controller;
    this.access = access;
  }

  @Override
  public void handle(Request request, Responder responder) {
    CreatePartitionsRequestData requested = request.body(CreatePartitionsRequest.class).data();
    Unique<String, CreatePartitionsTopic> unique =
        Unique.of(requested.topics(), CreatePartitionsTopic::name);
    List<String> denied =
        unique.parts().keySet().stream()
            .filter(name -> !access.allows(request, Permission.ALTER_TOPIC, name))
            .toList();
    denied.forEach(unique.parts()::remove);
    List<MorePartitions> changes =
        unique.parts().values().stream().map(CreatePartitionsHandler::toChange).toList();
    ApiError duplicate = new ApiError(Errors.INVALID_REQUEST, "Duplicate topic name.");
    responder.completeWhenDone(
        controller.createPartitions(
            changes,
            Controller.Mode.of(requested.validateOnly()),
            RequestQuota.mutationsOf(request)),
        outcomes -> {
          CreatePartitionsResponseData body = new CreatePartitionsResponseData();
          for (int i = 0; i < changes.size(); i++) {
            body.results().add(result(changes.get(i).topic(), ApiErrors.of(outcomes.get(i))));
          }
          unique.duplicates().forEach(name -> body.results().add(result(name, duplicate)));
          ApiError denial = new ApiError(Errors.TOPIC_AUTHORIZATION_FAILED, null);
          denied.forEach(name -> body.results().add(result(name, denial)));
          return body;
        });
  }

  private static MorePartitions toChange(CreatePartitionsTopic topic) {
    return new MorePartitions(
        topic.name(),
        topic.count(),
        Optional.ofNullable(topic.assignments())
            .map(given -> given.stream().map(CreatePartitionsAssignment::brokerIds).toList()));
  }

  private static CreatePartitionsTopicResult result(String name, ApiError error) {
    return new CreatePartitionsTopicResult()
        .setName(name)
        .setErrorCode(error.error().code())
        .setErrorMessage(error.message());
  }
}
