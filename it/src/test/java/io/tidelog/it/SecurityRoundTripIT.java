package io.tidelog.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.testkit.ChildJvm;
import io.tidelog.testkit.KafkaNode;
import io.tidelog.testkit.Ports;
import io.tidelog.testkit.kafka.TestClients;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.token.delegation.DelegationToken;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * ACLs, SCRAM credentials, delegation tokens and quotas move with the directory, in both
 * directions.
 */
@Tag("long")
class SecurityRoundTripIT {
  private static final String PASSWORD = "password";
  private static final double BYTES_PER_SECOND = 10_000;

  @TempDir Path directory;
  private int plainPort;
  private int saslPort;

  @Test
  @Timeout(value = 10, unit = TimeUnit.MINUTES)
  void each_broker_enforces_what_the_other_has_stored() throws Exception {
    Path data = directory.resolve("data");
    Map<String, String> settings = settings(data);
    KafkaProcess.format(data, settings);

    DelegationToken fromKafka;
    try (KafkaProcess kafka = KafkaProcess.start(data, settings, plainPort)) {
      try (Admin admin = superUser()) {
        admin
            .createTopics(
                Stream.of("anna", "ben", "revoked", "secret")
                    .map(name -> new NewTopic(name, 1, (short) 1))
                    .toList())
            .all()
            .get();
        admin.createAcls(List.of(mayWrite("anna", "revoked"))).all().get();
        fromKafka = addUser(admin, "anna");
      }
      kafka.stop();
    }

    DelegationToken fromTidelog;
    try (Broker tidelog = Broker.start(BrokerSettings.of(settings));
        Admin admin = superUser()) {
      assertThat(tidelog.port()).isEqualTo(plainPort);
      produce(login("anna", PASSWORD, false), "revoked", 1);
      assertEnforced("anna", fromKafka);
      assertThat(admin.deleteAcls(List.of(mayWrite("anna", "revoked").toFilter())).all().get())
          .hasSize(1);
      fromTidelog = addUser(admin, "ben");
    }

    try (KafkaProcess kafka = KafkaProcess.start(data, settings, plainPort)) {
      assertEnforced("ben", fromTidelog);
      assertThatThrownBy(() -> produce(login("anna", PASSWORD, false), "revoked", 1))
          .hasCauseInstanceOf(TopicAuthorizationException.class);
      assertEnforced("anna", fromKafka);
      kafka.stop();
    }
  }

  /** One settings file for both brokers. */
  private Map<String, String> settings(Path data) throws IOException {
    plainPort = Ports.free();
    saslPort = Ports.free();
    int controllerPort = Ports.free();
    String listeners =
        "PLAINTEXT://127.0.0.1:" + plainPort + ",SASL_PLAINTEXT://127.0.0.1:" + saslPort;
    Map<String, String> settings = new HashMap<>(KafkaProcess.quick());
    settings.put("listeners", listeners + ",CONTROLLER://127.0.0.1:" + controllerPort);
    settings.put("advertised.listeners", listeners);
    settings.put(
        "listener.security.protocol.map",
        "PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT");
    settings.put("sasl.enabled.mechanisms", "SCRAM-SHA-256");
    settings.put(
        "listener.name.sasl_plaintext.scram-sha-256.sasl.jaas.config",
        "org.apache.kafka.common.security.scram.ScramLoginModule required;");
    settings.put(
        "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
    settings.put("super.users", "User:ANONYMOUS");
    settings.put("delegation.token.secret.key", "token-secret");
    return KafkaNode.on(ChildJvm.java(), "", data, plainPort, controllerPort)
        .with(settings)
        .settings();
  }

  private Admin superUser() {
    return Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + plainPort));
  }

  private static AclBinding mayWrite(String user, String topic) {
    return new AclBinding(
        new ResourcePattern(ResourceType.TOPIC, topic, PatternType.LITERAL),
        new AccessControlEntry("User:" + user, "*", AclOperation.WRITE, AclPermissionType.ALLOW));
  }

  /** Gives the user a password, a quota, a token, and the right to write the topic of its name. */
  private DelegationToken addUser(Admin admin, String user) throws Exception {
    admin.createAcls(List.of(mayWrite(user, user))).all().get();
    ClientQuotaAlteration.Op rate =
        new ClientQuotaAlteration.Op("producer_byte_rate", BYTES_PER_SECOND);
    admin
        .alterClientQuotas(
            List.of(
                new ClientQuotaAlteration(
                    new ClientQuotaEntity(Map.of(ClientQuotaEntity.USER, user)), List.of(rate))))
        .all()
        .get();
    ScramCredentialInfo scram = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 4096);
    admin
        .alterUserScramCredentials(List.of(new UserScramCredentialUpsertion(user, scram, PASSWORD)))
        .all()
        .get();
    // Kafka's broker learns of the credential after the response.
    return Awaitility.await()
        .atMost(1, TimeUnit.MINUTES)
        .ignoreExceptions()
        .until(
            () -> {
              try (Admin self = Admin.create(login(user, PASSWORD, false))) {
                return self.createDelegationToken().delegationToken().get();
              }
            },
            Objects::nonNull);
  }

  private void assertEnforced(String user, DelegationToken token) throws Exception {
    Map<String, Object> withPassword = login(user, PASSWORD, false);
    Map<String, Object> withToken =
        login(token.tokenInfo().tokenId(), token.hmacAsBase64String(), true);
    for (Map<String, Object> client : List.of(withPassword, withToken)) {
      assertThat(produce(client, user, 1)).as("throttle time within the quota").isZero();
      assertThatThrownBy(() -> produce(client, "secret", 1))
          .hasCauseInstanceOf(TopicAuthorizationException.class);
    }
    assertThatThrownBy(() -> produce(login(user, "wrong", false), user, 1))
        .hasCauseInstanceOf(SaslAuthenticationException.class);
    assertThat(produce(withPassword, user, 900_000))
        .as("throttle time beyond the quota")
        .isPositive();
  }

  private Map<String, Object> login(String user, String password, boolean isToken) {
    return Map.of(
        "bootstrap.servers",
        "127.0.0.1:" + saslPort,
        "security.protocol",
        "SASL_PLAINTEXT",
        "sasl.mechanism",
        "SCRAM-SHA-256",
        "sasl.jaas.config",
        "org.apache.kafka.common.security.scram.ScramLoginModule required username=\"%s\" password=\"%s\" tokenauth=\"%s\";"
            .formatted(user, password, isToken));
  }

  /** Sends one record, and returns the throttle time that the broker reported. */
  private static double produce(Map<String, Object> client, String topic, int bytes)
      throws Exception {
    try (KafkaProducer<byte[], byte[]> producer = TestClients.bytesProducer(client)) {
      producer.send(new ProducerRecord<>(topic, new byte[bytes])).get();
      return producer.metrics().values().stream()
          .filter(metric -> metric.metricName().name().equals("produce-throttle-time-max"))
          .mapToDouble(metric -> (Double) metric.metricValue())
          .findFirst()
          .orElseThrow();
    }
  }
}
