package io.tidelog.broker.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.broker.BrokerSettings;
import io.tidelog.broker.InvalidSettingException;
import io.tidelog.broker.StartupError;
import io.tidelog.config.BrokerConfigDef;
import io.tidelog.net.NetLimits;
import io.tidelog.net.NetSettings;
import io.tidelog.storage.config.LogSettings;
import java.io.IOException;
import java.io.StringReader;
import java.net.InetSocketAddress;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.provider.FileConfigProvider;
import org.apache.kafka.server.config.ServerConfigs;
import org.apache.kafka.storage.internals.log.LogConfig;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BrokerSettingsTest {

  @ParameterizedTest
  @CsvSource({"0", "1000"})
  void the_longest_pause_reaches_the_listener(int micros) {
    BrokerSettings settings =
        BrokerSettings.of(Map.of("tidelog.network.coalesce.max.us", Integer.toString(micros)));
    assertThat(
            settings
                .parsed()
                .net(settings.parsed().listeners().get(0))
                .limits()
                .maxCoalesceMicros())
        .isEqualTo(micros);
  }

  @Test
  void nothing_need_be_set() {
    BrokerSettings settings = BrokerSettings.defaults();
    assertThat(settings.dataDirectories()).containsExactly(Path.of("data"));
    assertThat(settings.parsed().listeners())
        .containsExactly(
            new Listener("PLAINTEXT", InetSocketAddress.createUnresolved("127.0.0.1", 9092)));
    assertThat(settings.nodeId()).isEmpty();
    assertThat(settings.withoutEffect()).isEmpty();
    assertThat(settings.parsed().fetchMaxBytes()).isEqualTo(57_671_680);
    assertThat(
            settings.parsed().store(partition -> LogSettings.DEFAULTS).retentionCheckIntervalMs())
        .isEqualTo(300_000);
  }

  @Test
  void names_without_effect_are_listed() {
    Properties properties = new Properties();
    properties.put("log.retention.hours", "24");
    properties.put("log.preallocate", "true");
    properties.put("zookeeper.connect", "localhost:2181");
    properties.put("group.initial.rebalance.delay.ms", "0");
    properties.put("lgo.dirs", "/tmp/typo");
    assertThat(BrokerSettings.of(properties).withoutEffect())
        .containsExactly("lgo.dirs", "log.preallocate", "zookeeper.connect");
  }

  @Test
  void what_one_node_does_in_any_case_is_not_listed() {
    Map<String, String> ofOneNode =
        Map.of(
            "process.roles", "broker, controller",
            "controller.quorum.voters", "1@localhost:9093",
            "controller.quorum.bootstrap.servers", "localhost:9093",
            "inter.broker.listener.name", "PLAINTEXT",
            "num.io.threads", "8",
            "offsets.topic.replication.factor", "1",
            "share.coordinator.state.topic.replication.factor", "1",
            "share.coordinator.state.topic.min.isr", "1",
            "transaction.state.log.replication.factor", "1");
    assertThat(BrokerSettings.of(ofOneNode).withoutEffect()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "process.roles | broker",
        "process.roles | controller",
        "controller.quorum.voters | 1@a:9093,2@b:9093",
        "controller.quorum.voters | 2@b:9093",
        "controller.quorum.bootstrap.servers | a:9093,b:9093",
        "controller.quorum.auto.join.enable | true",
        "offsets.topic.replication.factor | 3",
        "transaction.state.log.replication.factor | 3",
        "transaction.state.log.min.isr | 2",
        "default.replication.factor | 2",
        "min.insync.replicas | 2",
      })
  void a_setting_that_needs_a_cluster_is_rejected_without_the_other_settings_of_one(
      String name, String value) {
    assertRejected(
        Map.of("node.id", "1", name, value),
        StartupError.UNSUPPORTED_REPLICATION,
        name + "=" + value);
  }

  @Test
  void the_settings_of_a_zookeeper_cluster_get_the_way_to_migrate() {
    assertRejected(
        Map.of("zookeeper.connect", "zk:2181", "default.replication.factor", "3"),
        StartupError.UNSUPPORTED_REPLICATION,
        "ZooKeeper mode, which Tidelog does not have. Migrate the cluster to KRaft");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "advertised.listeners | SSL://localhost:9093",
        "inter.broker.listener.name | SSL",
        "security.inter.broker.protocol | SASL_SSL",
        "ssl.client.auth | required",
        "listener.name.plaintext.ssl.client.auth | required",
        "client.quota.callback.class | com.example.Quotas",
        "authorizer | map[class:map[name:com.example.Rules]]",
        "ssl | map[client:map[auth:required]]",
        "super | map[users:User:a]",
        "allow | map[everyone:map[if:map[no:map[acl:map[found:false]]]]]",
        "listener | map[name:map[client:map[ssl:map[client:map[auth:required]]]]]",
        "listener.name.client | map[ssl.client.auth:required]",
      })
  void a_setting_that_asks_for_protection_is_rejected(String name, String value) {
    assertRejected(Map.of(name, value), StartupError.UNSUPPORTED_SECURITY, name);
  }

  @Test
  void a_listener_named_plaintext_uses_tls_if_it_is_mapped_to_tls() {
    BrokerSettings settings =
        BrokerSettings.of(Map.of("listener.security.protocol.map", "PLAINTEXT:SSL"));

    assertThat(settings.parsed().protocols().secured()).hasToString("{PLAINTEXT=SSL}");
  }

  private static void assertRejected(Map<String, String> values, StartupError error, String text) {
    assertThatThrownBy(() -> BrokerSettings.of(values))
        .isInstanceOfSatisfying(
            InvalidSettingException.class, e -> assertThat(e.error()).isEqualTo(error))
        .hasMessageContaining(text);
  }

  @ParameterizedTest
  @CsvSource({
    "unclean.leader.election.enable, true",
    "log.preallocate, true",
    "num.replica.fetchers, 4",
    "ssl.keystore.location, /etc/keystore.jks",
    "replication.quota.window.num, 5",
  })
  void a_harmless_unsupported_setting_is_only_listed(String name, String value) {
    assertThat(BrokerSettings.of(Map.of(name, value)).withoutEffect()).containsExactly(name);
  }

  @Test
  void a_followers_wait_above_the_lag_limit_gets_a_warning() {
    BrokerSettings node =
        BrokerSettings.of(
            Map.of(
                "node.id", "1",
                "process.roles", "broker",
                "controller.listener.names", "CONTROLLER",
                "controller.quorum.voters", "2@127.0.0.1:9093"));
    assertThat(node.with("replica.fetch.wait.max.ms", "30000").parsed().warnings()).isEmpty();
    assertThat(node.with("replica.fetch.wait.max.ms", "30001").parsed().warnings())
        .singleElement()
        .asString()
        .contains("replica.lag.time.max.ms=30000", "leave the ISR");
  }

  @Test
  void an_empty_value_that_turns_a_feature_off_is_accepted() {
    BrokerSettings settings =
        BrokerSettings.of(
            Map.of(
                "authorizer.class.name",
                "",
                "controller.quorum.voters",
                "",
                "advertised.listeners",
                " "));
    assertThat(settings.withoutEffect()).isEmpty();
    assertThat(settings.parsed().advertised()).isEmpty();
  }

  @Test
  void the_settings_of_kafkas_stock_single_node_file_are_all_honored() throws IOException {
    Properties stock = new Properties();
    stock.load(
        new StringReader(
            """
            process.roles=broker,controller
            node.id=1
            controller.quorum.bootstrap.servers=localhost:9093
            listeners=PLAINTEXT://:9092,CONTROLLER://:9093
            inter.broker.listener.name=PLAINTEXT
            advertised.listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093
            controller.listener.names=CONTROLLER
            listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL
            num.network.threads=3
            num.io.threads=8
            socket.send.buffer.bytes=102400
            socket.receive.buffer.bytes=102400
            socket.request.max.bytes=104857600
            log.dirs=/tmp/kraft-combined-logs
            num.partitions=1
            num.recovery.threads.per.data.dir=2
            offsets.topic.replication.factor=1
            share.coordinator.state.topic.replication.factor=1
            share.coordinator.state.topic.min.isr=1
            transaction.state.log.replication.factor=1
            transaction.state.log.min.isr=1
            log.retention.hours=168
            log.segment.bytes=1073741824
            log.retention.check.interval.ms=300000
            """));
    assertThat(BrokerSettings.of(stock).withoutEffect()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"UTF-8", "ISO-8859-1"})
  void a_byte_order_mark_in_loaded_properties_does_not_hide_the_first_setting(Charset readAs)
      throws IOException {
    byte[] file = "\uFEFFlog.retention.hours=8760\n".getBytes(StandardCharsets.UTF_8);
    Properties properties = new Properties();
    properties.load(new StringReader(new String(file, readAs)));
    assertThat(BrokerSettings.of(properties).explicit())
        .isEqualTo(Map.of("log.retention.hours", "8760"));
  }

  @Test
  void the_table_agrees_with_the_network_layer() {
    BrokerSettings settings = BrokerSettings.defaults();
    NetSettings net = settings.parsed().net(settings.parsed().listeners().get(0));
    assertThat(net.loops()).isEqualTo(NetSettings.listeningOn(net.listen()).loops());
    assertThat(BrokerConfigDef.find("queued.max.request.bytes").orElseThrow().range().min())
        .isEqualTo(NetLimits.LEAST_RECEIVE_MEMORY_BYTES);
  }

  @Test
  void a_server_properties_file_of_a_combined_kafka_node_can_be_used() {
    BrokerSettings settings =
        BrokerSettings.of(
            Map.of(
                "node.id", "7",
                "listeners", "PLAINTEXT://:9092,CONTROLLER://:9093",
                "controller.listener.names", "CONTROLLER",
                "advertised.listeners", "PLAINTEXT://broker.example:9092,CONTROLLER://x:9093",
                "log.dirs", " /a , /b "));
    assertThat(settings.nodeId()).hasValue(7);
    assertThat(settings.parsed().listeners())
        .extracting(Listener::name)
        .containsExactly("PLAINTEXT");
    assertThat(settings.dataDirectories()).containsExactly(Path.of("/a"), Path.of("/b"));
    assertThat(settings.parsed().advertised().get("PLAINTEXT").getHostString())
        .isEqualTo("broker.example");
  }

  @Test
  void listeners_may_have_any_names_that_are_mapped_to_plaintext() {
    BrokerSettings settings =
        BrokerSettings.of(
            Map.of(
                "listeners", "INSIDE://127.0.0.1:1,outside://[::1]:2",
                "listener.security.protocol.map", "INSIDE:PLAINTEXT,OUTSIDE:PLAINTEXT"));
    assertThat(settings.parsed().listeners())
        .extracting(Listener::name)
        .containsExactly("INSIDE", "OUTSIDE");
    assertThat(settings.parsed().listeners().get(1).address().getHostString()).isEqualTo("::1");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "num.partitions | 0 | whole number from 1",
        "num.partitions | many | whole number from 1",
        "auto.create.topics.enable | maybe | true or false",
        "log.retention.hours | soon | whole number",
        "log.segment.bytes | -5 | whole number from 1",
        "message.max.bytes | 1e6 | whole number from 0",
        "compression.type | zip | compression.type",
        "listeners | 127.0.0.1:9092 | PLAINTEXT://127.0.0.1:9092",
        "listeners | PLAINTEXT://127.0.0.1:99999 | PLAINTEXT://127.0.0.1:9092",
        "listeners | INSIDE://127.0.0.1:9093 | add INSIDE:PLAINTEXT",
        "log.retention.ms | '' | whole number",
        "log.dirs | '' | one or more",
        "listeners | '' | NAME://host:port",
        "delete.topic.enable | '' | true or false",
        "listeners | PLAINTEXT://a:1,PLAINTEXT://b:2 | name once",
        "advertised.listeners | PLAINTEXT://0.0.0.0:9092 | host",
        "log.dirs | a,a | different directories",
        "log.dirs | , | different directories",
        "socket.request.max.bytes | 0 | whole number from 1",
        "fetch.max.bytes | 10 | whole number from 1024",
        "offsets.topic.num.partitions | 0 | offsets.topic.num.partitions",
        "group.coordinator.rebalance.protocols | other | must be one of",
        "tidelog.durability | mostly | tidelog.durability",
        "tidelog.batch.validation | crc | tidelog.batch.validation",
      })
  void a_wrong_value_is_one_sentence_with_name_value_and_what_is_allowed(
      String name, String value, String hint) {
    assertThatThrownBy(() -> BrokerSettings.of(Map.of(name, value)))
        .isInstanceOf(InvalidSettingException.class)
        .hasMessageContaining(name)
        .hasMessageContaining(value)
        .hasMessageContaining(hint)
        .hasMessageNotContaining("\n");
  }

  /** Where Kafka's own table of settings is at hand, the defaults are compared with it. */
  @ParameterizedTest
  @CsvSource({
    "num.partitions",
    "auto.create.topics.enable",
    "log.retention.check.interval.ms",
    "log.flush.offset.checkpoint.interval.ms",
    "num.recovery.threads.per.data.dir",
    "delete.topic.enable",
    "fetch.max.bytes",
  })
  void defaults_are_those_of_kafka(String name) {
    AbstractConfig log = new AbstractConfig(LogConfig.SERVER_CONFIG_DEF, Map.of(), false);
    AbstractConfig server = new AbstractConfig(ServerConfigs.CONFIG_DEF, Map.of(), false);
    Object byDefault =
        log.values().containsKey(name) ? log.values().get(name) : server.values().get(name);
    assertThat(BrokerConfigDef.defaultOf(name)).isEqualTo(String.valueOf(byDefault));
  }

  @Test
  void too_little_memory_for_requests_is_refused_by_its_name() {
    assertThatThrownBy(() -> BrokerSettings.of(Map.of("queued.max.request.bytes", "65535")))
        .isInstanceOf(InvalidSettingException.class)
        .hasMessageContainingAll("queued.max.request.bytes", "65536");
    assertThat(BrokerSettings.of(Map.of("queued.max.request.bytes", "65536"))).isNotNull();
    assertThat(BrokerSettings.of(Map.of("queued.max.request.bytes", "-1"))).isNotNull();
  }

  @Test
  void another_nested_map_gets_a_warning_without_its_values_also_beside_a_plugin() {
    Map<String, String> values =
        Map.of("log", "map[dirs:/ssl retention:map[ms:-1]]", "authorizer.class.name", "a.Rules");

    assertThat(BrokerSettings.of(values).parsed().warnings())
        .singleElement()
        .asString()
        .contains("The value of log is a nested map")
        .doesNotContain("retention");
  }

  @Test
  void a_setting_of_a_provider_that_is_not_listed_gets_a_warning() {
    BrokerSettings settings =
        BrokerSettings.of(
            Map.of("config.providers.file.class", FileConfigProvider.class.getName()));

    assertThat(settings.parsed().warnings())
        .singleElement()
        .asString()
        .contains("lacks this provider");
    assertThat(settings.with("config.providers", " file").parsed().warnings()).isEmpty();
  }
}
