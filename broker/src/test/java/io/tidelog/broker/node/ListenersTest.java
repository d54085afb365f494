package io.tidelog.broker.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.net.SaslRequests;
import io.tidelog.quota.ConnectionQuotas;
import io.tidelog.testkit.CapturedLog;
import io.tidelog.testkit.ChildJvm;
import io.tidelog.testkit.kafka.RawClient;
import io.tidelog.testkit.security.TestAuthority;
import io.tidelog.testkit.security.TestAuthority.Identity;
import java.nio.file.Path;
import java.security.Security;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.requests.ApiVersionsRequest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ListenersTest {
  private static final Identity BROKER = new TestAuthority("CN=Test CA").issue("CN=localhost");

  /** Nothing is bound here. */
  @ParameterizedTest
  @CsvSource({
    "PLAINTEXT://127.0.0.1:0, none, 0",
    "PLAINTEXT://:0, none, 1",
    "SSL://0.0.0.0:0, requested, 1",
    "SSL://0.0.0.0:0, required, 0",
    "SASL_PLAINTEXT://:0, none, 0",
  })
  void a_listener_beyond_loopback_without_authentication_causes_a_warning(
      String listener, String clientAuth, int warnings) throws Exception {
    BrokerSettings settings =
        BrokerSettings.of(
            Map.of(
                "listeners",
                listener,
                "ssl.client.auth",
                clientAuth,
                "ssl.keystore.type",
                "PEM",
                "ssl.keystore.key",
                BROKER.keyPem(),
                "ssl.keystore.certificate.chain",
                BROKER.certificatePem(),
                "sasl.enabled.mechanisms",
                "SCRAM-SHA-512"));
    try (CapturedLog log = CapturedLog.start();
        Listeners listeners =
            new Listeners(
                settings.parsed(),
                settings.parsed().listeners(),
                null,
                ConnectionQuotas.Kind.BROKER,
                InstantSource.system())) {
      listeners.secure(settings.parsed().net(settings.parsed().listeners().get(0)));

      assertThat(log.linesWith("without authentication")).hasSize(warnings);
    }
  }

  @Test
  void a_plain_broker_loads_no_security_class_and_a_secured_one_leaves_nothing_in_the_jvm(
      @TempDir Path directory) throws Exception {
    Process child =
        new ProcessBuilder(
                ChildJvm.command("-verbose:class", Child.class.getName(), directory.toString()))
            .redirectErrorStream(true)
            .start();
    String[] output =
        new String(child.getInputStream().readAllBytes(), UTF_8).split("SECURED\\R", 2);
    assertThat(child.waitFor()).isZero();

    List<String> classes =
        List.of(
            "io.tidelog.security.auth.", "io.tidelog.net.Login ", "kafka.common.security.plain.");
    assertThat(output[0].lines())
        .noneMatch(line -> classes.stream().anyMatch(line::contains))
        .noneMatch(line -> line.contains("io.tidelog.net.Tls") || line.contains("javax.net.ssl."));
    assertThat(classes).allMatch(output[1]::contains);
    assertThat(output[1].lines().filter(line -> line.startsWith("RESULT ")))
        .containsExactly("RESULT login NONE", "RESULT new providers 0");
  }

  /** Serves a client on a plain broker, and then on one with SASL. */
  static final class Child {
    private Child() {}

    public static void main(String[] arguments) throws Exception {
      BrokerSettings plain = BrokerSettings.embedded(Path.of(arguments[0]));
      try (Broker broker = Broker.start(plain);
          RawClient client = RawClient.connect(broker.address())) {
        client.call(new ApiVersionsRequest.Builder().build((short) 3));
      }
      System.out.println("SECURED");
      int providers = Security.getProviders().length;
      BrokerSettings secured =
          plain
              .with("sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256")
              .with("listener.name.sasl_plaintext.plain.sasl.jaas.config", SaslRequests.PLAIN_USERS)
              .with(
                  "listener.name.sasl_plaintext.scram-sha-256.sasl.jaas.config",
                  "org.apache.kafka.common.security.scram.ScramLoginModule required;")
              .with("listeners", "SASL_PLAINTEXT://127.0.0.1:0");
      String result;
      try (Broker broker = Broker.start(secured);
          RawClient client = RawClient.connect(broker.address())) {
        result = "\nRESULT login " + SaslRequests.logIn(client, "alice").error().name();
      }
      // In one write, so that no line of the class log lands inside it.
      result += "\nRESULT new providers " + (Security.getProviders().length - providers) + "\n";
      System.out.write(result.getBytes(UTF_8));
      System.out.flush();
    }
  }
}
