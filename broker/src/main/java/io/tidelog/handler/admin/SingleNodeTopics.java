package io.tidelog.handler.admin;

import io.tidelog.config.ConfigDescriber;
import io.tidelog.controller.Controller;
import io.tidelog.controller.CreatedTopic;
import io.tidelog.controller.MorePartitions;
import io.tidelog.controller.NewTopic;
import io.tidelog.controller.Outcome;
import io.tidelog.handler.common.ApiErrors;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestQuota;
import io.tidelog.replica.MetadataCache;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsAssignment;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopic;
import org.apache.kafka.common.message.CreatePartitionsResponseData.CreatePartitionsTopicResult;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicConfigs;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicResult;
import org.apache.kafka.common.protocol.Errors;

/** Passes topic changes to the controller of a single node. */
record SingleNodeTopics(MetadataCache cache, Controller controller) implements TopicWriter {
  @Override
  public CompletableFuture<CreateTopicsResponseData> create(
      Request request, CreateTopicsRequestData accepted, Set<String> describable) {
    List<NewTopic> topics = accepted.topics().stream().map(SingleNodeTopics::toNewTopic).toList();
    Controller.Mode mode = Controller.Mode.of(accepted.validateOnly());
    return controller
        .shares()
        .creating(
            request,
            accepted,
            () -> controller.createTopics(topics, mode, RequestQuota.mutationsOf(request)))
        .thenApply(outcomes -> {
          CreateTopicsResponseData body = new CreateTopicsResponseData();
          for (int i = 0; i < topics.size(); i++) {
            String name = topics.get(i).name();
            body.topics().add(result(name, outcomes.get(i), describable.contains(name)));
          }
          return body;
        });
  }

  private static NewTopic toNewTopic(CreatableTopic topic) {
    Map<String, String> configs = new HashMap<>();
    topic.configs().forEach(config -> configs.put(config.name(), config.value()));
    return new NewTopic(
        topic.name(),
        topic.numPartitions(),
        topic.replicationFactor(),
        topic.assignments().stream()
            .map(given -> new NewTopic.Assignment(given.partitionIndex(), given.brokerIds()))
            .toList(),
        configs);
  }

  private CreatableTopicResult result(
      String name, Outcome<CreatedTopic> outcome, boolean mayDescribeConfigs) {
    CreatableTopicResult result = new CreatableTopicResult().setName(name);
    if (outcome.isRejected()) {
      return CreateTopicsHandler.result(name, ApiErrors.of(outcome));
    }
    CreatedTopic created = outcome.value();
    result.setErrorMessage(null).setTopicId(created.id());
    if (!mayDescribeConfigs) {
      return result.setTopicConfigErrorCode(Errors.TOPIC_AUTHORIZATION_FAILED.code());
    }
    return result
        .setNumPartitions(created.partitions())
        .setReplicationFactor(CreatedTopic.REPLICATION_FACTOR)
        .setConfigs(configs(created.configs()));
  }

  private List<CreatableTopicConfigs> configs(Map<String, String> own) {
    return new ConfigDescriber(cache.configs())
        .topic(cache.image().configs(), own).stream()
            .map(row ->
                new CreatableTopicConfigs()
                    .setName(row.name())
                    .setValue(row.value())
                    .setConfigSource(row.source())
                    .setReadOnly(false)
                    .setIsSensitive(false))
            .toList();
  }

  @Override
  public CompletableFuture<List<CreatePartitionsTopicResult>> grow(
      Request request, List<CreatePartitionsTopic> topics, boolean validateOnly) {
    return controller
        .createPartitions(
            topics.stream().map(SingleNodeTopics::toChange).toList(),
            Controller.Mode.of(validateOnly),
            RequestQuota.mutationsOf(request))
        .thenApply(outcomes ->
            IntStream.range(0, topics.size())
                .mapToObj(i ->
                    CreatePartitionsHandler.result(
                        topics.get(i).name(), ApiErrors.of(outcomes.get(i))))
                .toList());
  }

  private static MorePartitions toChange(CreatePartitionsTopic topic) {
    return new MorePartitions(
        topic.name(),
        topic.count(),
        Optional.ofNullable(topic.assignments())
            .map(given -> given.stream().map(CreatePartitionsAssignment::brokerIds).toList()));
  }

  @Override
  public CompletableFuture<List<Outcome<Void>>> delete(Request request, List<Uuid> ids) {
    return controller.deleteTopics(ids, RequestQuota.mutationsOf(request));
  }
}
