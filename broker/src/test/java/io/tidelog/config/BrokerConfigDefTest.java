package io.tidelog.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.storage.config.LogSettings;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.ConfigKey;
import org.apache.kafka.coordinator.group.GroupCoordinatorConfig;
import org.apache.kafka.raft.MetadataLogConfig;
import org.apache.kafka.raft.QuorumConfig;
import org.apache.kafka.server.config.ConfigSynonym;
import org.apache.kafka.server.config.ServerTopicConfigSynonyms;
import org.junit.jupiter.api.Test;

/** The table does not use Kafka's definitions, so this test keeps the two in step. */
class BrokerConfigDefTest {
  private static final Map<String, ConfigKey> KAFKA = ServerConfigs.keys();

  private static List<Setting> kafkaSettings() {
    return BrokerConfigDef.all().stream()
        .filter(s -> !s.name().startsWith("tidelog.") && !s.name().equals("cluster.id"))
        .filter(s -> !s.name().startsWith("rlmm.config."))
        // StandardAuthorizer reads these two without a definition.
        .filter(s -> !Set.of("super.users", "allow.everyone.if.no.acl.found").contains(s.name()))
        .toList();
  }

  @Test
  void names_and_types_are_kafkas() {
    assertThat(kafkaSettings())
        .allSatisfy(setting ->
            assertThat(setting.type())
                .as(setting.name())
                .isEqualTo(KAFKA.get(setting.name()).type));
  }

  @Test
  void only_these_defaults_differ_from_kafkas() {
    Set<String> different = new TreeSet<>();
    for (Setting setting : kafkaSettings()) {
      if (!Objects.equals(
          setting.defaultValue(), TopicConfigs.defaultOf(KAFKA.get(setting.name())))) {
        different.add(setting.name());
      }
    }
    different.remove("num.network.threads"); // Depends on the machine.
    assertThat(different)
        .containsExactly(
            "broker.id",
            "controller.listener.names",
            "listener.security.protocol.map",
            "listeners",
            "log.dir",
            "log.flush.scheduler.interval.ms",
            "metric.reporters",
            "offsets.topic.replication.factor",
            "process.roles",
            "share.coordinator.state.topic.min.isr",
            "share.coordinator.state.topic.replication.factor",
            "socket.receive.buffer.bytes",
            "socket.send.buffer.bytes",
            "transaction.state.log.min.isr",
            "transaction.state.log.replication.factor");
  }

  @Test
  void synonyms_and_their_units_are_kafkas() {
    ServerTopicConfigSynonyms.ALL_TOPIC_CONFIG_SYNONYMS.forEach((topicConfig, synonyms) -> {
      assertThat(BrokerConfigDef.synonymsOf(topicConfig))
          .isEqualTo(synonyms.stream().map(ConfigSynonym::name).toList());
      for (ConfigSynonym synonym : synonyms) {
        assertThat(BrokerConfigDef.find(synonym.name()).orElseThrow().toTopicValue("7"))
            .isEqualTo(synonym.converter().apply("7"));
      }
    });
  }

  @Test
  void every_engine_setting_has_a_dynamic_broker_default() {
    for (String name : LogSettings.NAMES.keySet()) {
      Setting first = BrokerConfigDef.find(BrokerConfigDef.synonymsOf(name).get(0)).orElseThrow();
      assertThat(first.effect()).as(name).isEqualTo(Setting.Effect.DYNAMIC);
    }
  }

  @Test
  void clients_may_alter_every_dynamic_setting() {
    assertThat(BrokerConfigDef.all())
        .filteredOn(setting -> setting.effect().isDynamic())
        .extracting(Setting::name)
        .allMatch(ServerConfigs::isAlterable);
  }

  @Test
  void every_setting_of_a_supported_group_protocol_is_in_the_table() {
    assertThat(GroupCoordinatorConfig.CONFIG_DEF.names())
        .filteredOn(name -> BrokerConfigDef.find(name).isEmpty())
        .allMatch(name -> name.matches("group\\.streams\\.topology\\..*"));
  }

  @Test
  void every_public_setting_that_kafkas_raft_client_gets_is_in_the_table() {
    for (ConfigDef definition : List.of(QuorumConfig.CONFIG_DEF, MetadataLogConfig.CONFIG_DEF)) {
      assertThat(definition.names())
          .filteredOn(name -> BrokerConfigDef.find(name).isEmpty())
          .allMatch(name -> name.startsWith("internal."));
    }
  }

  @Test
  void every_default_is_valid() {
    for (Setting setting : BrokerConfigDef.all()) {
      if (setting.defaultValue() != null) {
        setting.validate(setting.defaultValue());
      }
    }
  }
}
