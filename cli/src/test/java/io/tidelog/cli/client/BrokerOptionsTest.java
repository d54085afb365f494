package io.tidelog.cli.client;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.cli.CommandRun;
import io.tidelog.cli.terminal.ExitCode;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.TimeoutException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

class BrokerOptionsTest {
  @TempDir Path directory;

  private static BrokerOptions options(Map<String, String> environment, String... args) {
    return CommandLine.populateCommand(new BrokerOptions(environment), args);
  }

  private String file(String text) throws IOException {
    return Files.writeString(Files.createTempFile(directory, "client", ""), text).toString();
  }

  @Test
  void the_command_line_wins_over_the_environment() throws IOException {
    String file = file("\ufeffbootstrap.servers=file:1\r\n");
    Map<String, String> both =
        Map.of(BrokerOptions.ADDRESS_VARIABLE, "variable:1", BrokerOptions.FILE_VARIABLE, file);

    assertThat(options(Map.of()).bootstrap()).isEqualTo("127.0.0.1:9092");
    assertThat(options(Map.of(BrokerOptions.FILE_VARIABLE, file)).bootstrap()).isEqualTo("file:1");
    assertThat(options(both).bootstrap()).isEqualTo("variable:1");
    assertThat(options(both, "--command-config", file).bootstrap()).isEqualTo("file:1");
    assertThat(options(both, "--command-config", file, "--bootstrap-server", "flag:1").bootstrap())
        .isEqualTo("flag:1");
  }

  @Test
  void a_latin1_comment_leaves_a_utf8_password_alone_and_a_latin1_password_is_rejected()
      throws IOException {
    Path file = Files.writeString(directory.resolve("client"), "# café\n", ISO_8859_1);
    Files.writeString(file, "ssl.key.password=Jörg\n", StandardOpenOption.APPEND);
    assertThat(ClientPropertiesFile.read(file).values()).containsEntry("ssl.key.password", "Jörg");

    Files.writeString(file, "# café\nssl.key.password=Jörg\n", ISO_8859_1);
    assertThatThrownBy(() -> ClientPropertiesFile.read(file))
        .hasMessageEndingWith(file + " is not UTF-8 text in line 2; save it as UTF-8");
  }

  @Test
  void a_profile_wins_over_the_other_variables_and_loses_to_the_command_line() throws IOException {
    Map<String, String> environment =
        Map.of(
            "XDG_CONFIG_HOME",
            directory.toString(),
            BrokerOptions.PROFILE_VARIABLE,
            "dev",
            BrokerOptions.ADDRESS_VARIABLE,
            "variable:1");
    Profiles.of(environment).write("dev", Map.of("bootstrap.servers", "dev:1"));
    Profiles.of(environment).write("prod", Map.of("bootstrap.servers", "prod:1"));

    assertThat(options(environment).bootstrap()).isEqualTo("dev:1");
    assertThat(options(environment, "--profile", "prod").bootstrap()).isEqualTo("prod:1");
    assertThat(options(environment, "-b", "flag:1").bootstrap()).isEqualTo("flag:1");
    assertThat(
            options(environment, "--command-config", file("bootstrap.servers=file:1")).bootstrap())
        .isEqualTo("file:1");
  }

  @Test
  void a_missing_file_is_named() {
    CommandRun run = CommandRun.of("health", "--command-config", directory + "/none");

    assertThat(run.exitCode()).isEqualTo(ExitCode.UNREACHABLE);
    assertThat(run.err())
        .isEqualTo(
            "tidelog health: client properties file " + directory + "/none does not exist\n");
  }

  @Test
  void invalid_client_configs_get_one_line_without_secrets() throws Exception {
    String jaas = "sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule";
    String sasl = "security.protocol=SASL_SSL\nsasl.mechanism=PLAIN\n";
    Map<String, String> expected =
        Map.of(
            sasl + jaas + " required password=\"top\" sesame;",
            "sasl.jaas.config is missing or invalid",
            sasl + jaas + " sesame;",
            "sasl.jaas.config is missing or invalid",
            sasl + "ssl.key.password=sesame",
            "sasl.jaas.config is missing or invalid",
            "security.protocol=SSL\nssl.truststore.password=sesame\nssl.truststore.location=none.jks",
            "none.jks of type JKS: the file does not exist",
            "security.protocol=TLS",
            "security.protocol",
            "ssl.key.password=sesame\\u12",
            "write a backslash as");
    try (ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      for (Map.Entry<String, String> test : expected.entrySet()) {
        CommandRun run = list(listener, "--command-config", file(test.getKey()));

        assertThat(run.err()).contains(test.getValue()).doesNotContain("sesame").hasLineCount(1);
        assertThat(run.exitCode()).isEqualTo(ExitCode.USAGE);
      }
    }
  }

  private static CommandRun list(ServerSocket listener, String option, String value) {
    return CommandRun.of(
        "topics", "list", "--bootstrap-server=127.0.0.1:" + listener.getLocalPort(), option, value);
  }

  @Test
  void a_secret_in_the_message_of_a_broker_is_hidden() {
    BrokerOptions options = options(Map.of());
    options.hideSecretsOf(Map.of("sasl.jaas.config", "M required password=\"open sesame\";"));

    assertThat(options.failure("not set", new KafkaException("bad value 'open sesame'")))
        .hasMessage("not set: bad value '[hidden]'");
  }

  @Test
  void a_change_that_has_timed_out_may_still_take_effect() {
    BrokerOptions options = options(Map.of());
    var timeout = new TimeoutException("Call(callName=createTopics, deadlineMs=1) timed out at 2");
    String advice = "; `tidelog health` shows whether a broker or the quorum is down";

    assertThat(options.failure("orders could not be created", timeout))
        .hasMessage(
            "orders may not have been created: the request timed out, but the change may still take effect"
                + advice);
    assertThat(options.failure("orders could not be described", timeout))
        .hasMessage("orders could not be described: the request timed out" + advice);
    var unsent = new TimeoutException("Timed out waiting for a node assignment. Call: listNodes");
    assertThat(options.failure("orders could not be described", unsent))
        .hasMessage("orders could not be described: the request timed out" + advice);
  }

  @Test
  void a_web_server_is_not_taken_for_a_broker() throws Exception {
    try (ServerSocket listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      CompletableFuture<CommandRun> run =
          CompletableFuture.supplyAsync(() -> list(listener, "--timeout", "60"));
      try (Socket client = listener.accept()) {
        client.getOutputStream().write("HTTP/1.1 400 Bad Request\r\n\r\n".getBytes(UTF_8));

        assertThat(run.get().err()).contains("does not use the Kafka protocol").hasLineCount(1);
        assertThat(run.get().exitCode()).isEqualTo(ExitCode.UNREACHABLE);
      }
    }
  }
}
