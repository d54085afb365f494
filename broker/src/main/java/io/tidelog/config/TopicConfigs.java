package io.tidelog.config;

import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.ConfigKey;
import org.apache.kafka.common.config.ConfigDef.Importance;
import org.apache.kafka.common.config.ConfigDef.ValidString;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.storage.internals.log.LogConfig;

/**
 * The topic configs that clients may set: Kafka's, with Kafka's types and bounds, and four of
 * Tidelog's own. Kafka's definitions are slow to load, so startup does not use this class.
 */
public final class TopicConfigs {
  private static final ConfigDef DEFINITION = LogConfig.configDefCopy();

  static {
    define("tidelog.durability", "page-cache", "fsync");
    define("tidelog.retention.clock", "record", "append");
    define("tidelog.batch.validation", "full", "header");
    define("tidelog.schema.validation", "none", "key", "value", "both");
  }

  private TopicConfigs() {}

  private static void define(String name, String... values) {
    Setting setting = BrokerConfigDef.find(name).orElseThrow();
    DEFINITION.define(
        name,
        setting.type(),
        setting.defaultValue(),
        ValidString.in(values),
        Importance.MEDIUM,
        setting.doc());
  }

  /** All keys by name. */
  public static Map<String, ConfigKey> keys() {
    return DEFINITION.configKeys();
  }

  /** A key's default as text; null if it has none. */
  public static String defaultOf(ConfigKey key) {
    return key.hasDefault() ? ConfigDef.convertToString(key.defaultValue, key.type) : null;
  }

  /**
   * Validates new values of topic configs.
   *
   * @param changed the values that a request sets
   * @param unchanged the topic's other values, stored or inherited. An older Kafka may have stored
   *     a name or a value that is invalid today; that must not block a change of another config.
   * @param stored the topic's own values before the change
   * @throws InvalidConfigurationException if a changed config is unknown or invalid, or if two
   *     configs contradict each other
   */
  static void check(
      Map<String, String> changed, Map<String, String> unchanged, Map<String, String> stored) {
    Set<String> unknown = new TreeSet<>(changed.keySet());
    unknown.removeAll(keys().keySet());
    if (!unknown.isEmpty()) {
      throw new InvalidConfigurationException(
          "Unknown topic config name: " + String.join(", ", unknown));
    }
    Map<String, String> all = new TreeMap<>(unchanged);
    all.entrySet().removeIf(config -> !isValid(config.getKey(), config.getValue()));
    all.putAll(changed);
    try {
      LogConfig.validateValues(DEFINITION.parse(all));
      if (ConfigLookup.isTiered(all) || ConfigLookup.isTiered(stored)) {
        all.keySet().retainAll(LogConfig.configNames());
        // Without broker defaults Kafka skips these rules. TierRules checks that there is a store.
        LogConfig.validate(stored, all, Map.of("remote.storage.enable", "false"), true);
      }
    } catch (ConfigException e) {
      boolean isSmallSegment = e.getMessage().contains(" segment.bytes: Value must be at least");
      throw new InvalidConfigurationException(
          e.getMessage()
              + (isSmallSegment
                  ? ". For smaller segments in a test, set internal.segment.bytes."
                  : ""),
          e);
    }
  }

  /** Whether a config is known, and may have this value. */
  public static boolean isValid(String name, String value) {
    ConfigKey key = keys().get(name);
    if (key == null) {
      return false;
    }
    try {
      validate(key, name, value);
      return true;
    } catch (ConfigException invalid) {
      return false;
    }
  }

  /**
   * Validates one value.
   *
   * @param name the name to report in the ConfigException
   */
  static void validate(ConfigKey key, String name, String value) {
    Object parsed = ConfigDef.parseType(name, value, key.type);
    if (key.validator != null) {
      key.validator.ensureValid(name, parsed);
    }
  }
}
