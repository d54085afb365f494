package io.tidelog.cli.security;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.cli.CommandRun;
import io.tidelog.cli.client.Profiles;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ProfilesCommandTest {
  @TempDir Path directory;

  @BeforeEach
  void useOwnProfiles() {
    System.setProperty(Profiles.DIRECTORY_PROPERTY, directory.resolve("profiles").toString());
  }

  @AfterEach
  void restore() {
    System.clearProperty(Profiles.DIRECTORY_PROPERTY);
  }

  private static CommandRun run(String input, String line) {
    return CommandRun.withInput(input.getBytes(UTF_8), line.split(" "));
  }

  private static CommandRun ok(String input, String line) {
    CommandRun run = run(input, line);
    assertThat(run.exitCode()).as(run.err()).isZero();
    return run;
  }

  @Test
  void a_profile_is_private_keeps_earlier_configs_and_never_prints_secrets() throws Exception {
    ok("sesame1\n", "profiles set prod -b 127.0.0.1:1 --user ann --client plugin.key=sesame2");
    ok(
        "sesame3\n",
        "profiles set prod --registry http://u:sesame4//x@127.0.0.1:2 --registry-user bob");
    Path file = directory.resolve("profiles/prod.properties");

    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
        .isEqualTo("rw-------");
    assertThat(file).content().contains("sesame1", "sesame3");
    assertThat(ok("", "profiles describe prod").out() + ok("", "profiles list").out())
        .contains("SASL_SSL", "address=127.0.0.1:1", "@127.0.0.1:2")
        .doesNotContain("sesame");

    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r--r--"));
    assertThat(run("", "topics list --profile prod").err()).contains("chmod 600");
    assertThat(run("", "topics list --profile prdo").err()).contains("did you mean prod?");
    assertThat(run("", "profiles delete ../prod").err()).contains("is invalid");
    ok("", "profiles delete prod");
    assertThat(file).doesNotExist();
  }

  @Test
  void a_user_of_a_profile_learns_which_permission_and_which_user_is_missing() throws Exception {
    BrokerSettings settings =
        BrokerSettings.embedded(directory.resolve("data"))
            .with("listeners", "SASL_PLAINTEXT://127.0.0.1:0")
            .with("sasl.enabled.mechanisms", "PLAIN")
            .with(
                "listener.name.sasl_plaintext.plain.sasl.jaas.config",
                "org.apache.kafka.common.security.plain.PlainLoginModule required user_admin=\"p\\\"w\" user_alice=\"pw\";")
            .with(
                "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer")
            .with("super.users", "User:admin");
    try (Broker broker = Broker.start(settings)) {
      String login =
          " -b 127.0.0.1:%d --mechanism PLAIN --client security.protocol=SASL_PLAINTEXT"
              .formatted(broker.port());
      ok("p\"w", "profiles set admin --user admin" + login);
      ok("pw", "profiles set alice --user alice" + login);
      ok("a\n", "produce orders --profile admin");
      ok("pw", "users add alice --profile admin");

      assertThat(run("", "consume orders -e --profile alice").err())
          .contains("needs READ on the topic orders");
      assertThat(run("b\n", "produce orders --profile alice").err())
          .contains("needs WRITE on the topic orders");
      String grant = "acls add --profile admin --topic orders --operation read --user ";
      assertThat(ok("", grant + "alcie").err())
          .contains("The user alcie does not exist", "Did you mean alice?");
      assertThat(ok("", grant + "alice").err()).isEmpty();
      assertThat(ok("", "consume orders -n 1 --profile alice").out()).isEqualTo("a\n");
      assertThat(run("", "consume orders -g billing --profile alice").err())
          .contains("needs READ on the group billing");
    }
  }
}
