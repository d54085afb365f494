package io.tidelog.handler.admin;

import io.tidelog.config.ConfigLookup;
import io.tidelog.config.FeatureSpecs;
import io.tidelog.config.InternalTopic;
import io.tidelog.handler.common.ApiErrors;
import io.tidelog.handler.common.Unique;
import io.tidelog.protocol.DeletionNames;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import io.tidelog.replica.MetadataCache;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.security.acl.Permission;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.TopicDeletionDisabledException;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData.DeleteTopicState;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.DeleteTopicsResponseData.DeletableTopicResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.DeleteTopicsRequest;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.image.TopicsImage;

/**
 * DeleteTopics, by name or id: each topic succeeds or fails separately. The response waits until
 * the topics are gone and their names can be reused.
 */
record DeleteTopicsHandler(MetadataCache cache, TopicWriter writer, AccessControl access)
    implements RequestHandler {
  private static final short FIRST_VERSION_WITH_DELETION_DISABLED = 3;

  @Override
  public void handle(Request request, Responder responder) {
    if (!cache.settings().deletesTopics()) {
      responder.fail(
          request.version() < FIRST_VERSION_WITH_DELETION_DISABLED
              ? new InvalidRequestException(
                  "Topic deletion is disabled: delete.topic.enable is false.")
              : new TopicDeletionDisabledException(
                  "Topic deletion is disabled: delete.topic.enable is false."));
      return;
    }
    List<DeletableTopicResult> rejected = new ArrayList<>();
    List<DeletableTopicResult> accepted = new ArrayList<>();
    for (DeletableTopicResult named : named(request)) {
      if (named.errorCode() == Errors.NONE.code()
          && ConfigLookup.listsRemoteSegments(cache.image(), named.name())) {
        with(
            named,
            new ApiError(
                Errors.POLICY_VIOLATION,
                named.name()
                    + " lists the remote segments of tiered topics, which would become unreadable. Delete those topics first."));
      } else if (named.errorCode() == Errors.NONE.code()) {
        FeatureSpecs.topicInUse(named.name(), cache.settings())
            .map(InternalTopic::whyKept)
            .ifPresent(why -> with(named, new ApiError(Errors.POLICY_VIOLATION, why)));
      }
      (named.errorCode() == Errors.NONE.code() ? accepted : rejected).add(named);
    }
    delete(request, accepted, rejected, responder);
  }

  private void delete(
      Request request,
      List<DeletableTopicResult> accepted,
      List<DeletableTopicResult> rejected,
      Responder responder) {
    List<Uuid> ids = accepted.stream().map(DeletableTopicResult::topicId).toList();
    responder.completeWhenDone(
        writer.delete(request, ids),
        outcomes -> {
          DeleteTopicsResponseData body = new DeleteTopicsResponseData();
          for (int i = 0; i < accepted.size(); i++) {
            body.responses().add(with(accepted.get(i), ApiErrors.of(outcomes.get(i))));
          }
          rejected.forEach(body.responses()::add);
          return body;
        });
  }

  /** One result per distinct topic in the request, whether it exists or not. */
  private List<DeletableTopicResult> named(Request request) {
    DeleteTopicsRequestData requested = request.body(DeleteTopicsRequest.class).data();
    List<DeletableTopicResult> results = new ArrayList<>();
    List<DeleteTopicState> states = new ArrayList<>(requested.topics());
    requested.topicNames().forEach(name -> states.add(new DeleteTopicState().setName(name)));
    Unique<DeleteTopicState, DeleteTopicState> unique = Unique.of(states, state -> state);
    unique.duplicates().forEach(state -> results.add(duplicate(state)));
    boolean mayDeleteAll = access.allowsQuietly(request, Permission.DELETE_IN_CLUSTER);
    for (DeleteTopicState state : unique.parts().keySet()) {
      results.add(mayDeleteAll ? find(state) : authorized(request, state, find(state)));
    }
    results.forEach(
        result -> result.setName(DeletionNames.of(requested, result.name(), result.topicId())));
    return markSecondNames(results);
  }

  /** A client that may not describe a topic learns neither that it exists nor its name. */
  private DeletableTopicResult authorized(
      Request request, DeleteTopicState state, DeletableTopicResult found) {
    boolean exists = found.errorCode() == Errors.NONE.code();
    if (!exists && found.errorCode() != Errors.UNKNOWN_TOPIC_OR_PARTITION.code()) {
      return found;
    }
    ApiError denial = new ApiError(Errors.TOPIC_AUTHORIZATION_FAILED);
    boolean mayDescribe = access.allows(request, Permission.DESCRIBE_TOPIC, found.name());
    if (state.name() == null) {
      return access.allows(request, Permission.DELETE_TOPIC, found.name())
          ? found
          : with(mayDescribe ? found : blank(state), denial);
    }
    return mayDescribe && (!exists || access.allows(request, Permission.DELETE_TOPIC, found.name()))
        ? found
        : with(blank(state), denial);
  }

  private static DeletableTopicResult duplicate(DeleteTopicState state) {
    return invalid(state, state.name() == null ? "Duplicate topic id." : "Duplicate topic name.");
  }

  private DeletableTopicResult find(DeleteTopicState state) {
    TopicsImage topics = cache.image().topics();
    boolean hasId = !state.topicId().equals(Uuid.ZERO_UUID);
    if (state.name() == null) {
      return hasId
          ? found(state, topics.getTopic(state.topicId()), Errors.UNKNOWN_TOPIC_ID)
          : invalid(state, "Neither topic name nor id were specified.");
    }
    return hasId
        ? invalid(state, "You may not specify both topic name and topic id.")
        : found(state, topics.getTopic(state.name()), Errors.UNKNOWN_TOPIC_OR_PARTITION);
  }

  private static DeletableTopicResult found(
      DeleteTopicState state, TopicImage topic, Errors ifMissing) {
    return Optional.ofNullable(topic)
        .map(known -> new DeletableTopicResult().setName(known.name()).setTopicId(known.id()))
        .orElseGet(() -> with(blank(state), new ApiError(ifMissing)));
  }

  /** Rejects the second entry of a topic that is given both by name and by id. */
  private static List<DeletableTopicResult> markSecondNames(List<DeletableTopicResult> results) {
    Set<Uuid> seen = new HashSet<>();
    for (DeletableTopicResult result : results) {
      boolean isFound = result.errorCode() == Errors.NONE.code();
      if (isFound && !seen.add(result.topicId())) {
        with(
            result,
            new ApiError(
                Errors.INVALID_REQUEST,
                "The provided topic name maps to an ID that was already supplied."));
      }
    }
    return results;
  }

  private static DeletableTopicResult invalid(DeleteTopicState state, String message) {
    return with(blank(state), new ApiError(Errors.INVALID_REQUEST, message));
  }

  private static DeletableTopicResult blank(DeleteTopicState state) {
    return new DeletableTopicResult().setName(state.name()).setTopicId(state.topicId());
  }

  private static DeletableTopicResult with(DeletableTopicResult result, ApiError error) {
    return result.setErrorCode(error.error().code()).setErrorMessage(error.message());
  }
}
