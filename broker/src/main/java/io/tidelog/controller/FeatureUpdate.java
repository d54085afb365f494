package io.tidelog.controller;

import io.tidelog.metadata.MetadataRecords;
import io.tidelog.metadata.Quorum;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.clients.admin.FeatureUpdate.UpgradeType;
import org.apache.kafka.common.errors.InvalidUpdateVersionException;
import org.apache.kafka.image.FeaturesImage;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.EligibleLeaderReplicasVersion;
import org.apache.kafka.server.common.Feature;
import org.apache.kafka.server.common.KRaftVersion;
import org.apache.kafka.server.common.MetadataVersion;

/**
 * A request for new feature levels. All levels change, or none does.
 *
 * @param steps the requested change of each feature
 * @param supported the levels that this broker supports; a feature without an entry can only be
 *     disabled
 */
public record FeatureUpdate(Map<String, Step> steps, Map<String, Range> supported) {
  private static final Range OFF = new Range((short) 0, (short) 0);

  public FeatureUpdate {
    // In a fixed order, so that a request with several faults always gets the same error.
    steps = Collections.unmodifiableMap(new TreeMap<>(steps));
    supported = Map.copyOf(supported);
  }

  /**
   * The requested change of one feature.
   *
   * @param level the new level
   * @param type whether this is an upgrade or a downgrade
   */
  public record Step(short level, UpgradeType type) {}

  /** Lowest and highest level of a feature. */
  public record Range(short lowest, short highest) {
    boolean contains(short level) {
      return lowest <= level && level <= highest;
    }
  }

  /**
   * Validates the request and returns its records.
   *
   * @param quorum supplies kraft.version, which is fixed when the log is created
   */
  ControllerResult<Void> decide(FeaturesImage current, Quorum quorum) {
    Map<String, Short> before = new HashMap<>(current.finalizedVersions());
    before.put(MetadataVersion.FEATURE_NAME, current.metadataVersionOrThrow().featureLevel());
    before.put(KRaftVersion.FEATURE_NAME, quorum.kraftVersion());
    Map<String, Short> proposed = new HashMap<>(before);
    steps.forEach((name, step) -> proposed.put(name, step.level));
    List<ApiMessageAndVersion> records = new ArrayList<>();
    steps.forEach((name, step) -> {
      check(name, step);
      short now = before.getOrDefault(name, (short) 0);
      if (step.level != now) {
        checkChange(name, step, now);
        if (name.equals(MetadataVersion.FEATURE_NAME)) {
          checkMetadata(current.metadataVersionOrThrow(), step.level);
        } else {
          checkDependencies(name, step.level, proposed);
        }
        records.add(MetadataRecords.featureLevel(name, step.level));
      }
    });
    return ControllerResult.of(records);
  }

  /** These checks also apply to a request for the current level. */
  private static void check(String name, Step step) {
    if (step.type == UpgradeType.UNKNOWN) {
      throw invalid(name, step.level, "The controller does not support the given upgrade type.");
    }
    if (step.level < 0) {
      throw invalid(name, step.level, "A feature version cannot be less than 0.");
    }
    if (!name.equals(MetadataVersion.FEATURE_NAME)
        && !Feature.PRODUCTION_FEATURE_NAMES.contains(name)) {
      throw invalid(name, step.level, "Tidelog does not support this feature.");
    }
  }

  private void checkChange(String name, Step step, short before) {
    Range range = supported.getOrDefault(name, OFF);
    if (!range.contains(step.level)) {
      throw invalid(
          name,
          step.level,
          "This broker only supports versions " + range.lowest + "-" + range.highest + ".");
    }
    boolean isUpgrade = step.type == UpgradeType.UPGRADE;
    if (step.level < before && isUpgrade) {
      throw invalid(
          name,
          step.level,
          "Can't downgrade the version of this feature without setting the upgrade type to either safe or unsafe downgrade.");
    }
    if (step.level > before && !isUpgrade) {
      throw invalid(name, step.level, "Can't downgrade to a newer version.");
    }
    if (name.equals(KRaftVersion.FEATURE_NAME)
        || (name.equals(EligibleLeaderReplicasVersion.FEATURE_NAME) && isUpgrade)) {
      throw invalid(
          name,
          step.level,
          "A single node does not support this change and leaves the feature at %d. Update the other features by name and omit this one."
              .formatted(before));
    }
  }

  /** The records in the metadata log must stay readable at the lower level. */
  private static void checkMetadata(MetadataVersion before, short level) {
    MetadataVersion wanted = MetadataVersion.fromFeatureLevel(level);
    if (wanted.isLessThan(before) && MetadataVersion.checkIfMetadataChanged(before, wanted)) {
      throw new InvalidUpdateVersionException(
          "Unsupported metadata.version downgrade from "
              + before.featureLevel()
              + " to "
              + level
              + ". Refusing to perform the requested downgrade because it might delete metadata information.");
    }
  }

  private static void checkDependencies(String name, short level, Map<String, Short> proposed) {
    try {
      Feature.validateVersion(
          Feature.featureFromName(name).fromFeatureLevel(level, true), proposed);
    } catch (IllegalArgumentException e) {
      throw invalid(name, level, e.getMessage());
    }
  }

  private static InvalidUpdateVersionException invalid(String name, short level, String why) {
    return new InvalidUpdateVersionException(
        "Invalid update version %d for feature %s. %s".formatted(level, name, why));
  }
}
