package io.tidelog.cluster.broker;

import io.tidelog.cluster.net.NodeContext;
import io.tidelog.config.Printable;
import io.tidelog.controller.Controller;
import io.tidelog.controller.CreatedTopic;
import io.tidelog.controller.NewTopic;
import io.tidelog.controller.Outcome;
import io.tidelog.storage.pace.LogInterval;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.errors.LeaderNotAvailableException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.CreateTopicsRequest;
import org.apache.kafka.common.requests.CreateTopicsResponse;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates topics with this node's own principal: internal topics, and topics on first use. */
final class TopicCreator {
  private static final Logger LOG = LoggerFactory.getLogger(TopicCreator.class);

  /** A Metadata response may be waiting. Its client asks again after a retriable error. */
  private static final int TIMEOUT_MS = 5000;

  private static final long WARNING_INTERVAL_MS = 30_000;

  private final NodeContext context;
  private final Forwarder forwarder;
  private final LogInterval warnings = new LogInterval(WARNING_INTERVAL_MS);

  TopicCreator(NodeContext context, Forwarder forwarder) {
    this.context = context;
    this.forwarder = forwarder;
  }

  CompletableFuture<List<Outcome<CreatedTopic>>> create(
      List<NewTopic> topics, Controller.Mode mode) {
    CreateTopicsRequestData request =
        new CreateTopicsRequestData()
            .setTimeoutMs(TIMEOUT_MS)
            .setValidateOnly(mode == Controller.Mode.VALIDATE_ONLY);
    topics.forEach(topic -> request.topics().add(creatable(topic)));
    // A coordinator's topic must not wait for the topics that clients ask for.
    boolean isInternal = topics.stream().allMatch(topic -> Topic.isInternal(topic.name()));
    return CompletableFuture.completedFuture(new CreateTopicsRequest.Builder(request))
        .thenCompose(
            built -> forwarder.inTurn(isInternal ? "internal topics" : "topics", built, TIMEOUT_MS))
        .thenCompose(forwarder::afterCatchUp)
        .handle((response, failure) -> {
          if (failure != null) {
            throw new LeaderNotAvailableException(
                Errors.maybeUnwrapException(failure).getMessage());
          }
          CreateTopicsResponseData results = ((CreateTopicsResponse) response).data();
          return topics.stream()
              .map(topic -> outcome(topic, results.topics().find(topic.name())))
              .toList();
        });
  }

  private static CreatableTopic creatable(NewTopic topic) {
    CreatableTopic creatable =
        new CreatableTopic()
            .setName(topic.name())
            .setNumPartitions(topic.partitions())
            .setReplicationFactor((short) topic.replicationFactor());
    for (NewTopic.Assignment assignment : topic.assignments()) {
      creatable
          .assignments()
          .add(
              new CreateTopicsRequestData.CreatableReplicaAssignment()
                  .setPartitionIndex(assignment.partition())
                  .setBrokerIds(assignment.nodes()));
    }
    topic
        .configs()
        .forEach((name, value) ->
            creatable
                .configs()
                .add(
                    new CreateTopicsRequestData.CreatableTopicConfig()
                        .setName(name)
                        .setValue(value)));
    return creatable;
  }

  private Outcome<CreatedTopic> outcome(NewTopic topic, CreatableTopicResult result) {
    Errors error = Errors.forCode(result.errorCode());
    if (error == Errors.NONE) {
      return Outcome.of(
          new CreatedTopic(result.topicId(), result.numPartitions(), topic.configs()));
    }
    long nowMs = context.time().hiResClockMs();
    if (error != Errors.TOPIC_ALREADY_EXISTS && warnings.tryLog(nowMs)) {
      LOG.warn(
          "The controller did not create topic {}: {}: {}",
          Printable.of(topic.name()),
          error,
          Printable.of(String.valueOf(result.errorMessage())));
    }
    return Outcome.rejected(error.exception(result.errorMessage()));
  }
}
