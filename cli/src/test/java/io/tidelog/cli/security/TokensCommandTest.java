package io.tidelog.cli.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.cli.CommandRun;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TokensCommandTest {
  @TempDir private Path directory;

  @Test
  void the_printed_login_works_until_the_token_is_expired() throws Exception {
    BrokerSettings settings =
        BrokerSettings.of(
            Map.of(
                "log.dirs", directory.resolve("data").toString(),
                "listeners", "SASL_PLAINTEXT://127.0.0.1:0",
                "sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256",
                "listener.name.sasl_plaintext.plain.sasl.jaas.config",
                    "org.apache.kafka.common.security.plain.PlainLoginModule required user_alice=\"pw\";",
                "listener.name.sasl_plaintext.scram-sha-256.sasl.jaas.config",
                    "org.apache.kafka.common.security.scram.ScramLoginModule required;",
                "delegation.token.secret.key", "secret"));
    try (Broker broker = Broker.start(settings)) {
      Path alice =
          clientFile(
              broker,
              "PLAIN",
              "sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username=\"alice\" password=\"pw\";");
      CommandRun created =
          CommandRun.onTerminal(
              with(alice, "tokens", "create", "--renewer", "bob", "--max-lifetime", "2d"));
      Matcher login =
          Pattern.compile("sasl.jaas.config=.*username=\"(.*)\" password=\"(.*?)\".*")
              .matcher(created.out());
      assertThat(login.find()).as(created.out() + created.err()).isTrue();
      String id = login.group(1);
      Path worker = clientFile(broker, "SCRAM-SHA-256", login.group());
      assertThat(CommandRun.of(with(worker, "topics", "list")).exitCode()).isZero();

      assertThat(CommandRun.of(with(alice, "tokens", "list", "--json")).out())
          .contains(id, "User:alice", "User:bob")
          .doesNotContain(login.group(2));
      assertThat(CommandRun.of(with(alice, "tokens", "renew", id, "--for", "1h")).out())
          .contains("now expires at");
      assertThat(CommandRun.of(with(alice, "tokens", "renew", id, "--for", "1y")).exitCode())
          .isEqualTo(2);

      assertThat(CommandRun.of(with(alice, "tokens", "expire", id)).exitCode()).isZero();
      assertThat(CommandRun.of(with(worker, "topics", "list")).exitCode()).isNotZero();
      assertThat(CommandRun.of(with(alice, "tokens", "expire", id)).err())
          .contains("does not exist");
    }
  }

  private Path clientFile(Broker broker, String mechanism, String login) throws Exception {
    return Files.write(
        directory.resolve(mechanism + ".properties"),
        List.of(
            "bootstrap.servers=127.0.0.1:" + broker.port(),
            "security.protocol=SASL_PLAINTEXT",
            "sasl.mechanism=" + mechanism,
            login));
  }

  private static String[] with(Path clientFile, String... command) {
    List<String> args = new ArrayList<>(List.of(command));
    args.addAll(List.of("--command-config", clientFile.toString()));
    return args.toArray(String[]::new);
  }
}
