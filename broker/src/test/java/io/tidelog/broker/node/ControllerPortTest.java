package io.tidelog.broker.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.broker.BrokerSettings;
import io.tidelog.broker.TestBroker;
import io.tidelog.net.SaslRequests;
import io.tidelog.quota.ConnectionQuotas;
import io.tidelog.testkit.CapturedLog;
import io.tidelog.testkit.Ports;
import io.tidelog.testkit.kafka.RawClient;
import io.tidelog.testkit.security.TestAuthority;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiVersionsRequest;
import org.apache.kafka.common.requests.ApiVersionsResponse;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The controller listener of a single node. C is that listener, and A and B are for clients. */
class ControllerPortTest {
  private static final TestAuthority.Identity NODE =
      new TestAuthority("CN=Test CA").issue("CN=localhost");

  @TempDir Path directory;
  private int port;

  @BeforeEach
  void choosePort() throws IOException {
    port = Ports.free();
  }

  private BrokerSettings settings(String listeners, String protocols, String... more) {
    Map<String, String> values = new HashMap<>();
    values.put("log.dirs", directory.toString());
    values.put("listeners", listeners);
    values.put("controller.listener.names", "C");
    values.put("listener.security.protocol.map", protocols);
    for (String setting : more) {
      String[] pair = setting.split("=", 2);
      values.put(pair[0], pair[1]);
    }
    return BrokerSettings.of(values);
  }

  private TestBroker start(String protocols, String... more) throws IOException {
    return TestBroker.start(settings("A://127.0.0.1:0,C://127.0.0.1:" + port, protocols, more));
  }

  private RawClient connect() throws IOException {
    return RawClient.connect("127.0.0.1:" + port);
  }

  /** Nothing listens here. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          A://0.0.0.0:0,C://0.0.0.0:0   | A:PLAINTEXT | | 0.0.0.0
          A://127.0.0.1:0,C://:0        | A:PLAINTEXT | | 127.0.0.1
          A://:0,C://127.0.0.1:0        | A:PLAINTEXT | | 127.0.0.1
          A://127.0.0.1:0,C://127.0.0.2:0 | A:PLAINTEXT | |
          A://:0,C://:0                 | A:PLAINTEXT | authorizer.class.name=com.example.ByListener |
          A://:0,C://:0                 | A:PLAINTEXT | principal.builder.class=org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder |
          A://:0,C://:0                 | A:PLAINTEXT,C:SASL_PLAINTEXT | |
          A://:0,C://:0                 | A:SASL_SSL | |
          A://:0,C://:0                 | A:SASL_SSL,C:SSL | ssl.client.auth=required |
          A://:0,C://:0                 | A:SSL,C:PLAINTEXT | ssl.client.auth=required |
          A://:0,C://:0                 | A:SSL,C:SSL | listener.name.a.ssl.client.auth=required |
          A://:0,C://0.0.0.0:0          | A:SSL,C:SSL | ssl.client.auth=required | 0.0.0.0
          A://:0,C://:0                 | A:SASL_SSL,C:SASL_SSL | listener.name.c.sasl.enabled.mechanisms=PLAIN |
          A://:0,B://:0,C://:0          | A:SASL_SSL,B:PLAINTEXT,C:PLAINTEXT | |
          A://127.0.0.1:0,B://:0,C://:0 | A:SASL_SSL,B:PLAINTEXT,C:SASL_SSL | | 127.0.0.1
          """)
  void it_is_bound_only_where_a_client_listener_has_the_same_security(
      String listeners, String protocols, String setting, String expected) throws Exception {
    BrokerSettings settings =
        settings(
            listeners,
            protocols,
            "ssl.keystore.type=PEM",
            "ssl.keystore.key=" + NODE.keyPem(),
            "ssl.keystore.certificate.chain=" + NODE.certificatePem(),
            "sasl.enabled.mechanisms=SCRAM-SHA-512",
            setting == null ? "node.id=1" : setting);
    Listener controller = settings.parsed().optionalControllerListeners().get(0);
    try (Listeners clients =
        new Listeners(
            settings.parsed(),
            settings.parsed().listeners(),
            null,
            ConnectionQuotas.Kind.BROKER,
            InstantSource.system())) {
      ControllerPort rule = new ControllerPort(settings.parsed(), clients);
      assertThat(
              settings.parsed().listeners().stream()
                  .flatMap(client -> rule.addressBeside(controller, client).stream())
                  .map(address -> address.getAddress().getHostAddress())
                  .findFirst()
                  .orElse(null))
          .isEqualTo(expected);
    }
  }

  @Test
  void it_serves_an_admin_client_but_neither_records_nor_the_apis_between_nodes() throws Exception {
    try (TestBroker broker = start("A:PLAINTEXT");
        Admin admin = Admin.create(Map.of("bootstrap.controllers", "127.0.0.1:" + port));
        RawClient wire = connect()) {
      assertThat(admin.describeCluster().clusterId().get()).isEqualTo(broker.broker().clusterId());
      assertThat(admin.describeCluster().controller().get().port()).isEqualTo(port);
      assertThat(admin.describeMetadataQuorum().quorumInfo().get().leaderId()).isEqualTo(1);
      assertThat(
              wire
                  .call(new ApiVersionsRequest.Builder().build(), ApiVersionsResponse.class)
                  .data()
                  .apiKeys()
                  .stream()
                  .map(api -> ApiKeys.forId(api.apiKey())))
          .contains(ApiKeys.CREATE_ACLS)
          .doesNotContain(
              ApiKeys.ENVELOPE,
              ApiKeys.FETCH,
              ApiKeys.FETCH_SNAPSHOT,
              ApiKeys.VOTE,
              ApiKeys.BROKER_REGISTRATION,
              ApiKeys.ALLOCATE_PRODUCER_IDS,
              ApiKeys.PRODUCE,
              ApiKeys.METADATA);
    }
    assertThatThrownBy(this::connect).isInstanceOf(ConnectException.class);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "A:SASL_PLAINTEXT,C:PLAINTEXT | sasl.enabled.mechanisms=SCRAM-SHA-512",
        "A:PLAINTEXT,C:SSL | ssl.keystore.location=missing",
        "A:PLAINTEXT | tidelog.controller.listener.open=never",
        "A:PLAINTEXT | tidelog.metrics.address=127.0.0.1:PORT"
      })
  void the_node_starts_if_the_listener_must_stay_closed(String protocols, String setting)
      throws IOException {
    try (TestBroker broker = start(protocols, setting.replace("PORT", Integer.toString(port)))) {
      broker.connect().close();
      assertThatThrownBy(this::connect).isInstanceOf(ConnectException.class);
    }
  }

  @Test
  void a_port_in_use_stops_startup_only_with_always() throws IOException {
    try (ServerSocket taken = new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
        CapturedLog log = CapturedLog.start()) {
      start("A:PLAINTEXT").close();
      assertThat(log.linesWith("Controller listener C stays closed")).hasSize(1);
      assertThatThrownBy(
              () -> start("A:PLAINTEXT,C:PLAINTEXT", "tidelog.controller.listener.open=always"))
          .hasMessageContaining(Integer.toString(taken.getLocalPort()));
    }
  }

  @ParameterizedTest
  @CsvSource({"auto, SASL_PLAINTEXT", "always, PLAINTEXT"})
  void a_client_must_log_in_and_needs_the_permissions_of_a_controller(String mode, String ofClients)
      throws IOException {
    var describe = new DescribeClusterRequestData().setEndpointType((byte) 2);
    try (TestBroker broker =
            start(
                "C:SASL_PLAINTEXT,A:" + ofClients,
                "tidelog.controller.listener.open=" + mode,
                "sasl.enabled.mechanisms=PLAIN",
                "listener.name.a.plain.sasl.jaas.config=" + SaslRequests.PLAIN_USERS,
                "listener.name.c.plain.sasl.jaas.config=" + SaslRequests.PLAIN_USERS,
                "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                "super.users=User:alice;User:ANONYMOUS");
        RawClient anonymous = connect();
        RawClient alice = connect().logIn("alice", "alice-secret");
        RawClient bob = connect().logIn("bob", "bob-secret")) {
      anonymous.send(describe, 1);
      assertThat(anonymous.isClosedByBroker()).isTrue();
      assertThat(alice.errorOf(describe, 1)).isEqualTo(Errors.NONE);
      assertThat(bob.errorOf(describe, 1)).isEqualTo(Errors.CLUSTER_AUTHORIZATION_FAILED);
      assertThat(broker.broker().addresses()).as("the addresses for clients").hasSize(1);
    }
  }
}
