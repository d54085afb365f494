package io.tidelog.broker;

import io.tidelog.controller.ClusterControl;
import io.tidelog.protocol.BrokerFacts;
import io.tidelog.protocol.BrokerFacts.FeatureRange;
import io.tidelog.protocol.BrokerFacts.FinalizedFeatures;
import io.tidelog.replica.CombinedNode;
import io.tidelog.replica.MetadataCache;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.server.common.EligibleLeaderReplicasVersion;
import org.apache.kafka.server.common.GroupVersion;
import org.apache.kafka.server.common.KRaftVersion;
import org.apache.kafka.server.common.MetadataVersion;
import org.apache.kafka.server.common.ShareVersion;
import org.apache.kafka.server.common.StreamsVersion;
import org.apache.kafka.server.common.TransactionVersion;

/** The broker's identity and feature levels, for ApiVersions responses. */
final class ClusterFacts implements BrokerFacts {
  private static final Map<String, FeatureRange> SUPPORTED =
      Map.of(
          MetadataVersion.FEATURE_NAME,
          new FeatureRange(
              MetadataVersion.MINIMUM_VERSION.featureLevel(),
              MetadataVersion.LATEST_PRODUCTION.featureLevel()),
          GroupVersion.FEATURE_NAME,
          new FeatureRange(GroupVersion.GV_0.featureLevel(), GroupVersion.GV_1.featureLevel()),
          ShareVersion.FEATURE_NAME,
          new FeatureRange(ShareVersion.SV_0.featureLevel(), ShareVersion.SV_2.featureLevel()),
          StreamsVersion.FEATURE_NAME,
          new FeatureRange(StreamsVersion.SV_0.featureLevel(), StreamsVersion.SV_1.featureLevel()),
          TransactionVersion.FEATURE_NAME,
          new FeatureRange(
              TransactionVersion.TV_0.featureLevel(),
              TransactionVersion.LATEST_PRODUCTION.featureLevel()));

  private final MetadataCache cache;
  private final Optional<ClusterControl> cluster;
  private final Map<String, FeatureRange> supported;

  ClusterFacts(CombinedNode node) {
    this.cache = node.cache();
    this.cluster = node.cluster();
    this.supported = cluster.isPresent() ? supportedInCluster() : SUPPORTED;
  }

  /** Dynamic quorums and eligible leader replicas ask nothing more of a broker. */
  static Map<String, FeatureRange> supportedInCluster() {
    Map<String, FeatureRange> features = new HashMap<>(SUPPORTED);
    features.put(
        KRaftVersion.FEATURE_NAME,
        new FeatureRange((short) 0, KRaftVersion.KRAFT_VERSION_1.featureLevel()));
    features.put(
        EligibleLeaderReplicasVersion.FEATURE_NAME,
        new FeatureRange((short) 0, EligibleLeaderReplicasVersion.ELRV_1.featureLevel()));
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
