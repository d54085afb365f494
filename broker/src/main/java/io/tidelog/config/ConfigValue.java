package io.tidelog.config;

import org.apache.kafka.clients.admin.ConfigEntry.ConfigSource;

/**
 * A value of a config from one source; DescribeConfigs calls it a synonym.
 *
 * @param name the name under which it was set: the config's own or a broker setting's
 * @param value in the unit of that name; null if it has none
 */
public record ConfigValue(String name, String value, ConfigSource source) {

  /** The value in the unit of the topic config that it applies to. */
  String asTopicValue() {
    Setting setting = BrokerConfigDef.find(name).orElse(null);
    return setting == null ? value : setting.toTopicValue(value);
  }
}
