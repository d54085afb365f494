package io.tidelog.handler.group;

import io.tidelog.controller.Controller;
import io.tidelog.controller.CreatedTopic;
import io.tidelog.controller.NewTopic;
import io.tidelog.controller.Outcome;
import io.tidelog.coordinator.group.Groups;
import io.tidelog.coordinator.group.StreamsHeartbeat;
import io.tidelog.handler.common.AllOperations;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.common.errors.StreamsInvalidTopologyException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.StreamsGroupDescribeRequestData;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Subtopology;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.TopicInfo;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData.Status;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.StreamsGroupDescribeRequest;
import org.apache.kafka.common.requests.StreamsGroupHeartbeatRequest;
import org.apache.kafka.common.requests.StreamsGroupHeartbeatResponse;
import org.apache.kafka.common.requests.StreamsGroupTopologyDescriptionUpdateRequest;

/**
 * StreamsGroupHeartbeat, StreamsGroupDescribe and StreamsGroupTopologyDescriptionUpdate (KIP-1071).
 * A heartbeat creates the repartition and changelog topics of its group.
 */
final class StreamsGroupHandlers {
  private final Groups groups;
  private final Controller controller;

  StreamsGroupHandlers(Groups groups, Controller controller) {
    this.groups = groups;
    this.controller = controller;
  }

  RequestHandler heartbeat() {
    return this::beat;
  }

  RequestHandler description() {
    return this::describe;
  }

  RequestHandler topologyUpdate() {
    return (request, responder) ->
        responder.completeWhenDone(
            groups.describeTopology(
                request, request.body(StreamsGroupTopologyDescriptionUpdateRequest.class).data()));
  }

  private void beat(Request request, Responder responder) {
    StreamsGroupHeartbeatRequestData requested =
        request.body(StreamsGroupHeartbeatRequest.class).data();
    try {
      checkTopics(requested);
    } catch (StreamsInvalidTopologyException rejected) {
      responder.complete(
          new StreamsGroupHeartbeatResponseData()
              .setErrorCode(Errors.STREAMS_INVALID_TOPOLOGY.code())
              .setErrorMessage(rejected.getMessage()));
      return;
    }
    responder.completeWhenDone(
        groups.streamsHeartbeat(request, requested).thenCompose(this::withTopics));
  }

  private static void checkTopics(StreamsGroupHeartbeatRequestData requested) {
    if (requested.topology() != null) {
      List<String> names =
          requested.topology().subtopologies().stream()
              .flatMap(StreamsGroupHandlers::topicsOf)
              .distinct()
              .toList();
      reject(
          names,
          Topic::isInternal,
          "Use of Kafka internal topics %s in a Kafka Streams topology is prohibited.");
      reject(names, name -> !Topic.isValid(name), "Topic names %s are not valid topic names.");
    }
  }

  private static Stream<String> topicsOf(Subtopology part) {
    return Stream.of(
            part.sourceTopics().stream(),
            part.repartitionSinkTopics().stream(),
            part.repartitionSourceTopics().stream().map(TopicInfo::name),
            part.stateChangelogTopics().stream().map(TopicInfo::name))
        .flatMap(names -> names);
  }

  private static void reject(List<String> names, Predicate<String> isBad, String message) {
    List<String> bad = names.stream().filter(isBad).toList();
    if (!bad.isEmpty()) {
      throw new StreamsInvalidTopologyException(message.formatted(String.join(",", bad)));
    }
  }

  /** Creates the missing internal topics, and reports failures in the member's status. */
  private CompletableFuture<StreamsGroupHeartbeatResponseData> withTopics(StreamsHeartbeat beat) {
    if (beat.missing().isEmpty()) {
      return CompletableFuture.completedFuture(beat.answer());
    }
    return controller
        .createTopics(beat.missing(), Controller.Mode.APPLY)
        .handle(
            (outcomes, failure) ->
                withFailures(
                    beat.answer(),
                    failure == null
                        ? failures(beat.missing(), outcomes)
                        : List.of(failure.getMessage())));
  }

  private static List<String> failures(
      List<NewTopic> newTopics, List<Outcome<CreatedTopic>> outcomes) {
    List<String> failures = new ArrayList<>();
    for (int i = 0; i < outcomes.size(); i++) {
      Outcome<CreatedTopic> outcome = outcomes.get(i);
      if (outcome.isRejected() && !(outcome.error() instanceof TopicExistsException)) {
        failures.add(newTopics.get(i).name() + " (" + outcome.error().getMessage() + ")");
      }
    }
    return failures;
  }

  private static StreamsGroupHeartbeatResponseData withFailures(
      StreamsGroupHeartbeatResponseData response, List<String> failures) {
    if (!failures.isEmpty() && response.status() != null) {
      for (Status status : response.status()) {
        if (status.statusCode()
            == StreamsGroupHeartbeatResponse.Status.MISSING_INTERNAL_TOPICS.code()) {
          status.setStatusDetail(
              status.statusDetail() + "; Creation failed: " + String.join(", ", failures) + ".");
        }
      }
    }
    return response;
  }

  private void describe(Request request, Responder responder) {
    StreamsGroupDescribeRequestData requested =
        request.body(StreamsGroupDescribeRequest.class).data();
    responder.completeWhenDone(
        groups.describeStreams(request, requested),
        described -> {
          if (requested.includeAuthorizedOperations()) {
            described.stream()
                .filter(group -> group.errorCode() == Errors.NONE.code())
                .forEach(group -> group.setAuthorizedOperations(AllOperations.ON_GROUP));
          }
          return new StreamsGroupDescribeResponseData().setGroups(described);
        });
  }
}
