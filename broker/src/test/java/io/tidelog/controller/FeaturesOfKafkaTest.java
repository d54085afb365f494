package io.tidelog.controller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.controller.FeatureUpdate.Step;
import io.tidelog.metadata.Quorum;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.clients.admin.FeatureUpdate.UpgradeType;
import org.apache.kafka.common.errors.InvalidUpdateVersionException;
import org.apache.kafka.image.FeaturesImage;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.MetadataVersion;
import org.junit.jupiter.api.Test;

/** Features that this broker does without, at the levels at which Kafka has left them. */
class FeaturesOfKafkaTest {
  private static final FeaturesImage LEFT =
      new FeaturesImage(
          Map.of("share.version", (short) 2, "eligible.leader.replicas.version", (short) 1),
          MetadataVersion.LATEST_PRODUCTION);
  private static final Quorum VOTERS_IN_THE_LOG = new Quorum((short) 1, Optional.empty(), Set.of());

  @Test
  void they_can_be_had_as_they_are() {
    assertThat(ask("share.version", 2, UpgradeType.UPGRADE)).isEmpty();
    assertThat(ask("eligible.leader.replicas.version", 1, UpgradeType.UPGRADE)).isEmpty();
    assertThat(ask("kraft.version", 1, UpgradeType.UPGRADE)).isEmpty();
  }

  @Test
  void they_can_be_turned_off_but_for_the_quorums() {
    assertThat(ask("share.version", 0, UpgradeType.SAFE_DOWNGRADE)).hasSize(1);
    assertThatThrownBy(() -> ask("kraft.version", 0, UpgradeType.SAFE_DOWNGRADE))
        .isInstanceOf(InvalidUpdateVersionException.class)
        .hasMessageContaining("leaves the feature at 1");
  }

  private static List<ApiMessageAndVersion> ask(String feature, int level, UpgradeType type) {
    return new FeatureUpdate(Map.of(feature, new Step((short) level, type)), Map.of())
        .decide(LEFT, VOTERS_IN_THE_LOG)
        .records();
  }
}
