package io.tidelog.broker.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.broker.BrokerSettings;
import io.tidelog.broker.InvalidSettingException;
import io.tidelog.config.ClusterSettings;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.Endpoint;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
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
    ClusterSettings cluster = BrokerSettings.of(combined()).parsed().cluster();

    assertThat(cluster.brokerEndpoints())
        .containsExactly(new Endpoint("PLAINTEXT", SecurityProtocol.PLAINTEXT, "127.0.0.1", 7001));
    assertThat(cluster.controllerEndpoints())
        .containsExactly(new Endpoint("CONTROLLER", SecurityProtocol.PLAINTEXT, "node1", 7002));
    assertThat(cluster.quorumAddresses()).isEqualTo("node1:7002,node2:7002,[::1]:7002");
  }

  @Test
  void settings_that_name_only_this_node_describe_a_single_node_unless_they_say_otherwise() {
    BrokerSettings alone = with("controller.quorum.voters", "1@node1:7002");

    assertThat(alone.parsed().cluster()).isNull();
    assertThat(alone.parsed().controllerListeners()).isEmpty();
    assertThat(alone.with("tidelog.cluster.enable", "true").parsed().cluster().isController())
        .isTrue();
  }

  @Test
  void replication_settings_have_an_effect_and_internal_topics_have_three_replicas() {
    BrokerSettings settings =
        with("default.replication.factor", "3")
            .with("replica.lag.time.max.ms", "5000")
            .with("sasl.mechanism.controller.protocol", "PLAIN");

    assertThat(settings.withoutEffect()).isEmpty();
    assertThat(settings.parsed().server().integer("offsets.topic.replication.factor")).isEqualTo(3);
    assertThat(
            BrokerSettings.defaults().parsed().server().integer("offsets.topic.replication.factor"))
        .isEqualTo(1);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "127.0.0.11:9093 | 127.0.0.12:9093 | | id | true",
        "127.0.0.11:9093 | 127.0.0.12:9093 | | | true",
        "127.0.0.1:9093 | 127.0.0.1:9193 | | id | true",
        "localhost:9093 | :9193 | | id | true",
        "192.0.2.1:9093 | :9093 | | id | true",
        "192.0.2.1:9093 | :9093 | 192.0.2.2:9093 | id | true",
        "192.0.2.1:9093 | :9093 | 192.0.2.1:9093 | id | false",
        "127.0.0.11:9093 | 127.0.0.11:9093 | | id | false",
        "127.0.0.1:9093 | :9093 | | id | false",
        "localhost:9093 | 127.0.0.12:9093 | | id | false",
        "localhost:9093 | :9193 | | | false",
      })
  void one_bootstrap_server_makes_a_node_of_a_cluster_if_it_is_another_node(
      String server, String own, String advertised, String id, boolean joins, @TempDir Path data) {
    Map<String, String> values = combined();
    values.remove("controller.quorum.voters");
    values.put("controller.quorum.bootstrap.servers", server);
    values.put("listeners", "PLAINTEXT://127.0.0.1:7001,CONTROLLER://" + own);
    values.put("advertised.listeners", advertised == null ? "" : "CONTROLLER://" + advertised);
    values.put("cluster.id", id == null ? "" : id);
    values.put("log.dirs", data.toString());

    BrokerSettings settings = BrokerSettings.of(values);

    assertThat(settings.parsed().cluster() != null).isEqualTo(joins);
    assertThat(settings.parsed().server().isCluster()).isEqualTo(joins);
  }

  @Test
  void a_dedicated_controller_accepts_the_listener_settings_of_the_brokers() {
    Map<String, String> values = combined();
    values.put("process.roles", "controller");
    values.put("listeners", "CONTROLLER://:7002");
    values.put("advertised.listeners", "INTERNAL://node1:7001");
    values.put("listener.security.protocol.map", "CONTROLLER:PLAINTEXT,INTERNAL:SSL");
    values.put("inter.broker.listener.name", "INTERNAL");
    values.put("ssl.client.auth", "required");

    assertThat(BrokerSettings.of(values).parsed().cluster().isBroker()).isFalse();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "CONTROLLER:SASL_SSL | SCRAM-SHA-512 | cannot log in to each other with SCRAM",
        "CONTROLLER:SASL_SSL | OAUTHBEARER | listener CONTROLLER has in sasl.enabled.mechanisms: PLAIN",
        "CONTROLLER:SASL_SSL | | sasl.mechanism.controller.protocol is not set",
        "CONTROLLER:SSL,PLAINTEXT:SASL_SSL | | sasl.mechanism.inter.broker.protocol is not set",
      })
  void a_mechanism_with_which_the_nodes_cannot_log_in_is_rejected(
      String protocols, String mechanism, String expected) {
    Map<String, String> values = combined();
    values.put("listener.security.protocol.map", protocols);
    values.put("sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-512");
    if (mechanism != null) {
      values.put("sasl.mechanism.controller.protocol", mechanism);
    }

    assertThatThrownBy(() -> BrokerSettings.of(values)).hasMessageContaining(expected);
  }

  @Test
  void an_error_does_not_quote_a_value_that_was_never_set() {
    assertThatThrownBy(() -> with("listeners", "SASL_SSL://:7001,CONTROLLER://:7002"))
        .hasMessageStartingWith("listener.security.protocol.map is not set")
        .hasMessageNotContaining("PLAINTEXT:PLAINTEXT");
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
