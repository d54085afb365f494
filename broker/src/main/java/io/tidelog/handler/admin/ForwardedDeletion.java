package io.tidelog.handler.admin;

import io.tidelog.config.FeatureSpecs;
import io.tidelog.config.InternalTopic;
import io.tidelog.controller.ClusterControl;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import io.tidelog.replica.MetadataCache;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.security.acl.Permission;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData.DeleteTopicState;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.DeleteTopicsResponseData.DeletableTopicResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DeleteTopicsRequest;
import org.apache.kafka.image.TopicImage;

/**
 * DeleteTopics on a broker of a cluster. It keeps the topics of its own features, because the
 * controller need not have their settings, and forwards the rest.
 */
record ForwardedDeletion(MetadataCache cache, ClusterControl cluster, AccessControl access)
    implements RequestHandler {
  @Override
  public void handle(Request request, Responder responder) {
    DeleteTopicsRequestData rest = request.body(DeleteTopicsRequest.class).data().duplicate();
    List<DeletableTopicResult> kept = new ArrayList<>();
    rest.topicNames().removeIf(name -> keep(request, new DeleteTopicState().setName(name), kept));
    rest.topics().removeIf(topic -> keep(request, topic, kept));
    responder.completeWhenDone(
        cluster.forward(request, new DeleteTopicsRequest.Builder(rest).build(request.version())),
        response -> {
          DeleteTopicsResponseData body = (DeleteTopicsResponseData) response.data();
          kept.stream().distinct().toList().forEach(body.responses()::add);
          return body;
        });
  }

  /** Adds the rejection of a topic that a feature needs, and returns whether it did. */
  private boolean keep(Request request, DeleteTopicState topic, List<DeletableTopicResult> kept) {
    TopicImage withId = cache.image().topics().getTopic(topic.topicId());
    String name = withId == null ? topic.name() : withId.name();
    Optional<String> why =
        FeatureSpecs.topicInUse(name, cache.settings()).map(InternalTopic::whyKept);
    if (why.isEmpty()) {
      return false;
    }
    DeletableTopicResult result =
        new DeletableTopicResult().setName(topic.name()).setTopicId(topic.topicId());
    kept.add(
        access.allowsQuietly(request, Permission.DELETE_IN_CLUSTER)
                || access.allows(request, Permission.DELETE_TOPIC, name)
            ? result.setErrorCode(Errors.POLICY_VIOLATION.code()).setErrorMessage(why.get())
            : result.setErrorCode(Errors.TOPIC_AUTHORIZATION_FAILED.code()));
    return true;
  }
}
