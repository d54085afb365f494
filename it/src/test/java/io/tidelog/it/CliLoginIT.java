package io.tidelog.it;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.cli.Tidelog;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.testkit.ChildJvm;
import io.tidelog.testkit.security.TestAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A client properties file that does not fit the listener gets one sentence with the cause. */
class CliLoginIT {
  private static final String MODULE = "org.apache.kafka.common.security.plain.PlainLoginModule";
  private static final List<String> LISTENERS = List.of("PLAINTEXT", "SASL_PLAINTEXT", "SASL_SSL");

  @TempDir static Path directory;
  private static Broker broker;

  @BeforeAll
  static void start() throws Exception {
    TestAuthority authority = new TestAuthority("CN=Test CA");
    authority.writeTrustStore(directory.resolve("ca.pem"), "PEM");
    new TestAuthority("CN=Other CA").writeTrustStore(directory.resolve("other.pem"), "PEM");
    Path key = authority.issue("CN=localhost").writeKeyStore(directory.resolve("key.pem"), "PEM");
    String users = MODULE + " required user_alice=\"right-secret\";";
    broker =
        Broker.start(
            BrokerSettings.of(
                Map.of(
                    "log.dir",
                    directory.resolve("data").toString(),
                    "listeners",
                    String.join("://127.0.0.1:0,", LISTENERS) + "://127.0.0.1:0",
                    "ssl.keystore.type",
                    "PEM",
                    "ssl.keystore.location",
                    key.toString(),
                    "sasl.enabled.mechanisms",
                    "PLAIN",
                    "listener.name.sasl_plaintext.plain.sasl.jaas.config",
                    users,
                    "listener.name.sasl_ssl.plain.sasl.jaas.config",
                    users)));
  }

  @AfterAll
  static void stop() throws Exception {
    broker.close();
  }

  private static CliTarget cli(String listener, String protocol, String authority)
      throws IOException {
    Path file =
        Files.write(
            Files.createTempFile(directory, "client", ".properties"),
            List.of(
                "security.protocol=" + protocol,
                "ssl.truststore.type=PEM",
                "ssl.truststore.location=" + directory.resolve(authority + ".pem"),
                "sasl.mechanism=PLAIN",
                "sasl.jaas.config="
                    + MODULE
                    + " required username=\"alice\" password=\"wrong-secret\";"));
    int port = broker.addresses().get(LISTENERS.indexOf(listener)).getPort();
    return new CliTarget(listener, "127.0.0.1:" + port, List.of("--command-config=" + file));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          SASL_SSL       | SASL_SSL       | ca    | groups list        | failed (Authentication failed: Invalid username or password)
          SASL_SSL       | SASL_SSL       | ca    | consume t          | Invalid username or password
          SASL_PLAINTEXT | SASL_PLAINTEXT | ca    | produce t          | Invalid username or password
          SASL_SSL       | SASL_SSL       | other | health             | the broker's certificate is not trusted
          SASL_SSL       | PLAINTEXT      | ca    | health             | expects TLS
          SASL_PLAINTEXT | PLAINTEXT      | ca    | health             | expects a SASL login
          PLAINTEXT      | SASL_PLAINTEXT | ca    | health             | does not use SASL
          PLAINTEXT      | SSL            | ca    | health --timeout=1 | does not use TLS
          """)
  void a_failed_login_names_the_cause(
      String listener, String protocol, String authority, String command, String cause)
      throws IOException {
    CliTarget.Result result = cli(listener, protocol, authority).run("x\n", false, command);

    assertThat(result.err()).contains(cause).doesNotContain("-secret").hasLineCount(1);
    assertThat(result.exitCode()).isEqualTo(ExitCode.UNREACHABLE);
  }

  @Test
  void the_environment_selects_broker_and_file_and_kafkas_client_logs_nothing() throws Exception {
    CliTarget cli = cli("SASL_SSL", "SASL_SSL", "ca");
    ProcessBuilder program =
        new ProcessBuilder(ChildJvm.command(Tidelog.class.getName(), "health", "--timeout=60"));
    program.environment().put("TIDELOG_BOOTSTRAP_SERVER", cli.bootstrap());
    program.environment().put("TIDELOG_COMMAND_CONFIG", cli.options().get(0).split("=", 2)[1]);
    Process process = program.redirectErrorStream(true).start();

    assertThat(new String(process.getInputStream().readAllBytes(), UTF_8))
        .startsWith("tidelog health: the login at " + cli.bootstrap() + " failed")
        .hasLineCount(1);
    assertThat(process.waitFor()).isEqualTo(ExitCode.UNREACHABLE);
  }
}
