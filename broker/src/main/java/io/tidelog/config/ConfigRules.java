package io.tidelog.config;

import io.tidelog.storage.store.CleanerSettings;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.image.MetadataImage;

/** Validates a change to the configs of a resource. */
public final class ConfigRules {
  private static final long MIN_DEDUPE_BYTES_PER_THREAD = 1 << 20;

  private final ConfigLookup lookup;

  public ConfigRules(ConfigLookup lookup) {
    this.lookup = lookup;
  }

  /**
   * Validates the configs that a resource would have. Stored values that the request leaves alone
   * are accepted, because another version of Kafka may have written them.
   *
   * @throws org.apache.kafka.common.errors.ApiException if the resource does not exist, has no
   *     configs, or cannot have these
   */
  public void check(MetadataImage image, ConfigResource resource, Map<String, String> wanted) {
    switch (resource.type()) {
      case TOPIC -> checkTopic(image, resource, wanted);
      case BROKER -> checkBroker(image, resource, wanted);
      case GROUP -> checkGroup(resource.name());
      case CLIENT_METRICS -> ClientMetrics.check(resource.name(), wanted);
      default ->
          throw new InvalidRequestException(
              "Altering configs of resource type " + resource.type() + " is not supported.");
    }
  }

  private static Map<String, String> changed(
      MetadataImage image, ConfigResource resource, Map<String, String> wanted) {
    Map<String, String> changed = new TreeMap<>(wanted);
    changed.entrySet().removeAll(image.configs().configMapForResource(resource).entrySet());
    return changed;
  }

  private void checkTopic(MetadataImage image, ConfigResource topic, Map<String, String> wanted) {
    if (topic.isDefault()) {
      throw new InvalidRequestException("Default topic resources are not allowed.");
    }
    TopicNames.check(topic.name());
    Map<String, String> stored = image.configs().configMapForResource(topic);
    lookup.check(lookup.altered(image.configs()), wanted, stored);
    if (ConfigLookup.isTiered(wanted) && !ConfigLookup.isTiered(stored)) {
      lookup.checkTieringIsPossible();
    }
    if (ConfigLookup.listsRemoteSegments(image, topic.name())
        && lookup.keepsAllRecords(image.configs(), stored)
        && !lookup.keepsAllRecords(image.configs(), wanted)) {
      throw new InvalidConfigurationException(
          topic.name()
              + " lists the remote segments of tiered topics, so it cannot have a retention or be compacted.");
    }
    if (image.topics().getTopic(topic.name()) == null) {
      throw new UnknownTopicOrPartitionException(
          "The topic '" + topic.name() + "' does not exist.");
    }
    ConfigLookup.Altered defaults = lookup.altered(image.configs());
    FeatureSpecs.keptTopic(topic.name(), lookup.startupSettings())
        .ifPresent(kept ->
            kept.checkChange(
                lookup.withoutPause(defaults, stored), lookup.withoutPause(defaults, wanted)));
  }

  /** The edit itself validates the values, against the group coordinator's bounds. */
  private static void checkGroup(String group) {
    if (group.isEmpty()) {
      throw new InvalidRequestException("Default group resources are not allowed.");
    }
  }

  private void checkBroker(MetadataImage image, ConfigResource broker, Map<String, String> wanted) {
    if (!broker.equals(lookup.thisBroker()) && !broker.equals(ConfigLookup.ALL_BROKERS)) {
      throw new InvalidRequestException(
          "Unexpected broker id, expected %s or empty string, but received %s"
              .formatted(lookup.thisBroker().name(), broker.name()));
    }
    try {
      ServerConfigs.check(broker, changed(image, broker, wanted));
      ConfigLookup.Altered altered = lookup.altered(image.configs(), broker, wanted);
      Map<String, String> before = lookup.serverValues(lookup.altered(image.configs()));
      Map<String, String> after = lookup.serverValues(altered);
      ThreadCounts.checkChange(
          before, after, Limits.descriptorsAtStartup(lookup.startupSettings()));
      if (BrokerConfigDef.namesIn(Setting.Section.CLEANER).stream()
          .anyMatch(name -> differs(name, before, after))) {
        checkCleaner(CleanerConfigs.settings(after));
      }
      ConnectionLimits limits = new ConnectionLimits(after);
      if (!limits.isSameAs(new ConnectionLimits(before))) {
        limits.check();
      }
      lookup.check(altered, Map.of(), Map.of());
      checkKeptTopics(image, altered);
    } catch (ConfigException | IllegalArgumentException | InvalidConfigurationException e) {
      throw new InvalidRequestException(e.getMessage(), e);
    }
  }

  /** Such a topic inherits the defaults that it does not override. */
  private void checkKeptTopics(MetadataImage image, ConfigLookup.Altered altered) {
    for (KeptTopic kept : FeatureSpecs.keptTopics(lookup.startupSettings())) {
      if (image.topics().getTopic(kept.name()) != null) {
        Map<String, String> own =
            image.configs().configMapForResource(ConfigLookup.topic(kept.name()));
        kept.checkChange(
            lookup.withoutPause(lookup.altered(image.configs()), own),
            lookup.withoutPause(altered, own));
      }
    }
  }

  private static boolean differs(
      String name, Map<String, String> before, Map<String, String> after) {
    return !Objects.equals(before.get(name), after.get(name));
  }

  private static void checkCleaner(CleanerSettings cleaner) {
    if (cleaner.keyBytes() / cleaner.threads() <= MIN_DEDUPE_BYTES_PER_THREAD) {
      throw new ConfigException(
          "%s is %d for %d threads; each thread needs more than %d bytes."
              .formatted(
                  CleanerConfigs.DEDUPE_BUFFER_SIZE,
                  cleaner.keyBytes(),
                  cleaner.threads(),
                  MIN_DEDUPE_BYTES_PER_THREAD));
    }
  }
}
