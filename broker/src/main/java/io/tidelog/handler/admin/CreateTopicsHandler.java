package io.tidelog.handler.admin;

import io.tidelog.config.ConfigDescriber;
import io.tidelog.controller.Controller;
import io.tidelog.controller.CreatedTopic;
import io.tidelog.controller.NewTopic;
import io.tidelog.controller.Outcome;
import io.tidelog.handler.common.Unique;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.RequestQuota;
import io.tidelog.protocol.Responder;
import io.tidelog.replica.MetadataCache;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.security.acl.Permission;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicConfigs;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.CreateTopicsRequest;

/**
 * CreateTopics: each topic succeeds or fails separately. The response waits until the topics are
 * usable.
 */
final class CreateTopicsHandler implements RequestHandler {
  private final MetadataCache cache;
  private final Controller controller;
  private final AccessControl access;

  CreateTopicsHandler(MetadataCache cache, Controller controller, AccessControl access) {
    this.cache = cache;
    this.controller = controller;
    this.access = access;
  }

  @Override
  public void handle(Request request, Responder responder) {
    CreateTopicsRequestData requested = request.body(CreateTopicsRequest.class).data();
    Unique<String, CreatableTopic> unique = Unique.of(requested.topics(), CreatableTopic::name);
    boolean includesMetadataLog = unique.parts().remove(Topic.CLUSTER_METADATA_TOPIC_NAME) != null;
    List<String> denied = denied(request, unique.parts().keySet());
    denied.forEach(unique.parts()::remove);
    Set<String> withoutConfigs = new HashSet<>(unique.parts().keySet());
    withoutConfigs.removeIf(
        name -> access.allowsQuietly(request, Permission.DESCRIBE_TOPIC_CONFIGS, name));
    List<CreatableTopic> wanted = List.copyOf(unique.parts().values());
    List<NewTopic> newTopics = wanted.stream().map(CreateTopicsHandler::toNewTopic).toList();
    responder.completeWhenDone(
        controller.createTopics(
            newTopics,
            Controller.Mode.of(requested.validateOnly()),
            RequestQuota.mutationsOf(request)),
        outcomes -> {
          CreateTopicsResponseData body = new CreateTopicsResponseData();
          for (int i = 0; i < wanted.size(); i++) {
            String name = wanted.get(i).name();
            body.topics().add(result(name, outcomes.get(i), !withoutConfigs.contains(name)));
          }
          denied.forEach(name -> body.topics().add(denial(name)));
          unique
              .duplicates()
              .forEach(name -> body.topics().add(invalid(name, "Duplicate topic name.")));
          if (includesMetadataLog) {
            body.topics()
                .add(
                    invalid(
                        Topic.CLUSTER_METADATA_TOPIC_NAME,
                        "Clients cannot create the internal topic __cluster_metadata."));
          }
          return body;
        });
  }

  private List<String> denied(Request request, Set<String> names) {
    return access.allowsQuietly(request, Permission.CREATE_IN_CLUSTER)
        ? List.of()
        : names.stream()
            .filter(name -> !access.allows(request, Permission.CREATE_TOPIC, name))
            .toList();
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
      ApiError error = ApiError.fromThrowable(outcome.error());
      return result.setErrorCode(error.error().code()).setErrorMessage(error.message());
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
            .map(
                row ->
                    new CreatableTopicConfigs()
                        .setName(row.name())
                        .setValue(row.value())
                        .setConfigSource(row.source())
                        .setReadOnly(false)
                        .setIsSensitive(false))
            .toList();
  }

  private static CreatableTopicResult denial(String name) {
    return new CreatableTopicResult()
        .setName(name)
        .setErrorCode(Errors.TOPIC_AUTHORIZATION_FAILED.code())
        .setErrorMessage("Authorization failed.");
  }

  private static CreatableTopicResult invalid(String name, String message) {
    return new CreatableTopicResult()
        .setName(name)
        .setErrorCode(Errors.INVALID_REQUEST.code())
        .setErrorMessage(message);
  }
}
