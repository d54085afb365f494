package io.tidelog.config;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.clients.admin.ConfigEntry.ConfigSource;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.ConfigKey;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.image.ConfigurationsImage;

/** Lists the configs of a resource with their values in effect, sorted by name. */
public final class ConfigDescriber {
  private final ConfigLookup lookup;

  public ConfigDescriber(ConfigLookup lookup) {
    this.lookup = lookup;
  }

  /**
   * The configs of a topic.
   *
   * @param own the configs that are set on the topic
   */
  public List<DescribedConfig> topic(ConfigurationsImage image, Map<String, String> own) {
    List<DescribedConfig> configs = new ArrayList<>();
    for (ConfigKey key : new TreeMap<>(TopicConfigs.keys()).values()) {
      if (key.internalConfig && !own.containsKey(key.name)) {
        continue;
      }
      String defaultValue = TopicConfigs.defaultOf(key);
      List<ConfigValue> synonyms = new ArrayList<>(lookup.ofTopic(image, own, key.name));
      String value = synonyms.isEmpty() ? defaultValue : synonyms.get(0).asTopicValue();
      List<String> brokerNames = BrokerConfigDef.synonymsOf(key.name);
      if (brokerNames.size() == 1) {
        synonyms.add(
            new ConfigValue(brokerNames.get(0), defaultValue, ConfigSource.DEFAULT_CONFIG));
      }
      configs.add(DescribedConfig.of(key, value, synonyms));
    }
    return configs;
  }

  /** Every config that Kafka describes for a broker, Tidelog's own, and any other that is set. */
  public List<DescribedConfig> thisBroker(ConfigurationsImage image) {
    Set<String> names = new TreeSet<>(ServerConfigs.publicNames());
    BrokerConfigDef.all().stream()
        .map(Setting::name)
        .filter(name -> name.startsWith("tidelog."))
        .forEach(names::add);
    names.addAll(lookup.serverValues(lookup.altered(image)).keySet());
    return names.stream().map(name -> ofThisBroker(image, name)).toList();
  }

  private DescribedConfig ofThisBroker(ConfigurationsImage image, String name) {
    List<String> names = ServerConfigs.synonymsOf(name);
    List<ConfigValue> synonyms = new ArrayList<>(lookup.ofServer(image, names));
    for (String synonym : names) {
      String defaultValue = defaultOf(synonym);
      if (defaultValue != null) {
        synonyms.add(new ConfigValue(synonym, defaultValue, ConfigSource.DEFAULT_CONFIG));
      }
    }
    while (!synonyms.isEmpty() && !synonyms.get(0).name().equals(name)) {
      synonyms.remove(0);
    }
    String value = synonyms.isEmpty() ? null : normalized(name, synonyms.get(0).value());
    return brokerConfig(name, value, synonyms);
  }

  private String defaultOf(String name) {
    if (name.equals("node.id") || name.equals("broker.id")) {
      return lookup.thisBroker().name();
    }
    if (BrokerConfigDef.find(name).isPresent()) {
      return lookup.defaultOf(name);
    }
    ConfigKey key = ServerConfigs.keys().get(name);
    return key == null ? null : TopicConfigs.defaultOf(key);
  }

  /** Kafka returns a value as its parser prints it: 1e9 becomes 1.0E9. */
  private static String normalized(String name, String value) {
    ConfigDef.Type type = ServerConfigs.typeOf(name).orElse(null);
    if (type == null || type == ConfigDef.Type.CLASS) {
      return value; // Parsing a class name would load the class.
    }
    try {
      return ConfigDef.convertToString(ConfigDef.parseType(name, value, type), type);
    } catch (ConfigException notOfItsType) {
      return value;
    }
  }

  /** The cluster-wide broker defaults that are stored in the metadata log. */
  public List<DescribedConfig> allBrokers(ConfigurationsImage image) {
    List<DescribedConfig> configs = new ArrayList<>();
    ConfigSource source = ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG;
    new TreeMap<>(image.configMapForResource(ConfigLookup.ALL_BROKERS))
        .forEach((name, value) ->
            configs.add(brokerConfig(name, value, List.of(new ConfigValue(name, value, source)))));
    return configs;
  }

  private static DescribedConfig brokerConfig(
      String name, String value, List<ConfigValue> synonyms) {
    ConfigKey key = ServerConfigs.keys().get(name);
    return new DescribedConfig(
        name,
        ServerConfigs.typeOf(name).orElse(null),
        key == null ? null : key.documentation,
        value,
        synonyms,
        !ServerConfigs.isAlterable(name));
  }

  /** The configs of a client metrics subscription. */
  public List<DescribedConfig> clientMetrics(ConfigurationsImage image, String subscription) {
    Map<String, String> own = image.configMapForResource(ClientMetrics.resource(subscription));
    List<DescribedConfig> configs = new ArrayList<>();
    for (ConfigKey key : new TreeMap<>(ClientMetrics.keys()).values()) {
      String value = own.get(key.name);
      configs.add(
          value == null
              ? DescribedConfig.of(key, TopicConfigs.defaultOf(key), List.of())
              : DescribedConfig.of(
                  key,
                  value,
                  List.of(
                      new ConfigValue(
                          key.name, value, ConfigSource.DYNAMIC_CLIENT_METRICS_CONFIG))));
    }
    return configs;
  }
}
