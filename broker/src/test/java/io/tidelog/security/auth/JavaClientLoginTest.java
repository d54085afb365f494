package io.tidelog.security.auth;

import static io.tidelog.net.SaslRequests.bearerToken;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.net.SaslRequests;
import io.tidelog.testkit.CapturedLog;
import io.tidelog.testkit.kafka.RawClient;
import io.tidelog.testkit.kafka.TestClients;
import io.tidelog.testkit.security.KeyServer;
import io.tidelog.testkit.security.TestAuthority;
import io.tidelog.testkit.security.TestAuthority.Identity;
import io.tidelog.testkit.security.TestKdc;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.DescribeConfigsOptions;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialDeletion;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.IllegalSaslStateException;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.SaslAuthenticateResponse;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Kafka's Java client against one broker with all four protocols and all five mechanisms. Only the
 * user alice may do anything, so a request that succeeds also proves the principal.
 */
class JavaClientLoginTest {
  private static final List<String> PROTOCOLS =
      List.of("PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL");
  private static final String ALLOWED_URLS = "org.apache.kafka.sasl.oauthbearer.allowed.urls";
  private static final String MODULES = "org.apache.kafka.common.security.";
  private static final String TOKEN_SECRET = "master-secret";
  private static final TestAuthority AUTHORITY = new TestAuthority("CN=Test CA");

  @TempDir static Path directory;
  private static KeyServer keys;
  private static TestKdc kdc;
  private static Broker broker;
  private static Admin admin;

  @BeforeAll
  static void start() throws Exception {
    keys = new KeyServer();
    kdc = new TestKdc(directory.resolve("kdc"));
    System.setProperty(ALLOWED_URLS, keys.jwksUrl() + "," + keys.tokenUrl());
    Identity identity = AUTHORITY.issue("CN=localhost");
    Map<String, String> settings = new HashMap<>(keys.brokerSettings());
    settings.put("log.dir", directory.resolve("data").toString());
    settings.put("listeners", String.join("://127.0.0.1:0,", PROTOCOLS) + "://127.0.0.1:0");
    settings.put(
        "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
    settings.put("super.users", "User:alice");
    settings.put("delegation.token.secret.key", TOKEN_SECRET);
    settings.put("ssl.keystore.type", "PKCS12");
    settings.put(
        "ssl.keystore.location",
        identity.writeKeyStore(directory.resolve("broker.p12"), "PKCS12").toString());
    settings.put("ssl.keystore.password", TestAuthority.PASSWORD);
    settings.put("listener.name.ssl.ssl.keystore.type", "JKS");
    settings.put(
        "listener.name.ssl.ssl.keystore.location",
        identity.writeKeyStore(directory.resolve("broker.jks"), "JKS").toString());
    settings.put("listener.name.ssl.ssl.key.password", TestAuthority.PASSWORD);
    settings.put("listener.name.ssl.ssl.client.auth", "required");
    settings.put("ssl.truststore.type", "PEM");
    settings.put(
        "ssl.truststore.location",
        AUTHORITY.writeTrustStore(directory.resolve("ca.pem"), "PEM").toString());
    settings.put("ssl.principal.mapping.rules", "RULE:^CN=(.*)$/$1/");
    settings.put("sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER,GSSAPI");
    for (String prefix : List.of("listener.name.sasl_plaintext.", "listener.name.sasl_ssl.")) {
      settings.put(prefix + "plain.sasl.jaas.config", SaslRequests.PLAIN_USERS);
      settings.put(prefix + "gssapi.sasl.jaas.config", kdc.jaas(TestKdc.BROKER));
    }
    settings.put("listener.name.sasl_ssl.scram-sha-512.connections.max.reauth.ms", "2000");
    BrokerSettings parsed = BrokerSettings.of(settings);
    assertThat(parsed.withoutEffect()).isEmpty();
    broker = Broker.start(parsed.with("plugin.password", "plugin-secret"));
    admin = Admin.create(client("SASL_PLAINTEXT", "PLAIN", "alice", "alice-secret"));
    setPassword("alice", ScramMechanism.SCRAM_SHA_256, "alice-secret");
    setPassword("alice", ScramMechanism.SCRAM_SHA_512, "alice-secret");
  }

  @AfterAll
  static void stop() throws Exception {
    System.clearProperty(ALLOWED_URLS);
    admin.close();
    broker.close();
    kdc.close();
    keys.close();
  }

  @ParameterizedTest
  @CsvSource({
    "SSL,",
    "SASL_PLAINTEXT, PLAIN",
    "SASL_PLAINTEXT, SCRAM-SHA-256",
    "SASL_PLAINTEXT, SCRAM-SHA-512",
    "SASL_PLAINTEXT, OAUTHBEARER",
    "SASL_PLAINTEXT, GSSAPI",
    "SASL_SSL, PLAIN",
    "SASL_SSL, SCRAM-SHA-256",
    "SASL_SSL, SCRAM-SHA-512",
    "SASL_SSL, OAUTHBEARER",
    "SASL_SSL, GSSAPI",
  })
  void a_client_logs_in_and_reads_what_it_wrote(String protocol, String mechanism)
      throws Exception {
    Map<String, Object> config = client(protocol, mechanism, "alice", "alice-secret");
    byte[] value = new byte[200_000];
    new Random(1).nextBytes(value);

    RecordMetadata written = produce(config, value);

    try (var consumer = TestClients.bytesConsumer(config)) {
      TopicPartition partition = new TopicPartition(written.topic(), written.partition());
      consumer.assign(List.of(partition));
      consumer.seek(partition, written.offset());
      List<byte[]> read = new ArrayList<>();
      while (read.isEmpty()) {
        consumer.poll(Duration.ofSeconds(1)).forEach(record -> read.add(record.value()));
      }
      assertThat(read.get(0)).isEqualTo(value);
      assertThat(consumer.partitionsFor(written.topic()).get(0).leader().port())
          .isEqualTo(address(protocol).getPort());
    }
  }

  @Test
  void another_user_and_a_plaintext_client_do_not_get_alices_rights() throws Exception {
    for (Map<String, Object> config :
        List.of(
            client("SASL_SSL", "PLAIN", "bob", "bob-secret"),
            client("PLAINTEXT", null, null, null))) {
      assertThatThrownBy(() -> produce(config, new byte[1]))
          .hasRootCauseInstanceOf(TopicAuthorizationException.class);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"PLAIN", "SCRAM-SHA-256"})
  void a_wrong_password_fails_at_once_and_is_not_logged(String mechanism) throws Exception {
    try (CapturedLog log = CapturedLog.start()) {
      assertRejected(client("SASL_SSL", mechanism, "alice", "guess-1"));

      assertThat(log.linesWith(mechanism + " authentication failed on listener SASL_SSL"))
          .isNotEmpty();
      assertThat(log.linesWith("guess-1")).isEmpty();
    }
  }

  @Test
  void a_change_of_a_scram_user_applies_when_it_is_acknowledged() throws Exception {
    Map<String, Object> first = client("SASL_PLAINTEXT", "SCRAM-SHA-256", "carol", "first");
    Map<String, Object> second = client("SASL_PLAINTEXT", "SCRAM-SHA-256", "carol", "second");
    setPassword("carol", ScramMechanism.SCRAM_SHA_256, "first");
    assertThat(nodeSeenBy(first).port()).isEqualTo(address("SASL_PLAINTEXT").getPort());

    setPassword("carol", ScramMechanism.SCRAM_SHA_256, "second");
    assertRejected(first);
    assertThat(nodeSeenBy(second)).isNotNull();

    admin
        .alterUserScramCredentials(
            List.of(new UserScramCredentialDeletion("carol", ScramMechanism.SCRAM_SHA_256)))
        .all()
        .get();
    assertRejected(second);
  }

  @Test
  void the_java_client_reauthenticates_before_its_session_ends() throws Exception {
    Map<String, Object> config = client("SASL_SSL", "SCRAM-SHA-512", "alice", "alice-secret");
    try (Admin client = Admin.create(config)) {
      while (metric(client, "successful-reauthentication-total") == 0) {
        client.describeCluster().clusterId().get();
        LockSupport.parkNanos(20_000_000);
      }
      assertThat(client.listTopics().names().get()).isNotNull();
      assertThat(metric(client, "failed-reauthentication-total")).isZero();
    }
  }

  private static double metric(Admin client, String name) {
    return client.metrics().entrySet().stream()
        .filter(metric -> metric.getKey().name().equals(name))
        .mapToDouble(metric -> (Double) metric.getValue().metricValue())
        .sum();
  }

  @Test
  void a_sasl_client_on_a_plaintext_listener_is_told_so() throws Exception {
    Map<String, Object> config = client("SASL_PLAINTEXT", "PLAIN", "alice", "alice-secret");
    config.put("bootstrap.servers", "localhost:" + address("PLAINTEXT").getPort());
    try (CapturedLog log = CapturedLog.start()) {
      assertThatThrownBy(() -> nodeSeenBy(config))
          .hasRootCauseInstanceOf(IllegalSaslStateException.class);

      assertThat(log.linesWith("listener PLAINTEXT expects PLAINTEXT without SASL")).hasSize(1);
    }
  }

  @Test
  void bad_tokens_are_rejected_and_not_logged() throws Exception {
    long now = Instant.now().getEpochSecond();
    List<String> tokens = new ArrayList<>();
    tokens.add(keys.token("alice", Map.of("iat", now - 7_200, "exp", now - 3_600)));
    tokens.add(keys.token("alice", Map.of("aud", "another-service")));
    tokens.add(keys.token("alice", Map.of("iss", "another-issuer")));
    tokens.add(KeyServer.unsignedToken("alice"));
    String[] alice = keys.token("alice").split("\\.", -1);
    tokens.add(alice[0] + "." + alice[1] + "." + keys.token("bob").split("\\.", -1)[2]);
    try (CapturedLog log = CapturedLog.start()) {
      assertThat(present(keys.token("alice")).sessionLifetimeMs()).isBetween(1L, 3_600_000L);
      for (String token : tokens) {
        assertThat(present(token).error())
            .as("token %d", tokens.indexOf(token))
            .isEqualTo(Errors.SASL_AUTHENTICATION_FAILED);
        assertThat(log.linesWith(token.split("\\.", -1)[1])).isEmpty();
      }
      assertThat(log.linesWith("rejected an OAUTHBEARER token: its audience")).hasSize(1);
    }
  }

  @Test
  void a_token_that_expired_within_the_clock_skew_gets_no_session_and_no_fatal_error()
      throws Exception {
    long now = Instant.now().getEpochSecond();
    String token = keys.token("alice", Map.of("iat", now - 60, "exp", now - 1));
    try (CapturedLog log = CapturedLog.start();
        RawClient client = RawClient.connect(address("SASL_PLAINTEXT"))) {
      client.call(SaslRequests.handshake("OAUTHBEARER", 1));
      client.send(SaslRequests.authenticate(bearerToken(token)));

      assertThat(client.isClosedByBroker()).isTrue();
      assertThat(log.linesAbout(client.localPort()))
          .singleElement()
          .asString()
          .contains("the token has expired");
    }
  }

  @Test
  void describe_configs_shows_no_secret() throws Exception {
    ConfigResource resource = new ConfigResource(ConfigResource.Type.BROKER, "1");
    Config config =
        admin
            .describeConfigs(List.of(resource), new DescribeConfigsOptions().includeSynonyms(true))
            .all()
            .get()
            .get(resource);

    assertThat(config.get("listener.name.sasl_ssl.plain.sasl.jaas.config").isSensitive()).isTrue();
    assertThat(config.get("listener.name.ssl.ssl.key.password").isSensitive()).isTrue();
    assertThat(config.get("listener.name.ssl.ssl.client.auth").value()).isEqualTo("required");
    List<String> shown = new ArrayList<>();
    for (ConfigEntry entry : config.entries()) {
      shown.add(entry.value());
      entry.synonyms().forEach(synonym -> shown.add(synonym.value()));
    }
    assertThat(shown.toString())
        .doesNotContain("alice-secret", TestAuthority.PASSWORD, TOKEN_SECRET, "plugin-secret");
  }

  /** The last response of an OAUTHBEARER exchange. */
  private static SaslAuthenticateResponse present(String token) throws Exception {
    try (RawClient client = RawClient.connect(address("SASL_PLAINTEXT"))) {
      SaslAuthenticateResponse response =
          SaslRequests.begin(client, "OAUTHBEARER", bearerToken(token));
      // RFC 7628: the server's error is a challenge that the client acknowledges.
      return response.saslAuthBytes().length == 0
          ? response
          : client.call(SaslRequests.authenticate("\1"), SaslAuthenticateResponse.class);
    }
  }

  private static void assertRejected(Map<String, Object> config) {
    assertThatThrownBy(() -> nodeSeenBy(config))
        .hasRootCauseInstanceOf(SaslAuthenticationException.class);
  }

  private static Node nodeSeenBy(Map<String, Object> config) throws Exception {
    try (Admin client = Admin.create(config)) {
      return client.describeCluster().nodes().get().iterator().next();
    }
  }

  private static RecordMetadata produce(Map<String, Object> config, byte[] value) throws Exception {
    Map<String, Object> plain = new HashMap<>(config);
    plain.put("enable.idempotence", "false");
    try (var producer = TestClients.bytesProducer(plain)) {
      return producer.send(new ProducerRecord<>("events", value)).get();
    }
  }

  private static void setPassword(String user, ScramMechanism mechanism, String password)
      throws Exception {
    admin
        .alterUserScramCredentials(
            List.of(
                new UserScramCredentialUpsertion(
                    user, new ScramCredentialInfo(mechanism, 4096), password)))
        .all()
        .get();
  }

  private static InetSocketAddress address(String protocol) {
    return broker.addresses().get(PROTOCOLS.indexOf(protocol));
  }

  private static Map<String, Object> client(
      String protocol, String mechanism, String user, String password) throws Exception {
    Map<String, Object> config = new HashMap<>();
    config.put("bootstrap.servers", "127.0.0.1:" + address(protocol).getPort());
    config.put("security.protocol", protocol);
    config.put("fetch.max.wait.ms", "10");
    config.put("ssl.truststore.type", "PEM");
    config.put("ssl.truststore.certificates", AUTHORITY.certificatePem());
    if (protocol.equals("SSL")) {
      Identity identity = AUTHORITY.issue("CN=" + user);
      config.put("ssl.keystore.type", "PEM");
      config.put("ssl.keystore.key", identity.keyPem());
      config.put("ssl.keystore.certificate.chain", identity.certificatePem());
    }
    if (mechanism == null) {
      return config;
    }
    config.put("sasl.mechanism", mechanism);
    String credentials = " required username=\"%s\" password=\"%s\";".formatted(user, password);
    config.put(
        "sasl.jaas.config",
        switch (mechanism) {
          case "PLAIN" -> MODULES + "plain.PlainLoginModule" + credentials;
          case "GSSAPI" -> kdc.jaas(user);
          case "OAUTHBEARER" -> MODULES + "oauthbearer.OAuthBearerLoginModule required;";
          default -> MODULES + "scram.ScramLoginModule" + credentials;
        });
    if (mechanism.equals("OAUTHBEARER")) {
      config.put(
          "sasl.login.callback.handler.class",
          MODULES + "oauthbearer.OAuthBearerLoginCallbackHandler");
      config.put("sasl.oauthbearer.token.endpoint.url", keys.tokenUrl());
      config.put("sasl.oauthbearer.client.credentials.client.id", user);
      config.put("sasl.oauthbearer.client.credentials.client.secret", KeyServer.CLIENT_SECRET);
    }
    return config;
  }
}
