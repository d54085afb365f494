package io.tidelog.cluster.controller;

import io.tidelog.config.ClientMetrics;
import io.tidelog.config.ConfigRules;
import io.tidelog.config.ServerConfigs;
import io.tidelog.config.TopicConfigs;
import io.tidelog.coordinator.group.GroupConfigs;
import io.tidelog.replica.MetadataCache;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.controller.ConfigurationValidator;
import org.apache.kafka.metadata.KafkaConfigSchema;
import org.apache.kafka.server.config.ConfigSynonym;
import org.apache.kafka.server.config.ServerTopicConfigSynonyms;

/**
 * Gives QuorumController the config definitions and the topic config rules of a single node. The
 * handlers validate the configs of other resources.
 */
final class ControllerConfigs implements ConfigurationValidator {
  private final MetadataCache cache;

  ControllerConfigs(MetadataCache cache) {
    this.cache = cache;
  }

  static KafkaConfigSchema schema() {
    Map<String, List<ConfigSynonym>> synonyms =
        new HashMap<>(ServerTopicConfigSynonyms.ALL_TOPIC_CONFIG_SYNONYMS);
    for (String name : TopicConfigs.keys().keySet()) {
      if (name.startsWith("tidelog.")) {
        synonyms.put(name, List.of(new ConfigSynonym(name)));
      }
    }
    return new KafkaConfigSchema(
        Map.of(
            ConfigResource.Type.TOPIC, definition(TopicConfigs.keys().values()),
            ConfigResource.Type.BROKER, definition(ServerConfigs.keys().values()),
            ConfigResource.Type.GROUP, definition(GroupConfigs.keys()),
            ConfigResource.Type.CLIENT_METRICS, definition(ClientMetrics.keys().values())),
        synonyms);
  }

  private static ConfigDef definition(Collection<ConfigDef.ConfigKey> keys) {
    ConfigDef definition = new ConfigDef();
    // A topic config's key also stands for the broker config that is its default.
    keys.forEach(key -> definition.configKeys().putIfAbsent(key.name, key));
    return definition;
  }

  /** Only for the controller's own DescribeConfigs, which no handler calls. */
  @Override
  public void validate(ConfigResource resource) {}

  @Override
  public void validate(
      ConfigResource resource, Map<String, String> wanted, Map<String, String> current) {
    if (resource.type() == ConfigResource.Type.TOPIC) {
      try {
        new ConfigRules(cache.configs()).check(cache.image(), resource, wanted);
      } catch (UnknownTopicOrPartitionException validButNotInImage) {
        // The topic may be new. If it must exist, the controller checks that next.
      }
    }
  }
}
