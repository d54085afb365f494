package io.tidelog.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.config.ClusterSettings;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.Endpoint;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ClusterParserTest {
  private static Map<String, String> combined() {
    return new HashMap<>(
        Map.of(
            "node.id", "1",
            "listeners", "PLAINTEXT://127.0.0.1:7001,CONTROLLER://:7002",
            "controller.listener.names", "CONTROLLER",
            "controller.quorum.voters", "1@node1:7002,2@node2:7002,3@[::1]:7002"));
  }

  private static BrokerSettings with(String name, String value) {
    Map<String, String> values = combined();
    values.put(name, value);
    return BrokerSettings.of(values);
  }

  @Test
  void a_node_advertises_its_listeners_and_its_address_among_the_voters() {
    ClusterSettings cluster = BrokerSettings.of(combined()).cluster();

    assertThat(cluster.brokerEndpoints())
        .containsExactly(new Endpoint("PLAINTEXT", SecurityProtocol.PLAINTEXT, "127.0.0.1", 7001));
    assertThat(cluster.controllerEndpoints())
        .containsExactly(new Endpoint("CONTROLLER", SecurityProtocol.PLAINTEXT, "node1", 7002));
    assertThat(cluster.quorumAddresses()).isEqualTo("node1:7002,node2:7002,[::1]:7002");
  }

  @Test
  void settings_that_name_only_this_node_describe_a_single_node_unless_they_say_otherwise() {
    BrokerSettings alone = with("controller.quorum.voters", "1@node1:7002");

    assertThat(alone.cluster()).isNull();
    assertThat(alone.controllerListeners()).isEmpty();
    assertThat(alone.with("tidelog.cluster.enable", "true").cluster().isController()).isTrue();
  }

  @Test
  void replication_settings_have_an_effect_and_internal_topics_have_three_replicas() {
    BrokerSettings settings =
        with("default.replication.factor", "3")
            .with("replica.lag.time.max.ms", "5000")
            .with("sasl.mechanism.controller.protocol", "PLAIN");

    assertThat(settings.withoutEffect()).isEmpty();
    assertThat(settings.server().integer("offsets.topic.replication.factor")).isEqualTo(3);
    assertThat(BrokerSettings.defaults().server().integer("offsets.topic.replication.factor"))
        .isEqualTo(1);
  }

  @Test
  void a_declared_controller_needs_its_listener() {
    BrokerSettings controller = with("process.roles", "broker,controller");

    assertThatThrownBy(() -> controller.with("listeners", "PLAINTEXT://:7001"))
        .hasMessageContaining("each of the controller listeners");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "process.roles | broker,broker | expected broker, controller or",
        "process.roles | broker | expected no listener in controller.listener.names",
        "process.roles | controller | expected only listeners in controller.listener.names",
        "node.id | 4 | node.id 4 among the voters",
        "controller.listener.names | '' | also needs controller.listener.names",
        "listeners | PLAINTEXT://:7001 | also needs process.roles=broker",
        "listeners | PLAINTEXT://:0,CONTROLLER://:7002 | fixed ports",
        "listeners | SSL://:7001,CONTROLLER://:7002 | security protocol of controller listener CONTROLLER",
        "controller.quorum.voters | 1@a:1,1@b:1 | each id once",
        "controller.quorum.voters | 1@a,2@b | ID@HOST:PORT",
        "controller.quorum.bootstrap.servers | a:99999 | HOST:PORT",
        "inter.broker.listener.name | CONTROLLER | not a broker listener",
        "replica.lag.time.max.ms | soon | a whole number",
      })
  void a_mistake_is_named(String name, String value, String expected) {
    assertThatThrownBy(() -> with(name, value))
        .isInstanceOf(InvalidSettingException.class)
        .hasMessageContaining(expected);
  }
}
