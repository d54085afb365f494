package io.tidelog.replica;

import io.tidelog.config.ConfigLookup;
import io.tidelog.controller.ChangePublisher;
import io.tidelog.disk.Disk;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.store.LogStore;
import io.tidelog.storage.store.NewPartition;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;

/**
 * Applies metadata changes to the local logs and to the {@link MetadataCache}.
 *
 * <p>Logs are created before their topic is recorded, so a creation that fails, for example on a
 * full disk, leaves no record. Logs are deleted after the cache has dropped their topic.
 */
final class MetadataPublisher implements ChangePublisher {
  private final MetadataCache cache;
  private final LocalLogs logs;
  private final LogStore store;
  private final TopicAdoption adoption;
  private final DynamicStoreConfig storeConfig;

  MetadataPublisher(MetadataCache cache, LogStore store, Disk disk, TopicAdoption adoption) {
    this.adoption = adoption;
    this.cache = cache;
    this.logs = new LocalLogs(store, disk, cache.limits());
    this.store = store;
    this.storeConfig = new DynamicStoreConfig(store, cache.configs());
  }

  /**
   * Publishes the image that startup loaded.
   *
   * @param deleted the topics whose deletion is in the metadata log
   */
  void start(MetadataImage image, Set<Uuid> deleted) throws IOException {
    logs.finishDeletions(deleted);
    cache.settleRetention(store, image);
    for (TopicImage topic : image.topics().topicsById().values()) {
      open(topic, image);
    }
    for (Topic topic : cache.all()) {
      for (Partition partition : topic.partitions()) {
        cache.remote().holdIfLost(partition.log());
        if (!partition.isClosed()) {
          LogHealing.of(partition.log()).beginLeading(partition.leaderEpoch());
        }
      }
    }
    logs.reportStrays(image);
    storeConfig.follow(image.configs());
    cache.setImage(image);
  }

  /** A topic cannot be created while the logs of a deleted topic still have its name. */
  @Override
  public boolean dependsOnEarlierChanges(MetadataDelta delta, MetadataImage next) {
    return changedTopics(delta, next).stream()
        .anyMatch(topic ->
            cache.find(topic.name()).filter(old -> !old.id().equals(topic.id())).isPresent());
  }

  @Override
  public Runnable prepare(MetadataDelta delta, MetadataImage next) throws IOException {
    List<NewPartition> missing = new ArrayList<>();
    for (TopicImage topic : changedTopics(delta, next)) {
      missing.addAll(logs.missing(topic, logSettings(next, topic.name())));
    }
    logs.create(missing);
    return () -> logs.rollBack(missing);
  }

  @Override
  public void publish(MetadataDelta delta, MetadataImage next) throws IOException {
    applyConfigs(delta, next);
    cache.setImage(next);
    for (TopicImage topic : changedTopics(delta, next)) {
      open(topic, next);
    }
    List<Topic> deleted = cache.remove(deletedTopics(delta));
    if (delta.topicsDelta() != null) {
      logs.delete(deleted);
    }
    cache.notifyListeners(delta, deleted);
  }

  private void open(TopicImage topic, MetadataImage image) throws IOException {
    LogSettings settings = logSettings(image, topic.name());
    cache.put(
        logs.open(
            topic, settings, cache.trafficOf(topic.id()), cache.node().nodeId(), cache.remote()));
  }

  private void applyConfigs(MetadataDelta delta, MetadataImage next) {
    if (delta.configsDelta() == null) {
      return;
    }
    Set<ConfigResource> changed = delta.configsDelta().changes().keySet();
    boolean isBrokerWide =
        changed.contains(cache.configs().thisBroker())
            || changed.contains(ConfigLookup.ALL_BROKERS);
    if (isBrokerWide) {
      storeConfig.follow(next.configs());
    }
    for (Topic topic : isBrokerWide ? cache.all() : topicsAmong(changed)) {
      // A deleted topic keeps its configs, because file.delete.delay.ms still applies to it.
      if (!deletedTopics(delta).contains(topic.id())) {
        LogSettings settings = logSettings(next, topic.name());
        topic.partitions().forEach(partition -> partition.log().apply(settings));
      }
    }
  }

  private List<Topic> topicsAmong(Set<ConfigResource> resources) {
    return resources.stream()
        .filter(resource -> resource.type() == ConfigResource.Type.TOPIC)
        .flatMap(resource -> cache.find(resource.name()).stream())
        .toList();
  }

  private static List<TopicImage> changedTopics(MetadataDelta delta, MetadataImage next) {
    return delta.topicsDelta() == null
        ? List.of()
        : delta.topicsDelta().changedTopics().keySet().stream()
            .map(next.topics()::getTopic)
            .toList();
  }

  private static Set<Uuid> deletedTopics(MetadataDelta delta) {
    return delta.topicsDelta() == null ? Set.of() : delta.topicsDelta().deletedTopicIds();
  }

  private LogSettings logSettings(MetadataImage image, String topic) {
    Map<String, String> stored = image.configs().configMapForResource(ConfigLookup.topic(topic));
    return cache.configs().logSettings(image.configs(), adoption.withOptions(topic, stored));
  }
}
