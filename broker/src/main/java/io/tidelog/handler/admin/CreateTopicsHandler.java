package io.tidelog.handler.admin;

import io.tidelog.config.ServerSettings;
import io.tidelog.config.TopicNames;
import io.tidelog.handler.common.Unique;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.security.acl.Permission;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.CreateTopicsRequest;

/**
 * CreateTopics: each topic succeeds or fails separately. The response waits until the topics are
 * usable.
 */
record CreateTopicsHandler(TopicWriter writer, AccessControl access, ServerSettings settings)
    implements RequestHandler {
  /** The configs of a topic take several hundred times the bytes that ask for it. */
  static final int MAX_DESCRIBED = 1_000;

  static final ApiError DUPLICATE = new ApiError(Errors.INVALID_REQUEST, "Duplicate topic name.");
  private static final ApiError DENIED =
      new ApiError(Errors.TOPIC_AUTHORIZATION_FAILED, "Authorization failed.");
  private static final ApiError RESERVED =
      new ApiError(
          Errors.INVALID_REQUEST, "Clients cannot create the internal topic __cluster_metadata.");

  @Override
  public void handle(Request request, Responder responder) {
    CreateTopicsRequestData requested = request.body(CreateTopicsRequest.class).data();
    Unique<String, CreatableTopic> unique = Unique.of(requested.topics(), CreatableTopic::name);
    CreateTopicsRequestData accepted =
        new CreateTopicsRequestData().setValidateOnly(requested.validateOnly());
    List<CreatableTopicResult> rejected = new ArrayList<>();
    Set<String> describable = new HashSet<>();
    Set<String> omitted = new HashSet<>();
    boolean mayCreateAll = access.allowsQuietly(request, Permission.CREATE_IN_CLUSTER);
    for (CreatableTopic topic : unique.parts().values()) {
      String name = topic.name();
      int partitions =
          topic.assignments().isEmpty() ? topic.numPartitions() : topic.assignments().size();
      Optional<String> mismatch = TopicNames.whyNotWith(name, partitions, settings);
      if (name.equals(Topic.CLUSTER_METADATA_TOPIC_NAME)) {
        rejected.add(result(name, RESERVED));
      } else if (!mayCreateAll && !access.allows(request, Permission.CREATE_TOPIC, name)) {
        rejected.add(result(name, DENIED));
      } else if (mismatch.isPresent()) {
        rejected.add(result(name, new ApiError(Errors.INVALID_PARTITIONS, mismatch.get())));
      } else {
        accepted.topics().add(topic.duplicate());
        if (access.allowsQuietly(request, Permission.DESCRIBE_TOPIC_CONFIGS, name)) {
          (describable.size() < MAX_DESCRIBED ? describable : omitted).add(name);
        }
      }
    }
    unique.duplicates().forEach(name -> rejected.add(result(name, DUPLICATE)));
    responder.completeWhenDone(
        writer.create(request, accepted, describable),
        body -> {
          for (CreatableTopicResult topic : body.topics()) {
            if (topic.topicConfigErrorCode() != 0 && omitted.contains(topic.name())) {
              topic.setTopicConfigErrorCode(Errors.POLICY_VIOLATION.code());
            }
          }
          rejected.forEach(body.topics()::add);
          return body;
        });
  }

  static CreatableTopicResult result(String name, ApiError error) {
    return new CreatableTopicResult()
        .setName(name)
        .setErrorCode(error.error().code())
        .setErrorMessage(error.message());
  }
}
