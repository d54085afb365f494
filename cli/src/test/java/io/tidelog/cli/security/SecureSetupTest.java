package io.tidelog.cli.security;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.broker.BrokerSettings;
import io.tidelog.cli.CommandRun;
import io.tidelog.cli.RunningCommand;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.config.SettingsFile;
import io.tidelog.testkit.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Follows docs/secure/security.md on a broker that {@code tidelog init --secure} has set up. */
class SecureSetupTest {
  @TempDir static Path directory;
  private static RunningCommand serve;
  private static String address;
  private static Path admin;

  @BeforeAll
  static void initAndServe() throws IOException {
    int port = Ports.free();
    address = "127.0.0.1:" + port;
    admin = directory.resolve("client.properties");
    CommandRun init = CommandRun.of("init", "--secure", "--port", "" + port, directory.toString());
    assertThat(init.lines())
        .endsWith(
            "  tidelog serve " + directory.resolve("server.properties"),
            "  tidelog topics list --command-config " + admin);
    serve = RunningCommand.start("serve", directory + "/server.properties");
    assertThat(serve.nextLine()).as(serve.err()).startsWith("Tidelog is ready at " + address);
  }

  @AfterAll
  static void stop() {
    serve.close();
  }

  private static CommandRun run(Path client, String input, String line) {
    return CommandRun.withInput(
        input.getBytes(UTF_8), (line + " --command-config " + client).split(" "));
  }

  private static void succeed(Path client, String input, String line) {
    CommandRun run = run(client, input, line);
    assertThat(run.exitCode()).as(run.err()).isZero();
  }

  private static Path clientFile(String user, String password) throws IOException {
    return Files.writeString(
        Files.createTempFile(directory, user, ".properties"),
        Files.readString(admin)
            .replaceFirst(
                "username=.*;", "username=\"" + user + "\" password=\"" + password + "\";"));
  }

  @Test
  void every_written_setting_has_an_effect() throws IOException {
    assertThat(
            BrokerSettings.of(SettingsFile.read(directory.resolve("server.properties")))
                .withoutEffect())
        .isEmpty();
  }

  @Test
  void the_client_file_produces_and_consumes() {
    succeed(admin, "hello\n", "produce greetings");

    assertThat(run(admin, "", "consume greetings --exit-at-end").out()).isEqualTo("hello\n");
  }

  @Test
  void a_client_without_the_file_or_with_a_wrong_password_is_rejected() throws IOException {
    CommandRun plain = CommandRun.of("topics", "list", "--bootstrap", address, "--timeout", "1");
    CommandRun guess = run(clientFile("admin", "guess"), "", "topics list");

    assertThat(plain.exitCode()).isEqualTo(ExitCode.UNREACHABLE);
    assertThat(guess.exitCode()).isEqualTo(ExitCode.UNREACHABLE);
    assertThat(guess.err()).contains("login");
  }

  @Test
  void a_user_can_delete_itself() throws IOException {
    succeed(admin, "secret\n", "users add leaver");
    succeed(admin, "", "acls add --user leaver --operation all --cluster");

    succeed(clientFile("leaver", "secret"), "", "users delete leaver --execute");

    assertThat(run(admin, "", "users list").out()).doesNotContain("leaver");
  }

  @Test
  void its_directory_is_served_without_its_settings_only_with_consent(@TempDir Path other)
      throws IOException {
    assertThat(CommandRun.of("init", "--secure", other.toString()).exitCode()).isZero();
    String alone = "serve --listen 127.0.0.1:0 --data " + other.resolve("data");

    try (RunningCommand forgotten = RunningCommand.start(alone.split(" "))) {
      assertThat(forgotten.nextLine()).isNull();
      assertThat(forgotten.exitCode()).isEqualTo(ExitCode.UNREACHABLE);
      assertThat(forgotten.err())
          .contains("[unenforced-security]", "SCRAM users", "tidelog.allow.insecure=true");
    }
    try (RunningCommand allowed =
        RunningCommand.start((alone + " --set tidelog.allow.insecure=true").split(" "))) {
      assertThat(allowed.nextLine()).as(allowed.err()).startsWith("Tidelog is ready");
    }
  }

  @Test
  void a_new_user_can_do_what_its_acls_allow_until_it_is_deleted() throws IOException {
    Path password = Files.writeString(directory.resolve("password"), "\uFEFFpässword\r\n");
    succeed(admin, "", "topics create orders");
    succeed(admin, "", "users add alice --password-file " + password);
    Path alice = clientFile("alice", "pässword");
    assertThat(run(alice, "one\n", "produce orders").err()).contains("not authorized");

    succeed(admin, "", "acls add --user alice --producer --topic orders");
    succeed(alice, "two\n", "produce orders");
    assertThat(run(alice, "", "consume orders --exit-at-end").err()).contains("not authorized");

    succeed(admin, "", "acls add --user alice --consumer --topic orders --group billing");
    assertThat(run(alice, "", "consume orders --exit-at-end").out()).isEqualTo("two\n");
    assertThat(run(alice, "x\n", "users add mallory").err()).contains("not authorized");

    succeed(admin, "", "users delete alice --execute");
    assertThat(run(alice, "", "topics list").exitCode()).isEqualTo(ExitCode.UNREACHABLE);
  }
}
