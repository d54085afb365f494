package io.tidelog.replica;

import static org.apache.kafka.common.internals.Topic.GROUP_METADATA_TOPIC_NAME;
import static org.apache.kafka.common.internals.Topic.SHARE_GROUP_STATE_TOPIC_NAME;
import static org.apache.kafka.common.internals.Topic.TRANSACTION_STATE_TOPIC_NAME;
import static org.apache.kafka.common.internals.Topic.isInternal;

import io.tidelog.config.FeatureSpecs;
import io.tidelog.config.ServerSettings;
import io.tidelog.config.TierSettings;
import io.tidelog.config.TopicNames;
import io.tidelog.controller.ControlPlane;
import io.tidelog.controller.Controller;
import io.tidelog.controller.CreatedTopic;
import io.tidelog.controller.NewTopic;
import io.tidelog.controller.Outcome;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.ObjIntConsumer;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.ThrottlingQuotaExceededException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/** Creates topics on first use, for Metadata requests and for the coordinators. Thread-safe. */
public final class AutoTopicCreator {
  /** A Metadata response does not wait for a busy controller, so nothing else bounds the queue. */
  private static final int MAX_IN_FLIGHT = 500;

  private final MetadataCache cache;
  private final ControlPlane controller;

  /** Clients poll while a creation is queued; they share it instead of queueing more. */
  private final Map<String, CompletableFuture<Topic>> inFlight = new ConcurrentHashMap<>();

  AutoTopicCreator(MetadataCache cache, ControlPlane controller) {
    this.cache = cache;
    this.controller = controller;
  }

  /** Whether a creation would wait for other work, so that a response should not wait for it. */
  public boolean isBusy() {
    return controller.isBusy();
  }

  /**
   * Returns the topic, and first creates it with the defaults if auto.create.topics.enable allows.
   * The three coordinators' topics are created regardless of that setting, with the partitions and
   * configs that Kafka gives them.
   *
   * <p>Fails with UnknownTopicOrPartitionException if the topic may not be created, and with
   * InvalidTopicException if the name is invalid.
   */
  public CompletableFuture<Topic> findOrCreate(String name) {
    return findOrCreate(name, (topic, partitions) -> {});
  }

  /** Like {@link #findOrCreate(String)}. A topic that the mutation quota rejects stays unknown. */
  public CompletableFuture<Topic> findOrCreate(String name, ObjIntConsumer<String> quota) {
    Optional<Topic> found = cache.find(name);
    if (found.isPresent()) {
      return CompletableFuture.completedFuture(found.get());
    }
    try {
      NewTopic request = request(name);
      if (!isInternal(name) && !inFlight.containsKey(name)) {
        if (inFlight.size() >= MAX_IN_FLIGHT) {
          throw new UnknownTopicOrPartitionException("Too many topics are being created.");
        }
        quota.accept(name, cache.settings().partitions());
      }
      return create(request).copy();
    } catch (ThrottlingQuotaExceededException e) {
      return CompletableFuture.failedFuture(new UnknownTopicOrPartitionException(e.getMessage()));
    } catch (ApiException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  private CompletableFuture<Topic> create(NewTopic request) {
    CompletableFuture<Topic> creation = new CompletableFuture<>();
    CompletableFuture<Topic> earlier = inFlight.putIfAbsent(request.name(), creation);
    if (earlier != null) {
      return earlier;
    }
    CompletableFuture<?> unused =
        controller
            .createTopics(List.of(request), Controller.Mode.APPLY)
            .thenApply(outcomes -> created(request.name(), outcomes.get(0)))
            .whenComplete((topic, failure) -> {
              inFlight.remove(request.name());
              if (failure == null) {
                creation.complete(topic);
              } else {
                creation.completeExceptionally(failure);
              }
            });
    return creation;
  }

  private NewTopic request(String name) {
    TopicNames.check(name);
    ServerSettings settings = cache.settings();
    if (name.equals(GROUP_METADATA_TOPIC_NAME)) {
      return NewTopic.named(name)
          .withPartitions(settings.offsetsTopicPartitions())
          .withReplicationFactor(settings.integer("offsets.topic.replication.factor"))
          .withConfigs(settings.offsetsTopicConfigs());
    }
    if (name.equals(TRANSACTION_STATE_TOPIC_NAME)) {
      return NewTopic.named(name)
          .withPartitions(settings.transactionsTopicPartitions())
          .withReplicationFactor(settings.integer("transaction.state.log.replication.factor"))
          .withConfigs(settings.transactionsTopicConfigs());
    }
    if (name.equals(SHARE_GROUP_STATE_TOPIC_NAME)) {
      return NewTopic.named(name)
          .withPartitions(settings.shareStateTopicPartitions())
          .withReplicationFactor(settings.shareStateTopicReplicas())
          .withConfigs(settings.shareStateTopicConfigs());
    }
    // A feature creates its topics with its own configs. Tiering may be turned on later.
    if (isInternal(name)
        || name.equals(TierSettings.METADATA_TOPIC)
        || FeatureSpecs.topicInUse(name, settings).isPresent()
        || !settings.createsTopicsOnDemand()) {
      throw new UnknownTopicOrPartitionException("Topic '" + name + "' does not exist.");
    }
    // As in Kafka, the controller's defaults apply unless this broker has its own.
    NewTopic topic = NewTopic.named(name);
    if (settings.explicit().containsKey("num.partitions")) {
      topic = topic.withPartitions(settings.partitions());
    }
    return settings.explicit().containsKey("default.replication.factor")
        ? topic.withReplicationFactor(settings.integer("default.replication.factor"))
        : topic;
  }

  private Topic created(String name, Outcome<CreatedTopic> outcome) {
    if (outcome.isRejected() && !(outcome.error() instanceof TopicExistsException)) {
      throw outcome.error();
    }
    return cache
        .find(name)
        .orElseThrow(
            () -> new UnknownTopicOrPartitionException("Topic '" + name + "' was just deleted."));
  }
}
