package io.tidelog.cli.security;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.cli.CommandRun;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.testkit.CapturedLog;
import io.tidelog.testkit.ChildJvm;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Adding a user without a running broker. SecurityCommandsIT covers the Admin API. */
class UsersCommandTest {
  @TempDir Path directory;

  private Path data() {
    return directory.resolve("data");
  }

  private CommandRun add(String name) {
    return CommandRun.withInput(
        "secret\n".getBytes(UTF_8), "users", "add", name, "--data", data().toString());
  }

  private static String address(Broker broker) {
    return "127.0.0.1:" + broker.port();
  }

  private BrokerSettings withoutLogins() {
    return BrokerSettings.embedded(data()).with("tidelog.allow.insecure", "true");
  }

  @Test
  void an_empty_directory_is_formatted_with_the_ids_of_the_settings_file() throws IOException {
    Path file =
        Files.writeString(
            directory.resolve("server.properties"),
            "node.id=7\ncluster.id=abc\nlog.dirs=" + data());

    CommandRun run =
        CommandRun.of(
            "users", "add", "admin", "--password", "x", "--server-config", file.toString());

    assertThat(run.out())
        .isEqualTo("Set the password of admin for SCRAM-SHA-256 and SCRAM-SHA-512\n");
    try (Broker broker = Broker.start(withoutLogins().with("node.id", "7"))) {
      assertThat(broker.clusterId()).isEqualTo("abc");
      assertThat(CommandRun.of("users", "list", "--bootstrap", address(broker)).lines())
          .containsExactly(
              "user name=admin mechanism=SCRAM-SHA-256 iterations=4096",
              "user name=admin mechanism=SCRAM-SHA-512 iterations=4096");
    }
  }

  @Test
  void a_name_that_cannot_log_in_gets_a_warning() {
    assertThat(add("zoë").err()).contains("only ASCII names");
    assertThat(add("zoe").err()).isEmpty();
  }

  @Test
  void a_node_without_logins_warns_once_that_a_user_will_stop_its_next_startup()
      throws IOException {
    try (CapturedLog log = CapturedLog.start();
        Broker broker = Broker.start(BrokerSettings.embedded(data()))) {
      CommandRun.of("users", "add", "alice", "--password", "x", "--bootstrap", address(broker));

      assertThat(log.linesWith("will not start again"))
          .singleElement()
          .asString()
          .contains("SCRAM users", "tidelog.allow.insecure=true");
    }
  }

  @Test
  void a_new_directory_is_private() throws IOException {
    assertThat(add("admin").exitCode()).isZero();

    assertThat(Files.getPosixFilePermissions(data()))
        .isEqualTo(PosixFilePermissions.fromString("rwx------"));
  }

  @Test
  void a_directory_in_use_is_rejected_and_a_stopped_one_keeps_its_records() throws IOException {
    try (Broker broker = Broker.start(BrokerSettings.embedded(data()))) {
      CommandRun.withInput(
          "kept\n".getBytes(UTF_8), "produce", "t", "--bootstrap", address(broker));

      CommandRun early = add("early");

      assertThat(early.exitCode()).isEqualTo(ExitCode.UNREACHABLE);
      assertThat(early.err()).contains("[directory-locked]", "--bootstrap-server");
    }

    assertThat(add("late").exitCode()).isZero();

    assertThat(data().resolve(".kafka_cleanshutdown")).exists();
    assertThat(CommandRun.of("verify", data().toString()).exitCode()).isZero();
    try (Broker broker = Broker.start(withoutLogins())) {
      assertThat(CommandRun.of("users", "list", "--bootstrap", address(broker)).out())
          .contains("name=late")
          .doesNotContain("early");
      assertThat(
              CommandRun.of("consume", "t", "--exit-at-end", "--bootstrap", address(broker)).out())
          .isEqualTo("kept\n");
    }
  }

  @Test
  void a_password_is_read_from_a_real_pipe() throws Exception {
    List<String> command =
        ChildJvm.command(
            "io.tidelog.cli.Tidelog", "users", "add", "a", "--data", data().toString());
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    try {
      try (OutputStream in = process.getOutputStream()) {
        in.write("secret\n".getBytes(UTF_8));
      }

      assertThat(process.getInputStream())
          .hasContent("Set the password of a for SCRAM-SHA-256 and SCRAM-SHA-512");
      assertThat(process.waitFor()).isZero();
    } finally {
      process.destroyForcibly();
    }
  }

  @Test
  void a_directory_that_needs_recovery_is_left_to_the_broker() throws IOException {
    try (Broker broker = Broker.start(BrokerSettings.embedded(data()))) {
      CommandRun.of("topics", "create", "t", "--bootstrap", address(broker));
    }
    Files.delete(data().resolve(".kafka_cleanshutdown"));

    assertThat(add("admin").err()).contains("was not shut down cleanly");
    assertThat(data().resolve(".kafka_cleanshutdown")).doesNotExist();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "alice | '' | standard input is empty",
        "alice | hunter2;more | several lines",
        "User:alice | hunter2 | without User:",
        "alice --iterations 5 | hunter2 | expected 4096 to 16384",
        "alice --mechanism PLAIN | hunter2 | expected SCRAM-SHA-256 or SCRAM-SHA-512",
        "alice --password hunter2 --password-file - | hunter2 | not both",
      })
  void bad_input_is_one_line_without_the_password_and_creates_nothing(
      String arguments, String input, String message) {
    String line = "users add " + arguments + " --data " + data();

    CommandRun run =
        CommandRun.withInput(input.replace(';', '\n').getBytes(UTF_8), line.split(" "));

    assertThat(run.exitCode()).isEqualTo(ExitCode.USAGE);
    assertThat(run.err().lines())
        .singleElement()
        .asString()
        .contains(message)
        .doesNotContain("hunter2");
    assertThat(data()).doesNotExist();
  }
}
