package io.tidelog.broker;

import io.tidelog.controller.ClusterControl;
import io.tidelog.protocol.BrokerFacts;
import io.tidelog.protocol.BrokerFacts.FeatureRange;
import io.tidelog.protocol.BrokerFacts.FinalizedFeatures;
import io.tidelog.protocol.PinnedVersions.Feature;
import io.tidelog.replica.CombinedNode;
import io.tidelog.replica.MetadataCache;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.server.common.KRaftVersion;
import org.apache.kafka.server.common.MetadataVersion;

/** The broker's identity and feature levels, for ApiVersions responses. */
final class ClusterFacts implements BrokerFacts {
  private final MetadataCache cache;
  private final Optional<ClusterControl> cluster;
  private final Map<String, FeatureRange> supported;

  ClusterFacts(CombinedNode node) {
    this.cache = node.cache();
    this.cluster = node.cluster();
    this.supported = supported(cluster.isPresent());
  }

  /** Dynamic quorums and eligible leader replicas ask nothing more of a broker. */
  static Map<String, FeatureRange> supportedInCluster() {
    return supported(true);
  }

  private static Map<String, FeatureRange> supported(boolean isInCluster) {
    Map<String, FeatureRange> features = new HashMap<>();
    for (Feature feature : Feature.values()) {
      if (isInCluster || !feature.needsCluster()) {
        short lowest =
            feature == Feature.METADATA ? MetadataVersion.MINIMUM_VERSION.featureLevel() : 0;
        features.put(feature.featureName, new FeatureRange(lowest, feature.highest));
      }
    }
    return Map.copyOf(features);
  }

  @Override
  public String clusterId() {
    return cache.node().clusterId();
  }

  @Override
  public int nodeId() {
    return cache.node().nodeId();
  }

  @Override
  public Map<String, FeatureRange> supportedFeatures() {
    return supported;
  }

  @Override
  public FinalizedFeatures finalizedFeatures() {
    MetadataImage image = cache.image();
    Map<String, Short> levels = new HashMap<>(image.features().finalizedVersions());
    image
        .features()
        .metadataVersion()
        .ifPresent(version -> levels.put(MetadataVersion.FEATURE_NAME, version.featureLevel()));
    if (cluster.isPresent() && cluster.get().kraftVersion() > 0) {
      levels.put(KRaftVersion.FEATURE_NAME, cluster.get().kraftVersion());
    }
    return new FinalizedFeatures(levels, image.highestOffsetAndEpoch().offset());
  }
}
