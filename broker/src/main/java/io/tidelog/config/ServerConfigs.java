package io.tidelog.config;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.ConfigKey;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.server.config.AbstractKafkaConfig;
import org.apache.kafka.server.config.DynamicBrokerConfig;
import org.apache.kafka.server.config.DynamicConfig;

/**
 * Kafka's own definitions of broker configs, so that clients can describe and alter them as in
 * Kafka. They are slow to load, so only the config APIs use this class, never startup.
 */
public final class ServerConfigs {
  /** Kafka would open ports, load classes or read files for these. Storing them would mislead. */
  private static final Set<String> NOT_ALTERABLE =
      Set.of(
          "listeners",
          "listener.security.protocol.map",
          "principal.builder.class",
          "metric.reporters",
          "config.providers");

  /** The key of each topic config, by the name of the dynamic broker config that is its default. */
  private static final Map<String, ConfigKey> TOPIC_DEFAULTS = topicDefaults();

  private static final Map<String, ConfigKey> ALL = all();

  private ServerConfigs() {}

  private static Map<String, ConfigKey> topicDefaults() {
    Map<String, ConfigKey> keys = new HashMap<>();
    for (ConfigKey key : TopicConfigs.keys().values()) {
      BrokerConfigDef.synonymsOf(key.name).stream()
          .findFirst()
          .ifPresent(name -> keys.put(name, key));
    }
    return keys;
  }

  private static Map<String, ConfigKey> all() {
    Map<String, ConfigKey> all = new HashMap<>(TOPIC_DEFAULTS);
    all.putAll(AbstractKafkaConfig.CONFIG_DEF.configKeys());
    all.putAll(DynamicConfig.Broker.configKeys());
    return Map.copyOf(all);
  }

  /** All keys by name. */
  public static Map<String, ConfigKey> keys() {
    return ALL;
  }

  /** The configs that Kafka describes even when they are not set. */
  static List<String> publicNames() {
    return AbstractKafkaConfig.CONFIG_DEF.configKeys().values().stream()
        .filter(key -> !key.internalConfig)
        .map(key -> key.name)
        .toList();
  }

  /** Whether this is a known config that clients may alter. */
  static boolean isAlterable(String name) {
    return TOPIC_DEFAULTS.containsKey(name)
        || isOwnDynamic(name)
        || (DynamicBrokerConfig.ALL_DYNAMIC_CONFIGS.contains(name)
            && !NOT_ALTERABLE.contains(name));
  }

  /** Whether this is a dynamic config that Kafka does not have, and so does not validate. */
  private static boolean isOwnDynamic(String name) {
    return Limits.isDynamic(name) || name.equals(ConfigLookup.RETENTION_PAUSED);
  }

  /** The type of a config. A listener override has the type of the config that it overrides. */
  static Optional<ConfigDef.Type> typeOf(String name) {
    return BrokerConfigDef.find(name)
        .map(Setting::type)
        .or(() -> Optional.ofNullable(ALL.get(name)).map(key -> key.type))
        .or(() -> AbstractKafkaConfig.configType(name));
  }

  /** Whether a value must stay out of logs. As in Kafka, that includes any of unknown type. */
  public static boolean isSensitive(String name) {
    return typeOf(name).orElse(ConfigDef.Type.PASSWORD) == ConfigDef.Type.PASSWORD;
  }

  /**
   * The names that DescribeConfigs lists as synonyms of a broker config, in order of precedence.
   */
  static List<String> synonymsOf(String name) {
    return DynamicBrokerConfig.brokerConfigSynonyms(name, true);
  }

  /**
   * Validates configs that a client wants to set. As in Kafka, an unknown name may have any value.
   *
   * @param broker one broker, or the default resource for all brokers
   * @throws ConfigException if a config is not dynamic or a value is invalid
   */
  static void check(ConfigResource broker, Map<String, String> configs) {
    Properties all = new Properties();
    all.putAll(configs);
    DynamicBrokerConfig.validateConfigs(all, all, !broker.isDefault());
    TreeSet<String> notAlterable = new TreeSet<>(configs.keySet());
    notAlterable.retainAll(NOT_ALTERABLE);
    if (!notAlterable.isEmpty()) {
      throw new ConfigException("Cannot update these configs dynamically: " + notAlterable);
    }
    configs.forEach((name, value) -> {
      ConfigKey key = TOPIC_DEFAULTS.get(name);
      if (key != null) {
        TopicConfigs.validate(
            key, name, BrokerConfigDef.find(name).orElseThrow().toTopicValue(value));
      } else if (isOwnDynamic(name)) {
        checkOwn(name, value);
      }
    });
    checkForm(configs, "log.retention.ms", "-\\d+|\\d*[1-9]\\d*", "-1 or at least 1");
    String overrides = configs.getOrDefault(ConnectionLimits.OVERRIDES, "");
    List<String> problems =
        new ConnectionLimits(Map.of(ConnectionLimits.OVERRIDES, overrides)).problems();
    if (!problems.isEmpty()) {
      throw new ConfigException(problems.get(0));
    }
  }

  private static void checkOwn(String name, String value) {
    try {
      BrokerConfigDef.find(name).orElseThrow().validate(value.trim());
    } catch (IllegalArgumentException invalid) {
      throw new ConfigException(name, value, invalid.getMessage());
    }
  }

  /** Kafka makes these checks outside of its ConfigDef. */
  private static void checkForm(
      Map<String, String> configs, String name, String pattern, String expected) {
    String value = configs.getOrDefault(name, "").trim();
    if (configs.containsKey(name) && !value.matches(pattern)) {
      throw new ConfigException(name, value, "expected " + expected);
    }
  }
}
