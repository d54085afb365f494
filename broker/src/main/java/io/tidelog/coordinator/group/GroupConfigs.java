package io.tidelog.coordinator.group;

import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.ConfigKey;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.coordinator.group.GroupConfig;

/**
 * The group configs of Kafka's consumer and streams protocols. A config that a group does not set
 * falls back to its broker synonym.
 */
public final class GroupConfigs {
  private static final List<String> OFFERED = List.of("consumer.", "streams.");

  private final GroupSettings settings;

  /**
   * @param settings limit the values that a group may set
   */
  public GroupConfigs(GroupSettings settings) {
    this.settings = settings;
  }

  /** All keys, sorted by name. */
  public static List<ConfigKey> keys() {
    return GroupConfig.CONFIG_DEF.configKeys().values().stream()
        .filter(key -> OFFERED.stream().anyMatch(key.name::startsWith) && !key.internalConfig)
        .sorted((a, b) -> a.name.compareTo(b.name))
        .toList();
  }

  /** The broker config that applies if the group does not set this one. */
  public static ConfigKey serverKey(ConfigKey config) {
    return GroupConfig.brokerSynonym(config.name).map(GroupSettings::key).orElse(config);
  }

  /**
   * Converts a broker value to a group value. If the broker lists several choices, the first
   * applies.
   */
  public static String ofServer(ConfigKey config, String value) {
    boolean isChoice =
        serverKey(config).type == ConfigDef.Type.LIST && config.type != ConfigDef.Type.LIST;
    return isChoice ? value.split(",", -1)[0].trim() : value;
  }

  /**
   * Validates the configs that a group would have.
   *
   * @throws InvalidConfigurationException if a name is unknown or a value is out of range
   */
  public void check(Map<String, String> wanted) {
    TreeSet<String> unknown = new TreeSet<>(wanted.keySet());
    keys().forEach(key -> unknown.remove(key.name));
    if (!unknown.isEmpty()) {
      throw new InvalidConfigurationException(
          "Unknown group config name: " + String.join(", ", unknown));
    }
    try {
      GroupConfig.validate(wanted, settings.config(), settings.shareConfig());
    } catch (ConfigException e) {
      throw new InvalidConfigurationException(e.getMessage(), e);
    }
  }
}
