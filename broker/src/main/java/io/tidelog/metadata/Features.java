package io.tidelog.metadata;

import io.tidelog.protocol.PinnedVersions.Feature;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.metadata.FeatureLevelRecord;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.EligibleLeaderReplicasVersion;
import org.apache.kafka.server.common.MetadataVersion;

/**
 * The feature levels of a new metadata log, and the levels that are supported. A log that Kafka
 * started or formatted keeps its levels.
 */
public final class Features {
  /** Brokers register it, and it is never finalized. A broker of 0.8 looks for it in its peers. */
  public static final String REGISTRY = "tidelog.registry.version";

  /** The level of {@link #REGISTRY} that brokers register since 0.9. Earlier ones register 1. */
  public static final short REGISTRY_LEVEL = 2;

  private Features() {}

  /**
   * The first records of a log; none if the image already has a metadata.version.
   *
   * @param bootstrap the records that {@code kafka-storage format} wrote; may be empty
   */
  public static List<ApiMessageAndVersion> initialRecords(
      MetadataImage image, List<ApiMessageAndVersion> bootstrap) {
    if (image.features().metadataVersion().isPresent()) {
      return List.of();
    }
    return bootstrap.isEmpty() ? defaults() : bootstrap;
  }

  /** The features of a single node, and eligible leader replicas. */
  public static List<ApiMessageAndVersion> ofNewCluster() {
    List<ApiMessageAndVersion> records = new ArrayList<>(defaults());
    records.add(atHighestLevel(Feature.ELIGIBLE_LEADER_REPLICAS));
    return List.copyOf(records);
  }

  /** Leaves out eligible.leader.replicas.version: see {@link #disableEligibleLeaderReplicas}. */
  private static List<ApiMessageAndVersion> defaults() {
    List<ApiMessageAndVersion> records = new ArrayList<>();
    for (Feature feature : Feature.values()) {
      if (!feature.needsCluster()) {
        records.add(atHighestLevel(feature));
      }
    }
    return records;
  }

  private static ApiMessageAndVersion atHighestLevel(Feature feature) {
    return MetadataRecords.featureLevel(feature.featureName, feature.highest);
  }

  /**
   * With eligible leader replicas, Kafka treats the first registration of a broker as an unclean
   * shutdown and elects no leader for any partition.
   */
  public static ApiMessageAndVersion disableEligibleLeaderReplicas() {
    return MetadataRecords.featureLevel(EligibleLeaderReplicasVersion.FEATURE_NAME, (short) 0);
  }

  /**
   * @throws IllegalArgumentException if Tidelog does not support this feature level
   */
  static void check(FeatureLevelRecord record) {
    short level = record.featureLevel();
    if (record.name().equals(MetadataVersion.FEATURE_NAME)) {
      short min = MetadataVersion.MINIMUM_VERSION.featureLevel();
      short max = Feature.METADATA.highest;
      require(record, min <= level && level <= max, min + " to " + max);
    } else if (level != 0) {
      short max =
          Stream.of(Feature.values())
              .filter(feature -> feature.featureName.equals(record.name()))
              .map(feature -> feature.highest)
              .findFirst()
              .orElse((short) 0);
      require(record, level <= max, "at most " + max);
    }
  }

  private static void require(FeatureLevelRecord record, boolean isSupported, String expected) {
    if (!isSupported) {
      throw new IllegalArgumentException(
          "%s is at level %d, expected %s"
              .formatted(record.name(), record.featureLevel(), expected));
    }
  }
}
