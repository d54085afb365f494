package io.tidelog.coordinator.group;

import io.tidelog.coordinator.share.ShareSettings;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigDef.ConfigKey;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.coordinator.group.GroupConfig;

/**
 * The configs of consumer groups, streams groups and share groups. A config that a group does not
 * set falls back to its broker synonym.
 */
public final class GroupConfigs {
  private final GroupSettings settings;

  /**
   * @param settings limit the values that a group may set
   */
  public GroupConfigs(GroupSettings settings) {
    this.settings = settings;
  }

  /** All keys, including the internal ones, sorted by name. */
  public static List<ConfigKey> keys() {
    return Stream.of(GroupConfig.CONFIG_DEF, ShareSettings.OWN_GROUP_CONFIGS)
        .flatMap(definition -> definition.configKeys().values().stream())
        .sorted((a, b) -> a.name.compareTo(b.name))
        .toList();
  }

  /** The broker config that applies if the group does not set this one. */
  public static ConfigKey serverKey(ConfigKey config) {
    return GroupConfig.brokerSynonym(config.name).map(GroupSettings::key).orElse(config);
  }

  /**
   * Converts a broker value to a group value. A group uses the name of the broker's first assignor.
   */
  public String ofServer(ConfigKey config, String value) {
    return config.name.equals(GroupConfig.STREAMS_ASSIGNOR_NAME_CONFIG)
        ? settings.config().streamsGroupAssignorNames().get(0)
        : value;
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
      ShareSettings.OWN_GROUP_CONFIGS.parse(wanted);
      Map<String, String> kafkas = new HashMap<>(wanted);
      kafkas.keySet().removeAll(ShareSettings.OWN_GROUP_CONFIGS.names());
      GroupConfig.validate(kafkas, settings.config(), settings.shares().groups());
    } catch (ConfigException e) {
      throw new InvalidConfigurationException(e.getMessage(), e);
    }
  }
}
