package io.tidelog.broker.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.broker.BrokerStartException;
import io.tidelog.broker.InvalidSettingException;
import io.tidelog.broker.StartupError;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.Endpoint;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.config.provider.FileConfigProvider;
import org.apache.kafka.network.SocketServerConfigs;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Settings in the forms that users of Kafka write. */
class SettingFormsTest {
  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(
      strings = {
        "PLAINTEXT://:9092",
        "plaintext://0.0.0.0:9092",
        "PLAINTEXT://kafka_1.my-net:9092",
        "PLAINTEXT://[::1]:9092",
        "PLAINTEXT://::1:9092",
        "PLAINTEXT://[::]:0",
        "PLAINTEXT://[fe80::1%eth0]:9092"
      })
  void a_listener_means_what_kafkas_parser_reads(String text) {
    Endpoint kafkas =
        SocketServerConfigs.listenerListToEndPoints(
                List.of(text), SocketServerConfigs.DEFAULT_NAME_TO_SECURITY_PROTO)
            .get(0);

    Listener ours = BrokerSettings.of(Map.of("listeners", text)).parsed().listeners().get(0);

    assertThat(ours.name()).isEqualTo(kafkas.listener());
    assertThat(ours.address().getHostString())
        .isEqualTo(kafkas.host() == null ? "" : kafkas.host());
    assertThat(ours.address().getPort()).isEqualTo(kafkas.port());
  }

  @Test
  void an_advertised_listener_without_a_host_has_the_name_of_this_machine() throws IOException {
    BrokerSettings settings =
        BrokerSettings.of(Map.of("advertised.listeners", "PLAINTEXT://:9092"));

    assertThat(settings.parsed().advertised())
        .containsEntry(
            "PLAINTEXT",
            InetSocketAddress.createUnresolved(
                InetAddress.getLocalHost().getCanonicalHostName(), 9092));
  }

  @ParameterizedTest
  @ValueSource(strings = {"listeners", "advertised.listeners"})
  void a_host_name_is_advertised_with_the_bound_port(String setting) throws Exception {
    BrokerSettings settings =
        BrokerSettings.embedded(directory).with(setting, "PLAINTEXT://localhost:0");
    try (Broker broker = Broker.start(settings);
        Admin admin = Admin.create(Map.of("bootstrap.servers", "localhost:" + broker.port()))) {
      assertThat(admin.describeCluster().nodes().get())
          .containsExactly(new Node(1, "localhost", broker.port()));
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "log.retention.bytes | 1GB | expected a whole number from -1, without a unit: write 1073741824 for 1GB",
        "socket.request.max.bytes | 1.5 MiB | without a unit: write 1572864 for 1.5 MiB",
        "log.retention.hours | 7d | without a unit: write 168 for 7d",
        "log.retention.ms | 1h | without a unit: write 3600000 for 1h",
        "group.initial.rebalance.delay.ms | 3s | without a unit: write 3000 for 3s",
        "log.segment.bytes | 1,000,000 | in digits only",
        "log.cleanup.policy | COMPACT | expected delete, compact or compact,delete, in lower case",
        "log.message.timestamp.type | logappendtime | expected CreateTime or LogAppendTime",
        "compression.type | zip | expected producer, uncompressed, gzip, snappy, lz4 or zstd",
        "advertised.listeners | OUTSIDE://a:1 | listener OUTSIDE is not in listeners",
        "cluster.id | my cluster | such as MkU3OEVBNTcwNTJENDM2Qk",
      })
  void an_invalid_value_gets_its_place_and_the_accepted_form(
      String name, String value, String form) {
    assertThatThrownBy(() -> BrokerSettings.of(Map.of(name, value), Map.of(name, "f line 7")))
        .isInstanceOf(InvalidSettingException.class)
        .hasMessageStartingWith("f line 7: Invalid value \"" + value + "\" for " + name + ": ")
        .hasMessageContaining(form);
  }

  @Test
  void a_config_provider_supplies_a_value_or_stops_startup() throws IOException {
    Path file = Files.writeString(directory.resolve("values"), "count=12");
    BrokerSettings settings =
        BrokerSettings.of(
            Map.of(
                "config.providers",
                "file",
                "config.providers.file.class",
                FileConfigProvider.class.getName(),
                "num.partitions",
                "${file:" + file + ":count}"));

    assertThat(settings.parsed().server().partitions()).isEqualTo(12);
    assertThat(settings.withoutEffect()).isEmpty();
    assertThatThrownBy(() -> settings.with("log.dirs", "${file:" + file + ":missing}"))
        .isInstanceOf(InvalidSettingException.class)
        .hasMessageStartingWith("log.dirs refers to a value that config provider file does not");
  }

  @Test
  void cluster_id_formats_a_new_directory_and_must_match_an_old_one() throws IOException {
    BrokerSettings settings = BrokerSettings.embedded(directory);
    String id = "4L6g3nShT-eMCtK--X86sw";
    for (BrokerSettings same : List.of(settings.with("cluster.id", id), settings)) {
      try (Broker broker = Broker.start(same)) {
        assertThat(broker.clusterId()).isEqualTo(id);
      }
    }

    assertThatThrownBy(() -> Broker.start(settings.with("cluster.id", "other")).close())
        .isInstanceOfSatisfying(
            BrokerStartException.class,
            e -> assertThat(e.error()).isEqualTo(StartupError.IDENTITY_MISMATCH))
        .hasMessageContainingAll("cluster.id=" + id, "cluster.id=other");
    assertThat(directory.resolve(".kafka_cleanshutdown")).exists();
  }
}
