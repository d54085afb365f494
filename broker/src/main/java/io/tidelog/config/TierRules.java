package io.tidelog.config;

import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.image.ClusterImage;
import org.apache.kafka.metadata.VersionRange;
import org.apache.kafka.server.common.ShareVersion;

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
   * @throws InvalidConfigurationException if a node could not serve a tiered topic
   */
  static void requireSupport(Map<String, String> settings, ClusterImage cluster) {
    if (!TierSettings.isEnabled(settings)) {
      throw new InvalidConfigurationException(
          "%s=true needs tiered storage, which is not configured. Set %s on all nodes and restart them."
              .formatted(ENABLE, TierSettings.LOCATION));
    }
    if (!ClusterSettings.isCluster(settings)) {
      return;
    }
    Set<Integer> old = new TreeSet<>();
    cluster.brokers().values().stream()
        .filter(broker -> lacksTiering(broker.supportedFeatures()))
        .forEach(broker -> old.add(broker.id()));
    cluster.controllers().values().stream()
        .filter(controller -> lacksTiering(controller.supportedFeatures()))
        .forEach(controller -> old.add(controller.id()));
    if (!old.isEmpty()) {
      throw new InvalidConfigurationException(
          "%s=true needs tiered storage on all nodes, but the nodes %s run a version without it. Upgrade or remove them first."
              .formatted(ENABLE, old));
    }
  }

  /**
   * Tiered storage has no feature level, but it came to Tidelog together with share groups. Earlier
   * versions do not register share.version, and Kafka 4.4 does.
   */
  private static boolean lacksTiering(Map<String, VersionRange> features) {
    VersionRange share = features.get(ShareVersion.FEATURE_NAME);
    return share == null || share.max() == 0;
  }
}
