package io.tidelog.broker.node;

import io.tidelog.protocol.BrokerFacts;
import io.tidelog.protocol.BrokerFacts.FeatureRange;
import io.tidelog.protocol.BrokerFacts.FinalizedFeatures;
import io.tidelog.protocol.PinnedVersions.Feature;
import io.tidelog.replica.CombinedNode;
import io.tidelog.replica.MetadataCache;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.server.common.KRaftVersion;
import org.apache.kafka.server.common.MetadataVersion;

/** The broker's identity and feature levels, for ApiVersions responses. */
final class ClusterFacts implements BrokerFacts {
  /** A single node also serves a directory with a dynamic quorum or eligible leader replicas. */
  static final Map<String, FeatureRange> SUPPORTED = supported();

  private final CombinedNode node;
  private final MetadataCache cache;

  ClusterFacts(CombinedNode node) {
    this.node = node;
    this.cache = node.cache();
  }

  private static Map<String, FeatureRange> supported() {
    Map<String, FeatureRange> features = new HashMap<>();
    for (Feature feature : Feature.values()) {
      short lowest =
          feature == Feature.METADATA ? MetadataVersion.MINIMUM_VERSION.featureLevel() : 0;
      features.put(feature.featureName, new FeatureRange(lowest, feature.highest));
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
    return SUPPORTED;
  }

  @Override
  public FinalizedFeatures finalizedFeatures() {
    MetadataImage image = cache.image();
    Map<String, Short> levels = new HashMap<>(image.features().finalizedVersions());
    image
        .features()
        .metadataVersion()
        .ifPresent(version -> levels.put(MetadataVersion.FEATURE_NAME, version.featureLevel()));
    short kraftVersion =
        node.cluster().isPresent()
            ? node.cluster().get().kraftVersion()
            : node.controller().kraftVersion();
    if (kraftVersion > 0) {
      levels.put(KRaftVersion.FEATURE_NAME, kraftVersion);
    }
    return new FinalizedFeatures(levels, image.highestOffsetAndEpoch().offset());
  }
}
