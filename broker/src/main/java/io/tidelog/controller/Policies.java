package io.tidelog.controller;

import io.tidelog.config.ConfigLookup;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.server.policy.AlterConfigPolicy;
import org.apache.kafka.server.policy.CreateTopicPolicy;
import org.slf4j.LoggerFactory;

/**
 * The operator's policies. A single node calls them when and how QuorumController does in a
 * cluster.
 */
public record Policies(Optional<CreateTopicPolicy> topics, Optional<AlterConfigPolicy> configs) {
  static final Policies NONE = new Policies(Optional.empty(), Optional.empty());

  /** Throws an API exception if a policy rejects this valid topic. */
  void checkTopic(NewTopic topic, int partitions) {
    if (!topic.configs().isEmpty()) {
      checkConfigs(ConfigLookup.topic(topic.name()), topic.configs());
    }
    if (topics.isEmpty()) {
      return;
    }
    Map<Integer, List<Integer>> assignments = new HashMap<>();
    topic.assignments().forEach(given -> assignments.put(given.partition(), given.nodes()));
    try {
      topics
          .get()
          .validate(
              assignments.isEmpty()
                  ? new CreateTopicPolicy.RequestMetadata(
                      topic.name(),
                      partitions,
                      CreatedTopic.REPLICATION_FACTOR,
                      null,
                      topic.configs())
                  : new CreateTopicPolicy.RequestMetadata(
                      topic.name(), null, null, assignments, topic.configs()));
    } catch (Throwable failure) {
      throw rejection(topics.get(), failure);
    }
  }

  /**
   * Throws an API exception if the policy rejects this valid change.
   *
   * @param changes has null for a config that is deleted
   */
  void checkConfigs(ConfigResource resource, Map<String, String> changes) {
    if (configs.isEmpty()) {
      return;
    }
    try {
      configs
          .get()
          .validate(new AlterConfigPolicy.RequestMetadata(resource, new HashMap<>(changes)));
    } catch (ConfigException invalid) {
      throw new InvalidConfigurationException(invalid.getMessage(), invalid);
    } catch (Throwable failure) {
      throw rejection(configs.get(), failure);
    }
  }

  private static ApiException rejection(Object policy, Throwable failure) {
    ApiError error = ApiError.fromThrowable(failure);
    if (error.is(Errors.UNKNOWN_SERVER_ERROR)) {
      LoggerFactory.getLogger(Policies.class)
          .error("Policy {} failed", policy.getClass().getName(), failure);
    }
    return error.exception();
  }
}
