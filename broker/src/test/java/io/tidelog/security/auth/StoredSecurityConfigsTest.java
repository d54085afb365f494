package io.tidelog.security.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.broker.BrokerStartException;
import io.tidelog.net.SaslRequests;
import io.tidelog.testkit.CapturedLog;
import io.tidelog.testkit.kafka.RawClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.provider.FileConfigProvider;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A data directory whose dynamic broker config holds a JAAS line with a reference. */
class StoredSecurityConfigsTest {
  private static final String JAAS = "listener.name.sasl_plaintext.plain.sasl.jaas.config";
  private static final String MODULE =
      "org.apache.kafka.common.security.plain.PlainLoginModule required ";

  @TempDir Path directory;
  private Path secrets;
  private String reference;

  @BeforeEach
  void storeJaas() throws Exception {
    secrets = Files.writeString(directory.resolve("secrets"), "alice=hunter2");
    reference = "${file:" + secrets + ":alice}";
    try (Broker broker = Broker.start(plain())) {
      alter(broker, Map.of(), JAAS, MODULE + "user_alice=\"" + reference + "\";");
    }
  }

  @Test
  void the_password_is_the_resolved_value_and_no_error_shows_it() throws Exception {
    try (Broker broker = Broker.start(withProvider())) {
      assertThat(accepts(broker, "hunter2")).isTrue();
      assertThat(accepts(broker, reference)).isFalse();

      for (String value : List.of(reference, "${vault:key}")) {
        assertThatThrownBy(
                () -> alter(broker, alice(), "listener.name.sasl_plaintext.ssl.client.auth", value))
            .hasMessageContaining("ssl.client.auth")
            .hasMessageNotContaining("hunter2");
      }
    }
  }

  @Test
  void a_value_that_only_the_second_listener_rejects_is_not_shown_either() throws Exception {
    try (Broker broker = Broker.start(plain())) {
      alter(broker, Map.of(), JAAS, null);
      alter(broker, Map.of(), "sasl.enabled.mechanisms", reference);
    }
    // The first listener has no SASL, so it accepts any list of mechanisms.
    BrokerSettings two =
        withProvider()
            .with("principal.builder.class", AnyBuilder.class.getName())
            .with("listeners", "PLAINTEXT://127.0.0.1:0,SASL_PLAINTEXT://127.0.0.1:0");

    assertThatThrownBy(() -> Broker.start(two).close())
        .isInstanceOf(BrokerStartException.class)
        .hasMessageContainingAll("Listener SASL_PLAINTEXT", "sasl.enabled.mechanisms")
        .hasMessageNotContaining("hunter2");
  }

  /** With a custom builder, a PLAINTEXT listener counts as secured. */
  public static final class AnyBuilder extends DefaultKafkaPrincipalBuilder {
    public AnyBuilder() {
      super(null, null);
    }
  }

  @Test
  void an_unresolved_reference_stops_startup() throws IOException {
    assertStops(sasl());
    Files.writeString(secrets, "bob=hunter2");
    assertStops(withProvider());
  }

  @Test
  void a_removal_applies_at_the_next_restart() throws Exception {
    try (CapturedLog log = CapturedLog.start();
        Broker broker = Broker.start(withProvider())) {
      alter(broker, alice(), JAAS, null);

      assertThat(accepts(broker, "hunter2")).isTrue();
      assertThat(log.linesWith("until the next restart")).singleElement().asString().contains(JAAS);
    }
    try (Broker broker = Broker.start(withProvider())) {
      assertThat(accepts(broker, "hunter2")).isFalse();
      assertThat(accepts(broker, SaslRequests.passwordOf("alice"))).isTrue();
    }
  }

  private static void assertStops(BrokerSettings settings) {
    assertThatThrownBy(() -> Broker.start(settings).close())
        .isInstanceOf(BrokerStartException.class)
        .hasMessageContainingAll(JAAS, "no config provider resolves")
        .hasMessageNotContaining("hunter2");
  }

  private BrokerSettings plain() {
    return BrokerSettings.embedded(directory.resolve("data"));
  }

  private BrokerSettings sasl() {
    return plain()
        .with("listeners", "SASL_PLAINTEXT://127.0.0.1:0")
        .with("sasl.enabled.mechanisms", "PLAIN")
        .with(JAAS, SaslRequests.PLAIN_USERS);
  }

  private BrokerSettings withProvider() {
    return sasl()
        .with("config.providers.file.class", FileConfigProvider.class.getName())
        .with("config.providers", "file");
  }

  private static Map<String, String> alice() {
    return Map.of(
        "security.protocol", "SASL_PLAINTEXT",
        "sasl.mechanism", "PLAIN",
        "sasl.jaas.config", MODULE + "username=alice password=\"hunter2\";");
  }

  private static boolean accepts(Broker broker, String password) throws IOException {
    try (RawClient client = RawClient.connect(broker.address())) {
      return SaslRequests.begin(client, "PLAIN", SaslRequests.plainToken("alice", password)).error()
          == Errors.NONE;
    }
  }

  /** A null value removes the config. */
  private static void alter(Broker broker, Map<String, String> login, String name, String value)
      throws Exception {
    Map<String, Object> client = new HashMap<>(login);
    client.put("bootstrap.servers", "127.0.0.1:" + broker.port());
    AlterConfigOp edit =
        new AlterConfigOp(new ConfigEntry(name, value), value == null ? OpType.DELETE : OpType.SET);
    try (Admin admin = Admin.create(client)) {
      admin
          .incrementalAlterConfigs(
              Map.of(new ConfigResource(ConfigResource.Type.BROKER, "1"), List.of(edit)))
          .all()
          .get();
    }
  }
}
