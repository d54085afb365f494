package io.tidelog.cli.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.cli.CommandRun;
import io.tidelog.cli.RunningCommand;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.config.SettingsFile;
import io.tidelog.testkit.Ports;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class InitCommandTest {
  @TempDir Path directory;

  private List<String> files() throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.map(file -> file.getFileName().toString()).sorted().toList();
    }
  }

  @Test
  void a_plain_config_is_served_from_a_directory_with_an_awkward_name() throws IOException {
    Path target = directory.resolve("it's a\\new place");
    int port = Ports.free();

    CommandRun init = CommandRun.of("init", target.toString(), "--port", "" + port);

    assertThat(init.lines())
        .endsWith(
            "  tidelog serve '" + directory + "/it'\\''s a\\new place/server.properties'",
            "  tidelog topics list --bootstrap-server 127.0.0.1:" + port);
    try (RunningCommand serve = RunningCommand.start("serve", target + "/server.properties")) {
      assertThat(serve.nextLine())
          .isEqualTo("Tidelog is ready at 127.0.0.1:" + port + ", data in " + target + "/data");
    }
  }

  @Test
  void secrets_are_private_and_unprinted_and_the_certificate_has_every_host() throws Exception {
    CommandRun init =
        CommandRun.of("init", "--secure", "--host", "a.example,192.0.2.1", directory.toString());

    assertThat(init.exitCode()).as(init.err()).isZero();
    assertThat(files())
        .containsExactly(
            "certificate.pem", "client.properties", "data", "keystore.p12", "server.properties");
    for (String secret : List.of("client.properties", "keystore.p12", "server.properties")) {
      assertThat(Files.getPosixFilePermissions(directory.resolve(secret)))
          .isEqualTo(PosixFilePermissions.fromString("rw-------"));
    }
    Map<String, String> server = SettingsFile.read(directory.resolve("server.properties"));
    assertThat(server)
        .containsEntry("listeners", "SASL_SSL://:9092")
        .containsEntry("advertised.listeners", "SASL_SSL://a.example:9092");
    assertThat(server.get("ssl.keystore.password")).matches("[0-9a-f]{48}");
    assertThat(directory.resolve("client.properties"))
        .content()
        .doesNotContain(server.get("ssl.keystore.password"));
    assertThat(init.out() + init.err()).doesNotContainPattern("[0-9a-f]{48}");
    try (InputStream in = Files.newInputStream(directory.resolve("certificate.pem"))) {
      var certificate =
          (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(in);
      assertThat(certificate.getSubjectAlternativeNames())
          .extracting(name -> name.get(1).toString())
          .contains("a.example", "192.0.2.1", "localhost", "127.0.0.1");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"server.properties", "client.properties", "keystore.p12", "data"})
  void nothing_is_overwritten(String name) throws IOException {
    Files.writeString(directory.resolve(name), "mine");

    CommandRun init = CommandRun.of("init", "--secure", directory.toString());

    assertThat(init.exitCode()).isEqualTo(ExitCode.USAGE);
    assertThat(init.err()).contains(name + " exists");
    assertThat(files()).containsExactly(name);
    assertThat(directory.resolve(name)).hasContent("mine");
  }

  @ParameterizedTest
  @CsvSource({
    "--host, a.example:9092, without a port",
    "--host, 0.0.0.0, that clients can connect to",
    "--host, 1.2.3.999, was not set up",
    "--admin, a;User:b, expected letters",
    "--port, 0, expected 1 to 65535"
  })
  void bad_input_leaves_nothing(String option, String value, String message) throws IOException {
    CommandRun init = CommandRun.of("init", "--secure", option, value, directory.toString());

    assertThat(init.exitCode()).isNotZero();
    assertThat(init.err().lines()).singleElement().asString().contains(message);
    assertThat(files()).isEmpty();
  }
}
