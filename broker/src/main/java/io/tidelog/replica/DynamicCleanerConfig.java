package io.tidelog.replica;

import io.tidelog.config.CleanerConfigs;
import io.tidelog.config.ConfigLookup;
import io.tidelog.store.CleanerSettings;
import io.tidelog.store.Compactor;
import java.util.Map;
import org.apache.kafka.image.ConfigurationsImage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Applies dynamic broker configs to the log cleaner. */
final class DynamicCleanerConfig {
  private static final Logger LOG = LoggerFactory.getLogger(DynamicCleanerConfig.class);

  private final Compactor compactor;
  private final ConfigLookup configs;
  private Map<String, String> values;
  private CleanerSettings current;

  /**
   * @param compactor configured with the static settings
   */
  DynamicCleanerConfig(Compactor compactor, ConfigLookup configs) {
    this.compactor = compactor;
    this.configs = configs;
    this.values = configs.serverValues(configs.altered(ConfigurationsImage.EMPTY));
    this.current = CleanerConfigs.settings(values);
  }

  /** Reconfigures the cleaner if its configs have changed. */
  void follow(ConfigurationsImage image) {
    Map<String, String> before = values;
    values = configs.serverValues(configs.altered(image));
    if (values.equals(before)) {
      return;
    }
    CleanerSettings wanted;
    try {
      wanted = CleanerConfigs.settings(values);
    } catch (IllegalArgumentException invalid) {
      LOG.warn(
          "The log cleaner keeps its previous settings, because a new one is invalid: {}",
          invalid.getMessage());
      return;
    }
    if (!wanted.equals(current)) {
      compactor.goBy(wanted);
      current = wanted;
    }
  }
}
