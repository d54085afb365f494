package io.tidelog.replica;

import io.tidelog.config.CleanerConfigs;
import io.tidelog.config.ConfigLookup;
import io.tidelog.storage.store.CleanerSettings;
import io.tidelog.storage.store.CleanerSettings.Schedule;
import io.tidelog.storage.store.LogStore;
import java.util.Map;
import org.apache.kafka.image.ConfigurationsImage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Applies dynamic broker configs to the log cleaner, and to moves between directories. */
final class DynamicStoreConfig {
  private static final Logger LOG = LoggerFactory.getLogger(DynamicStoreConfig.class);

  private final LogStore store;
  private final ConfigLookup configs;
  private Map<String, String> values;
  private CleanerSettings current;

  /**
   * @param store configured with the static settings
   */
  DynamicStoreConfig(LogStore store, ConfigLookup configs) {
    this.store = store;
    this.configs = configs;
    this.values = configs.serverValues(configs.altered(ConfigurationsImage.EMPTY));
    this.current = CleanerConfigs.settings(values);
  }

  /** Reconfigures the store if its configs have changed. */
  void follow(ConfigurationsImage image) {
    Map<String, String> before = values;
    values = configs.serverValues(configs.altered(image));
    if (values.containsKey(ReplicationThrottle.MOVE_RATE) || !values.equals(before)) {
      store.moves().limitTo(ReplicationThrottle.moveRate(configs, image));
    }
    if (values.equals(before)) {
      return;
    }
    CleanerSettings wanted;
    try {
      wanted = CleanerConfigs.settings(values);
      if (wanted.schedule() != current.schedule() && wanted.schedule() != Schedule.WHEN_DUE) {
        throw new IllegalArgumentException("the cleaner can be turned off only at startup");
      }
    } catch (IllegalArgumentException invalid) {
      LOG.warn(
          "The log cleaner keeps its previous settings, because a new one is invalid: {}",
          invalid.getMessage());
      return;
    }
    if (!wanted.equals(current)) {
      store.compactor().goBy(wanted);
      current = wanted;
    }
  }
}
