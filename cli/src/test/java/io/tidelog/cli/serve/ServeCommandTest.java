package io.tidelog.cli.serve;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.cli.CommandRun;
import io.tidelog.cli.RunningCommand;
import io.tidelog.cli.Tidelog;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.Streams;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(60)
class ServeCommandTest {
  @TempDir Path directory;

  private RunningCommand serve(Path data) throws Exception {
    return RunningCommand.start("serve", "--data", data.toString(), "--listen", "127.0.0.1:0");
  }

  private static String addressIn(String ready) {
    return ready.replaceAll("Tidelog is ready at (127\\.0\\.0\\.1:[0-9]+), data in .*", "$1");
  }

  @Test
  void one_line_says_where_clients_are_served_and_a_stop_is_exit_code_0() throws Exception {
    Path data = directory.resolve("data");
    try (RunningCommand serve = serve(data)) {
      String ready = serve.nextLine();

      assertThat(ready).matches("Tidelog is ready at 127\\.0\\.0\\.1:[1-9][0-9]*, data in " + data);
      assertThat(CommandRun.of("topics", "list", "--bootstrap", addressIn(ready)).exitCode())
          .isEqualTo(ExitCode.OK);

      serve.stop();
      assertThat(serve.exitCode()).isEqualTo(ExitCode.OK);
      assertThat(serve.nextLine()).isNull();
      assertThat(serve.err()).isEmpty();
      assertThat(data.resolve(".kafka_cleanshutdown")).exists();
    }
  }

  @Test
  void settings_come_from_the_file_then_the_options_then_set() throws Exception {
    Path config =
        Files.writeString(
            directory.resolve("server.properties"),
            "num.partitions=7\nlog.dirs=/nowhere/at/all\nlisteners=PLAINTEXT://127.0.0.1:1\n");
    try (RunningCommand serve =
        RunningCommand.start(
            "serve",
            "--config",
            config.toString(),
            "--data",
            directory.resolve("data").toString(),
            "--listen",
            "127.0.0.1:0",
            "--set",
            "auto.create.topics.enable=false")) {
      String address = addressIn(serve.nextLine());

      assertThat(CommandRun.of("topics", "create", "t", "--bootstrap", address).out())
          .isEqualTo("Created t, partitions: 7\n");
      assertThat(CommandRun.of("consume", "other", "--exit-at-end", "--bootstrap", address).err())
          .contains("other");
    }
  }

  @Test
  void listen_replaces_the_advertised_address_of_the_file() throws Exception {
    try (RunningCommand other = serve(directory.resolve("other"))) {
      String otherAddress = addressIn(other.nextLine());
      Path config =
          Files.writeString(
              directory.resolve("server.properties"),
              "advertised.listeners=PLAINTEXT://" + otherAddress);
      try (RunningCommand serve = serveWith(config)) {
        String address = addressIn(serve.nextLine());

        assertThat(CommandRun.of("topics", "create", "t", "--bootstrap", address).exitCode())
            .isEqualTo(ExitCode.OK);

        assertThat(directory.resolve("data/t-0")).exists();
        assertThat(directory.resolve("other/t-0")).doesNotExist();
      }
    }
  }

  @Test
  void startup_logs_the_advertised_address_and_set_overrides_listen() throws Exception {
    PrintStream before = System.err;
    ByteArrayOutputStream log = new ByteArrayOutputStream();
    System.setErr(new PrintStream(log, true, StandardCharsets.UTF_8));
    try (RunningCommand serve =
        RunningCommand.start(
            "serve",
            "--data",
            directory.toString(),
            "--listen",
            "127.0.0.1:0",
            "--set",
            "advertised.listeners=PLAINTEXT://localhost:19092")) {
      String address = addressIn(serve.nextLine());

      assertThat(log.toString(StandardCharsets.UTF_8))
          .contains(
              "Listener PLAINTEXT is bound to " + address + " and advertises localhost:19092");
    } finally {
      System.setErr(before);
    }
  }

  private RunningCommand serveWith(Path config) throws Exception {
    return RunningCommand.start(argumentsWith(config));
  }

  private String[] argumentsWith(Path config) {
    return new String[] {
      "serve",
      "--config",
      config.toString(),
      "--data",
      directory.resolve("data").toString(),
      "--listen",
      "127.0.0.1:0"
    };
  }

  @Test
  void the_first_setting_of_a_utf16_file_takes_effect() throws Exception {
    Path config =
        Files.writeString(
            directory.resolve("server.properties"),
            "num.partitions=5\r\n",
            StandardCharsets.UTF_16);
    try (RunningCommand serve = serveWith(config)) {
      CommandRun.of("topics", "create", "t", "--bootstrap", addressIn(serve.nextLine()));

      assertThat(directory.resolve("data/t-4")).exists();
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "client.quota.callback.class=com.example.Quotas | unsupported-security",
        "listeners=SASL_SSL://127.0.0.1:9093 | unsupported-security",
        "listeners=SASL_SSL://:${PORT} | unsupported-security",
        "listeners=PLAINTEXT://127.0.0.1,SSL://127.0.0.1 | unsupported-security",
        "advertised.listeners=SSL://127.0.0.1:9093 | unsupported-security",
        "controller.quorum.voters=1@a:9093,2@b:9093,3@c:9093 | unsupported-replication",
        "log.dirs=C:\\users | invalid-settings-file",
      })
  void a_file_that_cannot_be_honored_stops_startup_with_a_code(String line, String code)
      throws Exception {
    Path config = Files.writeString(directory.resolve("server.properties"), line);

    assertRejected(CommandRun.of(argumentsWith(config)), ExitCode.USAGE, "[" + code + "]");
    assertThat(directory.resolve("data")).doesNotExist();
  }

  private static void assertRejected(CommandRun run, int exitCode, String... words) {
    assertThat(run.exitCode()).isEqualTo(exitCode);
    assertThat(run.out()).isEmpty();
    assertThat(run.err()).contains(words).doesNotContain("\tat ");
    assertThat(run.err().lines()).hasSize(1);
  }

  @Test
  void a_locked_data_directory_is_named() throws Exception {
    Path data = directory.resolve("data");
    try (RunningCommand first = serve(data)) {
      first.nextLine();

      assertRejected(
          CommandRun.of("serve", "--data", data.toString(), "--listen", "127.0.0.1:0"),
          ExitCode.UNREACHABLE,
          data.resolve(".lock").toString(),
          "tidelog serve: [directory-locked] ");
    }
  }

  @Test
  void a_port_in_use_is_named() throws Exception {
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      String address = "127.0.0.1:" + taken.getLocalPort();

      assertRejected(
          CommandRun.of(
              "serve", "--data", directory.resolve("data").toString(), "--listen", address),
          ExitCode.UNREACHABLE,
          "[listen-failed]",
          address);
    }
  }

  @Test
  void a_file_in_the_place_of_the_data_directory_is_named() throws Exception {
    Path file = Files.writeString(directory.resolve("file"), "x");

    assertRejected(
        CommandRun.of("serve", "--data", file.toString(), "--listen", "127.0.0.1:0"),
        ExitCode.UNREACHABLE,
        "[wrong-file-type]",
        file.toString());
  }

  @Test
  void a_directory_whose_metadata_is_gone_is_refused_and_left_as_it_is() throws Exception {
    Path data = directory.resolve("data");
    try (RunningCommand serve = serve(data)) {
      String address = addressIn(serve.nextLine());
      assertThat(CommandRun.of("topics", "create", "t", "--bootstrap", address).exitCode())
          .isEqualTo(ExitCode.OK);
      serve.stop();
      assertThat(serve.exitCode()).isEqualTo(ExitCode.OK);
    }
    Files.move(data.resolve("__cluster_metadata-0"), directory.resolve("elsewhere"));

    assertRejected(
        CommandRun.of("serve", "--data", data.toString(), "--listen", "127.0.0.1:0"),
        ExitCode.UNREACHABLE,
        "[missing-metadata-log]",
        data.resolve("t-0").toString(),
        "no log in __cluster_metadata-0");
    assertThat(data.resolve(".kafka_cleanshutdown")).exists();
  }

  @Test
  void a_wrong_value_is_named_before_anything_is_done() {
    Path data = directory.resolve("data");

    assertRejected(
        CommandRun.of("serve", "--data", data.toString(), "--set", "num.partitions=many"),
        ExitCode.USAGE,
        "[invalid-setting]",
        "num.partitions",
        "many");
    assertThat(data).doesNotExist();
  }

  @Test
  void an_internal_error_ends_the_command_too() {
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    PrintStream broken =
        new PrintStream(OutputStream.nullOutputStream()) {
          @Override
          public void println(String line) {
            throw new IllegalStateException("no line can be written");
          }
        };
    int exitCode =
        Tidelog.run(
            new Streams(
                InputStream.nullInputStream(),
                broken,
                new PrintStream(err, true, StandardCharsets.UTF_8),
                Streams.ErrorOutput.REDIRECTED),
            action -> {},
            "serve",
            "--data",
            directory.resolve("data").toString(),
            "--listen",
            "127.0.0.1:0");
    assertThat(exitCode).isEqualTo(ExitCode.FAILED);
    assertThat(err.toString(StandardCharsets.UTF_8))
        .contains("tidelog serve: internal error", "no line can be written");
  }

  @Test
  void a_missing_settings_file_is_named() {
    Path missing = directory.resolve("missing.properties");

    assertRejected(
        CommandRun.of("serve", "--config", missing.toString()),
        ExitCode.UNREACHABLE,
        "[unreadable-settings-file] " + missing + " does not exist");
  }
}
