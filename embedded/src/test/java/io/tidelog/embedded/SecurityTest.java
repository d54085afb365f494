package io.tidelog.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.errors.SslAuthenticationException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SecurityTest {
  private static final String AWKWARD_PASSWORD = "a \"b\" \\c; user_eve=\"d\" /* é";

  private static long send(Map<String, Object> client, String topic, String... settings)
      throws Exception {
    try (var producer = Clients.producer(client, settings)) {
      return producer.send(new ProducerRecord<>(topic, "a")).get().offset();
    }
  }

  @Test
  void a_user_logs_in_over_tls_with_each_mechanism_and_only_with_the_password() throws Exception {
    try (var broker =
        EmbeddedTidelog.builder().tls().user("a@b.c", AWKWARD_PASSWORD).topic("t").start()) {
      assertThat(send(broker.clientProperties(), "t")).isZero();
      assertThat(send(broker.clientProperties(), "t", "sasl.mechanism", "PLAIN")).isOne();
      broker.restart();
      assertThat(send(broker.clientProperties(), "t", "sasl.mechanism", "SCRAM-SHA-512"))
          .isEqualTo(2);

      Map<String, Object> wrong = broker.clientProperties();
      wrong.compute("sasl.jaas.config", (name, line) -> line.toString().replace("é", "e"));
      assertThatThrownBy(() -> send(wrong, "t"))
          .hasCauseInstanceOf(SaslAuthenticationException.class);
      Map<String, Object> distrusting = broker.clientProperties();
      distrusting.keySet().removeIf(name -> name.startsWith("ssl."));
      assertThatThrownBy(() -> send(distrusting, "t"))
          .hasCauseInstanceOf(SslAuthenticationException.class);
    }
  }

  @Test
  void a_given_key_store_is_served_and_a_wrong_one_is_rejected(@TempDir Path directory)
      throws Exception {
    ListenerSecurity.KeySource keys = ListenerSecurity.selfSigned(directory);
    String password = new String(keys.password());
    try (var broker = EmbeddedTidelog.builder().tls(keys.file(), password).topic("t").start()) {
      assertThat(broker.clientProperties()).containsEntry("security.protocol", "SSL");
      assertThat(send(broker.clientProperties(), "t")).isZero();
    }

    Path text = Files.writeString(directory.resolve("text"), "not a key store");
    for (Path file : new Path[] {keys.file(), text, directory.resolve("missing")}) {
      assertThatIllegalArgumentException()
          .isThrownBy(EmbeddedTidelog.builder().tls(file, "guessed")::start)
          .withMessageStartingWith("Cannot open the key store " + file)
          .withMessageNotContaining("guessed");
    }
  }

  @Test
  void acls_restrict_everybody_but_a_super_user() throws Exception {
    try (var broker =
        EmbeddedTidelog.builder()
            .topic("orders-eu")
            .topic("orders-us")
            .topic("payments")
            .superUser("admin", "secret")
            .user("alice", "secret")
            .allow("alice", "Write", "Topic", "orders-*")
            .deny("*", "Write", "Topic", "orders-us")
            .start()) {
      assertThat(send(broker.clientProperties("alice"), "orders-eu")).isZero();
      for (String denied : new String[] {"orders-us", "payments"}) {
        assertThatThrownBy(() -> send(broker.clientProperties("alice"), denied))
            .hasCauseInstanceOf(TopicAuthorizationException.class);
        assertThat(send(broker.clientProperties("admin"), denied)).isZero();
      }
    }
  }

  @Test
  void an_invalid_user_or_acl_is_rejected() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> EmbeddedTidelog.builder().superUser("a;User:b", "secret"));
    assertThatIllegalArgumentException()
        .isThrownBy(EmbeddedTidelog.builder().allow("a", "Publish", "Topic", "t")::start)
        .withMessageContainingAll("Unknown operation \"Publish\"", "WRITE");
  }
}
