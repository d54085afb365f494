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
    try (Broker broker = Broker.start(settings())) {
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

  @Test
  void deleting_a_user_expires_its_tokens() throws Exception {
    try (Broker broker = Broker.start(settings())) {
      Path admin =
          clientFile(
              broker,
              "PLAIN",
              "sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username=\"alice\" password=\"pw\";");
      Path bob =
          clientFile(
              broker,
              "SCRAM-SHA-256",
              "sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username=\"bob\" password=\"pw\";");
      CommandRun.of(with(admin, "users", "add", "bob", "--password", "pw"));
      assertThat(CommandRun.of(with(bob, "tokens", "create")).exitCode()).isZero();
      assertThat(CommandRun.of(with(admin, "tokens", "create")).exitCode()).isZero();

      assertThat(CommandRun.of(with(admin, "users", "delete", "bob")).out())
          .containsPattern("token id=\\S+ status=planned");
      CommandRun expired = CommandRun.of(with(admin, "users", "delete", "bob", "--execute"));

      assertThat(expired.exitCode()).as(expired.err()).isZero();
      assertThat(expired.out()).as(expired.err()).containsPattern("token id=\\S+ status=done");
      assertThat(CommandRun.of(with(admin, "tokens", "list")).out())
          .contains("owner=User:alice")
          .doesNotContain("bob");
      assertThat(CommandRun.of(with(admin, "users", "list")).out()).isEmpty();

      // As after a deletion by Kafka's controller, a token has an owner without credentials.
      CommandRun.of(with(admin, "tokens", "create", "--owner", "bob"));
      CommandRun leftOver = CommandRun.of(with(admin, "users", "delete", "bob", "--execute"));
      assertThat(leftOver.out()).as(leftOver.err()).containsPattern("token id=\\S+ status=done");
      assertThat(CommandRun.of(with(admin, "tokens", "list")).out()).doesNotContain("bob");
    }
  }

  private BrokerSettings settings() {
    return BrokerSettings.of(
        Map.of(
            "log.dirs",
            directory.resolve("data").toString(),
            "listeners",
            "SASL_PLAINTEXT://127.0.0.1:0",
            "sasl.enabled.mechanisms",
            "PLAIN,SCRAM-SHA-256",
            "listener.name.sasl_plaintext.plain.sasl.jaas.config",
            "org.apache.kafka.common.security.plain.PlainLoginModule required user_alice=\"pw\";",
            "listener.name.sasl_plaintext.scram-sha-256.sasl.jaas.config",
            "org.apache.kafka.common.security.scram.ScramLoginModule required;",
            "authorizer.class.name",
            "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "allow.everyone.if.no.acl.found",
            "true",
            "delegation.token.secret.key",
            "secret"));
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
