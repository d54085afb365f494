package io.tidelog.cluster.controller;

import static org.apache.kafka.clients.admin.ScramMechanism.SCRAM_SHA_256;
import static org.apache.kafka.clients.admin.ScramMechanism.SCRAM_SHA_512;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.broker.Broker;
import io.tidelog.cluster.TestCluster;
import io.tidelog.testkit.Ports;
import io.tidelog.testkit.kafka.TestClients;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialAlteration;
import org.apache.kafka.clients.admin.UserScramCredentialDeletion;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.security.token.delegation.DelegationToken;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What ends with a SCRAM user, on a single node and in a cluster. */
class DeletedUserTest {
  private static final String MODULE =
      "org.apache.kafka.common.security.scram.ScramLoginModule required";

  /** Shorter than a fetch waits, so that only a closed connection can end a poll. */
  private static final Duration PATIENCE = Duration.ofSeconds(20);

  @TempDir Path root;
  private String forUsers;

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void its_connections_and_tokens_end_with_its_last_credential(boolean isCluster) throws Exception {
    forUsers = "127.0.0.1:" + Ports.free();
    try (TestCluster cluster = new TestCluster(root, 1, Map.of())) {
      Broker broker = cluster.start(1, settings(cluster, isCluster));
      assertThat(broker.internals().node().cluster().isPresent()).isEqualTo(isCluster);
      try (Admin admin = Admin.create(Map.of("bootstrap.servers", cluster.address(1)));
          var producer = TestClients.producer(cluster.address(1))) {
        admin.createTopics(List.of(new NewTopic("payroll", 1, (short) 1))).all().get();
        alter(admin, password("bob", SCRAM_SHA_256, "old"));
        alter(admin, password("bob", SCRAM_SHA_512, "old"));
        alter(admin, password("carol", SCRAM_SHA_256, "old"));
        DelegationToken bobs = tokenOf("bob");
        DelegationToken carols = tokenOf("carol");
        var bob = reader(login("bob", "old", false));
        var worker = reader(login(bobs));
        var carol = reader(login("carol", "old", false));
        try {
          producer.send(new ProducerRecord<>("payroll", "first")).get();
          assertAllRead("first", List.of(bob, worker, carol));

          alter(admin, password("carol", SCRAM_SHA_256, "new"));
          alter(admin, new UserScramCredentialDeletion("bob", SCRAM_SHA_256));
          producer.send(new ProducerRecord<>("payroll", "second")).get();
          assertAllRead("second", List.of(bob, worker, carol));

          alter(admin, new UserScramCredentialDeletion("bob", SCRAM_SHA_512));
          assertThat(broker.internals().node().cache().image().delegationTokens().tokens())
              .containsOnlyKeys(carols.tokenInfo().tokenId());
          for (var revoked : List.of(bob, worker)) {
            assertThatThrownBy(() -> revoked.poll(PATIENCE))
                .isInstanceOf(SaslAuthenticationException.class);
          }
          producer.send(new ProducerRecord<>("payroll", "third")).get();
          assertAllRead("third", List.of(carol));
        } finally {
          // A revoked consumer may report its failed login once more.
          for (var reader : List.of(bob, worker, carol)) {
            Utils.closeQuietly(() -> reader.close(CloseOptions.timeout(Duration.ZERO)), "a reader");
          }
        }
      }
    }
  }

  private Map<String, String> settings(TestCluster cluster, boolean isCluster) {
    Map<String, String> settings = isCluster ? cluster.settingsOf(1) : new HashMap<>();
    String ofBroker = "PLAINTEXT://" + cluster.address(1) + ",SASL_PLAINTEXT://" + forUsers;
    settings.put("log.dirs", cluster.directory(1).toString());
    settings.put("advertised.listeners", ofBroker);
    settings.put(
        "listeners", ofBroker + (isCluster ? ",CONTROLLER://" + cluster.controllerAddress(1) : ""));
    settings.put(
        "listener.security.protocol.map",
        "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT");
    settings.put("sasl.enabled.mechanisms", "SCRAM-SHA-256");
    settings.put("listener.name.sasl_plaintext.scram-sha-256.sasl.jaas.config", MODULE + ";");
    settings.put("connection.failed.authentication.delay.ms", "0");
    settings.put("delegation.token.secret.key", "key");
    return settings;
  }

  private static UserScramCredentialUpsertion password(
      String user, ScramMechanism mechanism, String password) {
    return new UserScramCredentialUpsertion(
        user, new ScramCredentialInfo(mechanism, 4096), password);
  }

  private static void alter(Admin admin, UserScramCredentialAlteration change) throws Exception {
    admin.alterUserScramCredentials(List.of(change)).all().get();
  }

  private DelegationToken tokenOf(String user) throws Exception {
    try (Admin owner = Admin.create(login(user, "old", false))) {
      return owner.createDelegationToken().delegationToken().get();
    }
  }

  private Map<String, Object> login(DelegationToken token) {
    return login(token.tokenInfo().tokenId(), token.hmacAsBase64String(), true);
  }

  private Map<String, Object> login(String name, String password, boolean isToken) {
    return Map.of(
        "bootstrap.servers",
        forUsers,
        "security.protocol",
        "SASL_PLAINTEXT",
        "sasl.mechanism",
        "SCRAM-SHA-256",
        "sasl.jaas.config",
        "%s username=\"%s\" password=\"%s\" tokenauth=\"%s\";"
            .formatted(MODULE, name, password, isToken));
  }

  private static KafkaConsumer<String, String> reader(Map<String, Object> login) {
    Map<String, Object> settings = new HashMap<>(login);
    settings.put("fetch.max.wait.ms", 28_000);
    KafkaConsumer<String, String> consumer = TestClients.consumer(settings);
    TopicPartition partition = new TopicPartition("payroll", 0);
    consumer.assign(List.of(partition));
    consumer.seek(partition, 0);
    return consumer;
  }

  /** Each reader then has a fetch waiting. */
  private static void assertAllRead(String value, List<KafkaConsumer<String, String>> readers) {
    for (var reader : readers) {
      assertThat(reader.poll(PATIENCE)).extracting(ConsumerRecord::value).containsExactly(value);
    }
  }
}
