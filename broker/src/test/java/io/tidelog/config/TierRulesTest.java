package io.tidelog.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.broker.BrokerSettings;
import io.tidelog.storage.config.LogSettings;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.common.metadata.TopicRecord;
import org.apache.kafka.image.ConfigurationsImage;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.MetadataProvenance;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TierRulesTest {
  private static final String ON = "remote.storage.enable=true ";
  private static final String STORE = "tidelog.remote.location=file:///store ";
  private static final String PLUGIN =
      "remote.log.storage.system.enable=true remote.log.storage.manager.class.name=a.B ";

  private static Map<String, String> map(String pairs) {
    Map<String, String> values = new HashMap<>();
    for (String pair : pairs.trim().split(" +", -1)) {
      if (!pair.isEmpty()) {
        values.put(pair.substring(0, pair.indexOf('=')), pair.substring(pair.indexOf('=') + 1));
      }
    }
    return values;
  }

  /** The topic t. */
  private static MetadataImage image(String configs) {
    MetadataDelta delta = new MetadataDelta.Builder().setImage(MetadataImage.EMPTY).build();
    delta.replay(new TopicRecord().setName("t").setTopicId(new Uuid(1, 2)));
    map(configs)
        .forEach((name, value) ->
            delta.replay(
                new ConfigRecord()
                    .setResourceType(ConfigResource.Type.TOPIC.id())
                    .setResourceName("t")
                    .setName(name)
                    .setValue(value)));
    return delta.apply(MetadataProvenance.EMPTY);
  }

  private static void alter(String settings, MetadataImage image, String wanted) {
    new ConfigRules(new ConfigLookup(map(settings), 1))
        .check(image, ConfigLookup.topic("t"), map(wanted));
  }

  @ParameterizedTest
  @CsvSource({
    "cleanup.policy=compact, cleanup.policy=delete",
    "retention.ms=1000 local.retention.ms=2000, local.retention.ms",
    "retention.bytes=1000 local.retention.bytes=-1, local.retention.bytes",
    "local.retention.ms=1000 remote.copy.lag.ms=2000, remote.copy.lag.ms",
    "remote.log.copy.disable=true local.retention.ms=1000, remote.log.copy.disable"
  })
  void configs_that_contradict_tiering_are_rejected(String configs, String named) {
    assertThatThrownBy(() -> alter(STORE, image(""), ON + configs))
        .isInstanceOf(InvalidConfigurationException.class)
        .hasMessageContaining(named);
  }

  @Test
  void tiering_is_turned_off_only_together_with_the_deletion_of_remote_data() {
    assertThatThrownBy(() -> alter(STORE, image(ON), "retention.ms=5"))
        .hasMessageContaining("remote.log.delete.on.disable=true");
    assertThatCode(() -> alter(STORE, image(ON), "remote.log.delete.on.disable=true"))
        .doesNotThrowAnyException();
  }

  @Test
  void a_topic_needs_a_store_to_become_tiered_but_not_to_change_other_configs() {
    assertThatThrownBy(() -> alter("", image(""), ON)).hasMessageContaining(TierSettings.LOCATION);
    assertThatCode(() -> alter("", image(ON), ON + "tidelog.durability=fsync"))
        .doesNotThrowAnyException();
  }

  @Test
  void the_policy_resolves_references_and_broker_defaults() {
    ConfigLookup lookup = new ConfigLookup(map(STORE + "log.local.retention.bytes=50"), 1);

    assertThat(lookup.tierPolicy(image(ON + "retention.ms=9 retention.bytes=70").configs(), "t"))
        .isEqualTo(new TierPolicy(true, false, false, 9, 70, 9, 50, 0, 50));
    assertThat(lookup.tierPolicy(image(ON + "cleanup.policy=compact").configs(), "t").isEnabled())
        .isFalse();
  }

  @ParameterizedTest
  @CsvSource({"compact, false", "'compact,delete', true"})
  void a_broker_default_of_compaction_does_not_end_tiering(String policy, boolean deletes) {
    ConfigLookup lookup = new ConfigLookup(map(STORE + "log.cleanup.policy=" + policy), 1);
    ConfigurationsImage configs = image(ON).configs();

    LogSettings log = lookup.logSettings(configs, map(ON));

    assertThat(log.isTiered()).isTrue();
    assertThat(log.compacts()).isFalse();
    assertThat(log.deletes()).isEqualTo(deletes);
    assertThat(lookup.tierPolicy(configs, "t").isEnabled()).isTrue();
    assertThat(lookup.unsupported(configs, map(ON)))
        .singleElement()
        .asString()
        .contains("compaction");
  }

  @Test
  void two_stores_are_rejected_and_an_unusable_plugin_setting_only_warns() {
    assertThatThrownBy(() -> BrokerSettings.of(map(STORE + PLUGIN)))
        .hasMessageContaining("both name a remote store");
    assertThat(BrokerSettings.of(map(PLUGIN + "rsm.config.dir=/x")).withoutEffect()).isEmpty();
    assertThat(BrokerSettings.of(map("remote.log.storage.system.enable=true")).withoutEffect())
        .containsExactly("remote.log.storage.system.enable");
  }

  @Test
  void credentials_and_plugin_settings_are_sensitive() {
    assertThat(ServerConfigs.isSensitive("tidelog.remote.s3.secret.access.key")).isTrue();
    assertThat(ServerConfigs.isSensitive("rsm.config.s3.secret.access.key")).isTrue();
  }

  @Test
  void a_metadata_topic_with_other_partitions_than_the_setting_is_not_used() {
    assertThat(TierSettings.metadataMismatch(new ServerSettings(Map.of()), 50)).isEmpty();
    assertThat(TierSettings.metadataMismatch(new ServerSettings(Map.of()), 60)).isPresent();
    assertThat(TierSettings.metadataMismatch(new ServerSettings(Map.of()), 5)).isPresent();
  }
}
