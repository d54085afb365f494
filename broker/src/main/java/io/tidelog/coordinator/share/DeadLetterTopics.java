package io.tidelog.coordinator.share;

import io.tidelog.config.ConfigLookup;
import io.tidelog.config.Printable;
import io.tidelog.controller.Controller;
import io.tidelog.controller.NewTopic;
import io.tidelog.coordinator.share.ShareServices.DeadLetterTopic;
import io.tidelog.replica.CombinedNode;
import io.tidelog.replica.Leaders;
import io.tidelog.replica.Topic;
import io.tidelog.storage.runtime.Scheduler;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.image.ConfigurationsImage;

/** Checks the topics of dead letters by Kafka's rules, and appends to them. Thread-safe. */
record DeadLetterTopics(CombinedNode node, ShareSettings settings, Scheduler scheduler) {
  private static final String ENABLE = "errors.deadletterqueue.group.enable";

  /** Below the timeout of a request to another broker, so that its error arrives. */
  private static final int COMMIT_TIMEOUT_MS = 15_000;

  /**
   * The prefix and the topic's config are its only protection: a client that may alter a group
   * needs no permission to write to the topic.
   */
  CompletableFuture<DeadLetterTopic> topic(String name) {
    if (name.startsWith("__") || !name.startsWith(settings.deadLetterPrefix())) {
      return CompletableFuture.failedFuture(
          new InvalidConfigurationException(
              "The name of the dead-letter topic %s must begin with \"%s\", and not with \"__\". Change errors.deadletterqueue.topic.name of the group."
                  .formatted(Printable.of(name), settings.deadLetterPrefix())));
    }
    boolean mustCreate = settings.createsDeadLetterTopics() && node.cache().find(name).isEmpty();
    return (mustCreate ? create(name) : CompletableFuture.completedFuture(null))
        .thenApply(done -> checked(name));
  }

  private CompletableFuture<?> create(String name) {
    NewTopic wanted =
        NewTopic.named(name)
            .withConfigs(Map.of(ENABLE, "true", "message.timestamp.type", "CreateTime"));
    return node.control()
        .createTopics(List.of(wanted), Controller.Mode.APPLY)
        .thenAccept(outcomes -> {
          if (outcomes.get(0).isRejected()
              && !(outcomes.get(0).error() instanceof TopicExistsException)) {
            throw outcomes.get(0).error();
          }
        });
  }

  private DeadLetterTopic checked(String name) {
    Topic topic = node.cache().find(name).orElseThrow(() -> missing(name));
    ConfigurationsImage configs = node.cache().image().configs();
    Map<String, String> own = configs.configMapForResource(ConfigLookup.topic(name));
    if (!Boolean.parseBoolean(own.getOrDefault(ENABLE, "").trim())) {
      throw new InvalidConfigurationException(
          "The topic %s does not accept dead letters. Set its config %s=true."
              .formatted(name, ENABLE));
    }
    return new DeadLetterTopic(
        name,
        topic.partitionCount(),
        node.cache().configs().logSettings(configs, own).maxMessageBytes());
  }

  private static UnknownTopicOrPartitionException missing(String name) {
    return new UnknownTopicOrPartitionException(
        "The dead-letter topic %s does not exist. Create it with the config %s=true."
            .formatted(Printable.of(name), ENABLE));
  }

  CompletableFuture<Void> append(TopicPartition name, MemoryRecords batch) {
    return CompletableFuture.supplyAsync(
            () -> node.cache().find(name.topic()).orElseThrow(() -> missing(name.topic())),
            scheduler::execute)
        .thenCompose(topic ->
            node.leaders()
                .of(topic, name.partition(), Leaders.Lane.NODE)
                .append(batch, COMMIT_TIMEOUT_MS));
  }
}
