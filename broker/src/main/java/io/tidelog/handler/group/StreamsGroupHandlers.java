package io.tidelog.handler.group;

import io.tidelog.controller.ControlPlane;
import io.tidelog.controller.Controller;
import io.tidelog.controller.CreatedTopic;
import io.tidelog.controller.NewTopic;
import io.tidelog.controller.Outcome;
import io.tidelog.coordinator.group.Groups;
import io.tidelog.coordinator.group.StreamsHeartbeat;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestFaults;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.security.acl.Permission;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.StreamsInvalidTopologyException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.StreamsGroupDescribeRequestData;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.DescribedGroup;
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
  /** The coordinator takes quadratic time to derive the partitions of repartition topics. */
  private static final int MAX_SUBTOPOLOGIES = 1_000;

  /** Each has a task for each partition of the topic. Kafka Streams never builds a second one. */
  private static final int MAX_READERS = 3;

  /** The number of topics that an error message lists. */
  private static final int MAX_NAMED = 100;

  private final Groups groups;
  private final ControlPlane controller;
  private final AccessControl access;

  StreamsGroupHandlers(Groups groups, ControlPlane controller, AccessControl access) {
    this.groups = groups;
    this.controller = controller;
    this.access = access;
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
    // Kafka's coordinator would fail with an internal error.
    if (requested.clientTags() != null
        && requested.clientTags().stream().map(tag -> tag.key()).distinct().count()
            < requested.clientTags().size()) {
      throw RequestFaults.rejected(
          request,
          new InvalidRequestException("The request has two client tags with the same key."));
    }
    try {
      checkTopics(requested);
    } catch (StreamsInvalidTopologyException rejected) {
      RequestFaults.rejected(request, rejected);
      responder.complete(
          new StreamsGroupHeartbeatResponseData()
              .setErrorCode(Errors.STREAMS_INVALID_TOPOLOGY.code())
              .setErrorMessage(rejected.getMessage()));
      return;
    }
    if (requested.topology() != null
        && !new GroupAccess(access, request)
            .mayDescribeTopics(
                requested.topology().subtopologies().stream()
                    .flatMap(StreamsGroupHandlers::topicsOf))) {
      responder.complete(
          new StreamsGroupHeartbeatResponseData()
              .setErrorCode(Errors.TOPIC_AUTHORIZATION_FAILED.code()));
      return;
    }
    responder.completeWhenDone(
        groups.streamsHeartbeat(request, requested).thenCompose(beat -> withTopics(request, beat)));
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
      checkSize(requested.topology().subtopologies());
    }
  }

  private static void checkSize(List<Subtopology> parts) {
    if (parts.size() > MAX_SUBTOPOLOGIES) {
      throw new StreamsInvalidTopologyException(
          "A topology may have at most %d subtopologies.".formatted(MAX_SUBTOPOLOGIES));
    }
    Map<String, Integer> readers = new HashMap<>();
    for (Subtopology part : parts) {
      Stream.concat(
              part.sourceTopics().stream(),
              part.repartitionSourceTopics().stream().map(TopicInfo::name))
          .distinct()
          .forEach(name -> readers.merge(name, 1, Integer::sum));
    }
    reject(
        List.copyOf(readers.keySet()),
        name -> readers.get(name) > MAX_READERS,
        "Topics %s are the source of more than " + MAX_READERS + " subtopologies.");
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
    List<String> bad = names.stream().filter(isBad).limit(MAX_NAMED).toList();
    if (!bad.isEmpty()) {
      throw new StreamsInvalidTopologyException(message.formatted(String.join(",", bad)));
    }
  }

  /** Creates the missing internal topics, and reports failures in the member's status. */
  private CompletableFuture<StreamsGroupHeartbeatResponseData> withTopics(
      Request request, StreamsHeartbeat beat) {
    if (beat.missing().isEmpty()) {
      return CompletableFuture.completedFuture(beat.answer());
    }
    if (!access.allowsQuietly(request, Permission.CREATE_IN_CLUSTER)) {
      List<String> denied =
          beat.missing().stream()
              .map(NewTopic::name)
              .filter(name -> !access.allows(request, Permission.CREATE_TOPIC, name))
              .toList();
      if (!denied.isEmpty()) {
        return CompletableFuture.completedFuture(withDenial(beat.answer(), denied));
      }
    }
    return controller
        .createTopics(beat.missing(), Controller.Mode.APPLY)
        .handle((outcomes, failure) ->
            withFailures(
                beat.answer(),
                failure == null
                    ? failures(beat.missing(), outcomes)
                    : List.of(failure.getMessage())));
  }

  private static StreamsGroupHeartbeatResponseData withDenial(
      StreamsGroupHeartbeatResponseData response, List<String> topics) {
    String detail = "Unauthorized to CREATE on topics " + String.join(",", topics) + ".";
    byte missing = StreamsGroupHeartbeatResponse.Status.MISSING_INTERNAL_TOPICS.code();
    List<Status> statuses =
        new ArrayList<>(response.status() == null ? List.of() : response.status());
    statuses.stream()
        .filter(status -> status.statusCode() == missing)
        .findFirst()
        .ifPresentOrElse(
            status -> status.setStatusDetail(status.statusDetail() + "; " + detail),
            () -> statuses.add(new Status().setStatusCode(missing).setStatusDetail(detail)));
    return response.setStatus(statuses);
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
    GroupAccess client = new GroupAccess(access, request);
    GroupAccess.Split ids = client.split(Permission.DESCRIBE_GROUP, requested.groupIds());
    responder.completeWhenDone(
        groups.describeStreams(request, requested.duplicate().setGroupIds(ids.allowed())),
        described -> {
          StreamsGroupDescribeResponseData body = new StreamsGroupDescribeResponseData();
          for (String id : ids.denied()) {
            body.groups().add(denial(id, Errors.GROUP_AUTHORIZATION_FAILED));
          }
          for (DescribedGroup group : described) {
            if (requested.includeAuthorizedOperations()
                && group.errorCode() == Errors.NONE.code()) {
              group.setAuthorizedOperations(client.authorizedOperations(group.groupId()));
            }
            body.groups()
                .add(
                    client.mayDescribeTopics(describedTopics(group))
                        ? group
                        : denial(group.groupId(), Errors.TOPIC_AUTHORIZATION_FAILED)
                            .setErrorMessage(
                                "The group uses a topic that the client may not describe."));
          }
          return body;
        });
  }

  private static Stream<String> describedTopics(DescribedGroup group) {
    if (group.topology() == null || group.topology().subtopologies() == null) {
      return Stream.empty();
    }
    return group.topology().subtopologies().stream()
        .flatMap(part ->
            Stream.of(
                part.sourceTopics().stream(),
                part.repartitionSinkTopics().stream(),
                part.repartitionSourceTopics().stream().map(topic -> topic.name()),
                part.stateChangelogTopics().stream().map(topic -> topic.name())))
        .flatMap(names -> names);
  }

  private static DescribedGroup denial(String groupId, Errors error) {
    return new DescribedGroup().setGroupId(groupId).setErrorCode(error.code());
  }
}
