package io.tidelog.cli.dump;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.cli.CommandRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A metadata log with a key store's password, a SCRAM user and an ordinary config. */
class StoredSecretsTest {
  private static final String PASSWORD = "made-up-password";

  private static Path log;

  @BeforeAll
  static void write(@TempDir Path data) throws IOException {
    try (Broker broker = Broker.start(BrokerSettings.embedded(data))) {
      for (String command :
          List.of(
              "configs set --broker 1 listener.name.other.ssl.keystore.password=" + PASSWORD,
              "configs set --broker 1 message.max.bytes=4711",
              "users add alice --password x --mechanism SCRAM-SHA-256")) {
        CommandRun run =
            CommandRun.of((command + " --bootstrap 127.0.0.1:" + broker.port()).split(" ", -1));
        assertThat(run.exitCode()).as(run.err()).isZero();
      }
    }
    log = data.resolve("__cluster_metadata-0/00000000000000000000.log");
  }

  @Test
  void dump_hides_passwords_and_scram_keys_in_every_format_unless_it_is_asked() {
    for (CommandRun run :
        List.of(
            CommandRun.of("dump", log.toString()),
            CommandRun.of("dump", "--json", log.toString()),
            CommandRun.onTerminal("dump", log.toString()))) {
      assertThat(run.out())
          .contains("\"value\":\"4711\"", "keystore.password\",\"value\":\"[hidden]\"")
          .contains("\"salt\":\"[hidden]\",\"storedKey\":\"[hidden]\",\"serverKey\":\"[hidden]\"")
          .doesNotContain(PASSWORD);
      assertThat(run.lines())
          .filteredOn(line -> line.contains("[hidden]"))
          .hasSize(2)
          .noneMatch(line -> line.matches(".*( value=[\"0]|valueBase64).*"));
    }

    assertThat(CommandRun.of("dump", "--show-secrets", log.toString()).out())
        .contains(PASSWORD)
        .doesNotContain("[hidden]");
  }

  @Test
  void explain_hides_the_value_of_a_metadata_record_unless_it_is_asked() throws IOException {
    String place = log + "@" + Files.readString(log, ISO_8859_1).indexOf(PASSWORD);

    assertThat(CommandRun.of("explain", "bytes", place).out()).contains("fieldValue=[hidden]");
    assertThat(CommandRun.onTerminal("explain", "bytes", place).out()).doesNotContain(PASSWORD);
    assertThat(CommandRun.of("explain", "bytes", "--show-secrets", place).out()).contains(PASSWORD);
  }

  @Test
  void only_its_owner_can_enter_a_new_metadata_directory() throws IOException {
    assertThat(Files.getPosixFilePermissions(log.getParent()))
        .isEqualTo(PosixFilePermissions.fromString("rwx------"));
  }
}
