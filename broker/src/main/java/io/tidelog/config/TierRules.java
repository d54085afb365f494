package io.tidelog.config;

import java.util.Map;
import org.apache.kafka.common.errors.InvalidConfigurationException;

/** When a topic may become tiered. Kafka's own class validates the values. */
final class TierRules {
  static final String ENABLE = "remote.storage.enable";

  private TierRules() {}

  static boolean isOn(Map<String, String> configs, String name) {
    return Boolean.parseBoolean(configs.getOrDefault(name, "").trim());
  }

  /**
   * A controller that is no broker needs the store's setting too, as in Kafka.
   *
   * @throws InvalidConfigurationException if this node could not serve a tiered topic
   */
  static void requireSupport(Map<String, String> settings) {
    if (!TierSettings.isEnabled(settings)) {
      throw new InvalidConfigurationException(
          "%s=true needs tiered storage, which is not configured. Set %s on all nodes and restart them."
              .formatted(ENABLE, TierSettings.LOCATION));
    }
  }
}
