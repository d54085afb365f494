package io.tidelog.controller;

import io.tidelog.config.ConfigLookup;
import io.tidelog.config.TopicNames;
import io.tidelog.metadata.Ids;
import io.tidelog.metadata.MetadataRecords;
import io.tidelog.storage.checkpoint.DirectoryNames;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.ObjIntConsumer;
import java.util.random.RandomGenerator;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.server.common.ApiMessageAndVersion;

/** Turns requests for new topics into records. Each topic succeeds or fails individually. */
final class TopicCreation {
  /** Kafka's limit. */
  static final int MAX_PARTITIONS_PER_REQUEST = 10_000;

  private final Placement placement;
  private final ConfigLookup configs;
  private final RandomGenerator random;
  private final DirectoryNames names;

  /**
   * @param random generates topic ids
   */
  TopicCreation(
      Placement placement, ConfigLookup configs, RandomGenerator random, DirectoryNames names) {
    this.names = names;
    this.placement = placement;
    this.configs = configs;
    this.random = random;
  }

  /**
   * @throws PolicyViolationException if the topics have too many partitions in total
   */
  ControllerResult<List<Outcome<CreatedTopic>>> decide(
      MetadataImage image,
      List<NewTopic> requests,
      Policies policies,
      ObjIntConsumer<String> quota) {
    checkTotal(requests);
    List<ApiMessageAndVersion> records = new ArrayList<>();
    List<Outcome<CreatedTopic>> outcomes = new ArrayList<>();
    Set<String> taken = new HashSet<>();
    for (NewTopic request : requests) {
      Outcome<CreatedTopic> outcome =
          Outcome.from(() -> {
            CreatedTopic topic = check(image, request, taken);
            placement.requireDirectory(image, !request.assignments().isEmpty());
            policies.checkTopic(request, topic.partitions());
            quota.accept(request.name(), topic.partitions());
            return topic;
          });
      if (!outcome.isRejected()) {
        taken.add(request.name());
        record(image, request.name(), outcome.value(), records);
      }
      outcomes.add(outcome);
    }
    return new ControllerResult<>(records, outcomes);
  }

  /** The records of topics that the library API has created, or has given options. */
  List<ApiMessageAndVersion> adopt(MetadataImage image, List<AdoptedLog> logs) {
    List<ApiMessageAndVersion> records = new ArrayList<>();
    for (AdoptedLog log : logs) {
      if (image.topics().getTopic(log.name()) == null) {
        record(image, log.name(), new CreatedTopic(log.id(), 1, log.configs()), records);
      } else {
        log.configs()
            .forEach(
                (key, value) -> records.add(MetadataRecords.topicConfig(log.name(), key, value)));
      }
    }
    return records;
  }

  private void checkTotal(List<NewTopic> requests) {
    long total = 0;
    for (NewTopic request : requests) {
      total += Math.max(request.assignments().size(), Math.max(request.partitions(), 1));
    }
    if (total > MAX_PARTITIONS_PER_REQUEST) {
      throw new PolicyViolationException(
          "One request may create at most "
              + MAX_PARTITIONS_PER_REQUEST
              + " partitions, but this one creates "
              + total
              + ".");
    }
  }

  private CreatedTopic check(MetadataImage image, NewTopic request, Set<String> taken) {
    TopicNames.check(request.name());
    if (taken.contains(request.name()) || image.topics().getTopic(request.name()) != null) {
      throw new TopicExistsException("Topic '" + request.name() + "' already exists.");
    }
    TopicNames.checkCollision(request.name(), image.topics().topicsByName().keySet());
    TopicNames.checkDirectory(request.name(), names, image.topics().topicsByName().keySet(), taken);
    checkConfigs(image, request.configs());
    return new CreatedTopic(Ids.next(random), placement.partitionsOf(request), request.configs());
  }

  private void checkConfigs(MetadataImage image, Map<String, String> own) {
    if (own.isEmpty()) {
      return;
    }
    List<String> withoutValue =
        own.keySet().stream().filter(name -> own.get(name) == null).sorted().toList();
    if (!withoutValue.isEmpty()) {
      throw new InvalidConfigurationException(
          "Null value not supported for topic configs: " + String.join(",", withoutValue));
    }
    configs.check(image.configs(), own);
  }

  private void record(
      MetadataImage image, String name, CreatedTopic topic, List<ApiMessageAndVersion> records) {
    Uuid id = topic.id();
    records.add(MetadataRecords.topic(name, id));
    Map<String, String> changes = new TreeMap<>();
    // An older snapshot may hold the configs of a deleted topic of this name.
    image
        .configs()
        .configMapForResource(new ConfigResource(ConfigResource.Type.TOPIC, name))
        .keySet()
        .forEach(orphaned -> changes.put(orphaned, null));
    changes.putAll(topic.configs());
    changes.forEach(
        (config, value) -> records.add(MetadataRecords.topicConfig(name, config, value)));
    for (int partition = 0; partition < topic.partitions(); partition++) {
      records.add(placement.record(image, id, partition));
    }
  }
}
