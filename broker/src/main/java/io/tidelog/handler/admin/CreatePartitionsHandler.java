package io.tidelog.handler.admin;

import io.tidelog.config.ConfigLookup;
import io.tidelog.config.FeatureSpecs;
import io.tidelog.config.KeptTopic;
import io.tidelog.handler.common.Unique;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import io.tidelog.replica.MetadataCache;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.security.acl.Permission;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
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
record CreatePartitionsHandler(MetadataCache cache, TopicWriter writer, AccessControl access)
    implements RequestHandler {
  @Override
  public void handle(Request request, Responder responder) {
    CreatePartitionsRequestData requested = request.body(CreatePartitionsRequest.class).data();
    Unique<String, CreatePartitionsTopic> unique =
        Unique.of(requested.topics(), CreatePartitionsTopic::name);
    List<CreatePartitionsTopic> accepted = new ArrayList<>();
    List<CreatePartitionsTopicResult> rejected = new ArrayList<>();
    unique.duplicates().forEach(name -> rejected.add(result(name, CreateTopicsHandler.DUPLICATE)));
    for (CreatePartitionsTopic topic : unique.parts().values()) {
      String name = topic.name();
      Optional<KeptTopic> kept = FeatureSpecs.keptTopic(name, cache.settings());
      if (!access.allows(request, Permission.ALTER_TOPIC, name)) {
        rejected.add(result(name, new ApiError(Errors.TOPIC_AUTHORIZATION_FAILED, null)));
      } else if (kept.isPresent()) {
        rejected.add(result(name, kept.get().ofMorePartitions()));
      } else if (Topic.isInternal(name)) {
        String reason =
            " is an internal topic. Its partition count cannot change, because it determines which partition holds each key.";
        rejected.add(result(name, new ApiError(Errors.INVALID_REQUEST, name + reason)));
      } else if (ConfigLookup.listsRemoteSegments(cache.image(), name)) {
        String reason =
            " lists the remote segments of tiered topics, which would become unreadable with another partition count.";
        rejected.add(result(name, new ApiError(Errors.POLICY_VIOLATION, name + reason)));
      } else {
        accepted.add(topic);
      }
    }
    responder.completeWhenDone(
        writer.grow(request, accepted, requested.validateOnly()),
        results ->
            new CreatePartitionsResponseData()
                .setResults(Stream.concat(results.stream(), rejected.stream()).toList()));
  }

  static CreatePartitionsTopicResult result(String name, ApiError error) {
    return new CreatePartitionsTopicResult()
        .setName(name)
        .setErrorCode(error.error().code())
        .setErrorMessage(error.message());
  }
}
