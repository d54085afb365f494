package io.tidelog.cluster.controller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.cluster.TestCluster;
import io.tidelog.testkit.CapturedLog;
import io.tidelog.testkit.kafka.RawClient;
import io.tidelog.testkit.security.TestAuthority;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.net.SocketFactory;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.EnvelopeRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A combined node whose controller listener requires a client certificate. */
class ControllerListenerTest {
  private static final byte BROKER = ConfigResource.Type.BROKER.id();

  @TempDir static Path root;
  private static TestCluster cluster;
  private static SocketFactory sockets;

  @BeforeAll
  static void start() throws Exception {
    TestAuthority authority = new TestAuthority("CN=cluster");
    TestAuthority.Identity identity = authority.issue("CN=localhost");
    sockets = authority.clientContext(identity).getSocketFactory();
    cluster =
        TestCluster.start(
            root,
            1,
            Map.of(
                "listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,CONTROLLER:SSL",
                "listener.name.controller.ssl.client.auth", "required",
                "ssl.keystore.type", "PEM",
                "ssl.keystore.key", identity.keyPem(),
                "ssl.keystore.certificate.chain", identity.certificatePem(),
                "ssl.truststore.type", "PEM",
                "ssl.truststore.certificates", authority.certificatePem()));
  }

  @AfterAll
  static void stop() throws IOException {
    cluster.close();
  }

  private static RawClient toController() throws IOException {
    return RawClient.connect(cluster.controllerAddress(1), sockets);
  }

  private static Set<Errors> set(RawClient wire, String node, String name, String value)
      throws IOException {
    return wire.call(AdminTable.step(0, BROKER, node, name, value)).errorCounts().keySet();
  }

  @Test
  void only_usable_stores_can_be_set_through_either_listener() throws IOException {
    String prefix = "listener.name.controller.";
    try (RawClient broker = RawClient.connect(cluster.address(1));
        RawClient controller = toController()) {
      for (RawClient wire : List.of(broker, controller)) {
        assertThat(set(wire, "1", prefix + "ssl.client.auth", "none"))
            .containsExactly(Errors.INVALID_REQUEST);
        assertThat(set(wire, "1", prefix + "ssl.keystore.key", "no key"))
            .containsExactly(Errors.INVALID_REQUEST);
        assertThat(set(wire, "1", prefix + "ssl.keystore.type", "PEM"))
            .containsExactly(Errors.NONE);
      }
    }
  }

  @Test
  void a_node_does_not_apply_a_change_that_was_stored_without_validation() throws IOException {
    String name = "listener.name.controller.ssl.client.auth";
    try (RawClient controller = toController();
        CapturedLog log = CapturedLog.start()) {
      // The controller trusts a broker that forwards, and an older one does not check this.
      EnvelopeRequestData envelope =
          new EnvelopeRequestData()
              .setRequestData(RawClient.serialize(AdminTable.step(0, BROKER, "1", name, "none")))
              .setClientHostAddress(new byte[] {127, 0, 0, 1})
              .setRequestPrincipal(
                  new DefaultKafkaPrincipalBuilder(null, null).serialize(KafkaPrincipal.ANONYMOUS));
      assertThat(controller.call(envelope).errorCounts()).containsOnlyKeys(Errors.NONE);

      assertThat(log.linesWith("The previous security settings stay in use")).isNotEmpty();
      assertThat(log.linesWith("reloaded its TLS certificates")).isEmpty();
      assertThat(controller.call(AdminTable.step(1, BROKER, "1", name, null)).errorCounts())
          .containsOnlyKeys(Errors.NONE);
    }
  }

  @Test
  void only_the_stores_of_another_node_can_be_set() throws IOException {
    try (RawClient controller = toController()) {
      assertThat(set(controller, "2", "listener.name.controller.ssl.client.auth", "none"))
          .containsExactly(Errors.INVALID_REQUEST);
      assertThat(set(controller, "2", "listener.name.controller.ssl.keystore.type", "PEM"))
          .as("QuorumController has got the change")
          .containsExactly(Errors.BROKER_ID_NOT_REGISTERED);
    }
  }

  @Test
  void the_limit_of_an_address_applies() throws IOException {
    String name = "max.connections.per.ip.overrides";
    try (RawClient open = toController()) {
      assertThat(set(open, "1", name, "127.0.0.1:0")).containsExactly(Errors.NONE);

      assertThatThrownBy(
              () -> {
                try (RawClient blocked = toController()) {
                  blocked.call(new ApiVersionsRequestData(), (short) 0);
                }
              })
          .isInstanceOf(IOException.class);
      assertThat(open.call(AdminTable.step(1, BROKER, "1", name, null)).errorCounts())
          .containsOnlyKeys(Errors.NONE);
    }
  }
}
