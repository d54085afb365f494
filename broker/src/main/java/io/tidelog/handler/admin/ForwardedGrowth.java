package io.tidelog.handler.admin;

import io.tidelog.config.FeatureSpecs;
import io.tidelog.config.KeptTopic;
import io.tidelog.controller.ClusterControl;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import io.tidelog.replica.MetadataCache;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.security.acl.Permission;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsResponseData;
import org.apache.kafka.common.message.CreatePartitionsResponseData.CreatePartitionsTopicResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.CreatePartitionsRequest;
import org.jspecify.annotations.NullMarked;

/**
 * CreatePartitions on a broker of a cluster, which keeps topics as {@link ForwardedDeletion} does.
 */
@NullMarked
record ForwardedGrowth(MetadataCache cache, ClusterControl cluster, AccessControl access)
    implements RequestHandler {
  @Override
  public void handle(Request request, Responder responder) {
    CreatePartitionsRequestData rest =
        request.body(CreatePartitionsRequest.class).data().duplicate();
    List<CreatePartitionsTopicResult> rejected = new ArrayList<>();
    for (KeptTopic kept : FeatureSpecs.keptTopics(cache.settings())) {
      if (rest.topics().removeIf(topic -> topic.name().equals(kept.name()))) {
        ApiError error =
            access.allows(request, Permission.ALTER_TOPIC, kept.name())
                ? kept.ofMorePartitions()
                : new ApiError(Errors.TOPIC_AUTHORIZATION_FAILED, null);
        rejected.add(CreatePartitionsHandler.result(kept.name(), error));
      }
    }
    responder.completeWhenDone(
        cluster.forward(
            request, new CreatePartitionsRequest.Builder(rest).build(request.version())),
        response -> {
          CreatePartitionsResponseData body = (CreatePartitionsResponseData) response.data();
          body.results().addAll(rejected);
          return body;
        });
  }
}
