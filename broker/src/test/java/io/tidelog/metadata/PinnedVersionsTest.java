package io.tidelog.metadata;

import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.protocol.PinnedVersions;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.server.common.Feature;
import org.apache.kafka.server.common.MetadataVersion;
import org.junit.jupiter.api.Test;

/** Fails after an upgrade of Kafka's jars. Implement what is new, and then raise the table. */
class PinnedVersionsTest {
  @Test
  void kafkas_jars_offer_exactly_the_pinned_api_versions() {
    assertThat(ApiKeys.values())
        .filteredOn(ApiKeys::hasValidVersion)
        .isNotEmpty()
        .allSatisfy(
            api -> assertThat(PinnedVersions.highest(api)).isEqualTo(api.latestVersion(false)));
  }

  @Test
  void kafkas_jars_offer_exactly_the_pinned_feature_levels() {
    Map<String, Short> offered = new HashMap<>();
    offered.put(MetadataVersion.FEATURE_NAME, MetadataVersion.LATEST_PRODUCTION.featureLevel());
    for (Feature feature : Feature.PRODUCTION_FEATURES) {
      offered.put(feature.featureName(), feature.latestProduction());
    }

    assertThat(
            Stream.of(PinnedVersions.Feature.values())
                .collect(toMap(feature -> feature.featureName, feature -> feature.highest)))
        .isEqualTo(offered);
  }
}
