package io.tidelog.security.auth;

import static io.tidelog.net.SaslRequests.bearerToken;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.broker.BrokerStartException;
import io.tidelog.broker.StartupError;
import io.tidelog.net.SaslRequests;
import io.tidelog.testkit.CapturedLog;
import io.tidelog.testkit.kafka.RawClient;
import io.tidelog.testkit.security.KeyServer;
import io.tidelog.testkit.security.TestAuthority;
import io.tidelog.testkit.security.TestAuthority.Identity;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import javax.security.auth.login.Configuration;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.SaslAuthenticateResponse;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What startup does with security settings that are wrong, dangerous or unusual. */
class SecuritySettingsTest {
  private static final String PREFIX = "listener.name.client.";
  private static final String JAAS_FILE = "java.security.auth.login.config";

  @TempDir static Path stores;
  @TempDir Path directory;

  @BeforeAll
  static void writeStores() throws Exception {
    TestAuthority authority = new TestAuthority("CN=Test CA");
    Identity identity = authority.issue("CN=localhost");
    identity.writeKeyStore(stores.resolve("key.jks"), "JKS");
    identity.writeKeyStore(stores.resolve("key.p12"), "PKCS12");
    authority.writeTrustStore(stores.resolve("trust.jks"), "JKS");
    new Identity(authority.issue("CN=other").key(), identity.certificate())
        .writeKeyStore(stores.resolve("mixed.jks"), "JKS");
    Files.writeString(stores.resolve("text"), "this is not a key store");
  }

  /** "~" stands for the listener's prefix, and "@" for the directory of the stores. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "ssl.keystore.location=@missing | ssl.keystore.location | missing does not exist",
        "~ssl.keystore.location=@text | ~ssl.keystore.location | ssl.keystore.type is JKS",
        "ssl.keystore.location=@trust.jks | ssl.keystore.location | no private key",
        "ssl.keystore.location=@mixed.jks | ssl.keystore.location | does not belong to the certificate",
        "ssl.keystore.location & ssl.keystore.password | ssl.keystore.location | needs a certificate",
        "ssl.keystore.password | ssl.keystore.location | password is not specified",
        "ssl.keystore.password=hunter2 | ssl.keystore.password | password is wrong",
        "ssl.keystore.location=@key.p12 & ssl.keystore.type=PKCS12 & ~ssl.keystore.password=hunter2 | ~ssl.keystore.password | password is wrong",
        "ssl.key.password=hunter2 | ssl.key.password | does not decrypt",
        "ssl.keystore.location & ssl.keystore.password & ssl.keystore.type=PEM & ssl.keystore.key=hunter2 & ssl.keystore.certificate.chain=x | ssl.keystore.key | No matching PRIVATE KEY",
        "ssl.truststore.location=@missing | ssl.truststore.location | does not exist",
        "ssl.truststore.location=@trust.jks & ssl.truststore.password=hunter2 | ssl.truststore.password | password is wrong",
        "ssl.client.auth=yes | ssl.client.auth | required",
        "ssl.enabled.protocols=TLSv9 | ssl.enabled.protocols | TLSv9",
        "ssl.cipher.suites=ROT13 | ssl.cipher.suites | ROT13",
        "ssl.protocol=TLSv9 | ssl.protocol | TLSv9",
        "ssl.principal.mapping.rules=RULE:broken | ssl.principal.mapping.rules | Invalid rule",
        "principal.builder.class=com.example.Missing | principal.builder.class | com.example.Missing",
        "principal.builder.class=java.lang.String | principal.builder.class | KafkaPrincipalBuilder",
        "sasl.enabled.mechanisms=scram-sha-512 | sasl.enabled.mechanisms | Write SCRAM-SHA-512",
        "~plain.sasl.jaas.config=a.Module required user_a=\"${env:hunter2}\"; | ~plain.sasl.jaas.config | no config provider",
        "sasl.enabled.mechanisms= | sasl.enabled.mechanisms | no mechanism",
        "sasl.enabled.mechanisms | ~gssapi.sasl.jaas.config | GSSAPI",
        "sasl.enabled.mechanisms=plain2 | sasl.enabled.mechanisms | SCRAM-SHA-256",
        "~plain.sasl.jaas.config | ~plain.sasl.jaas.config | no JAAS configuration",
        "~plain.sasl.jaas.config=a.Module required user_a=\"hunter2\" | ~plain.sasl.jaas.config | semi-colon",
        "~plain.sasl.jaas.config=a.Module required user_a=my hunter2; | ~plain.sasl.jaas.config | Value not specified",
        "~plain.sasl.jaas.config=a.Module hunter2; | ~plain.sasl.jaas.config | control flag",
        "~plain.sasl.jaas.config=a.Module required user_a=\"hunter2\"; | ~plain.sasl.jaas.config | a.Module",
        "~plain.sasl.server.callback.handler.class=java.lang.String | ~plain.sasl.server.callback.handler.class | AuthenticateCallbackHandler",
        "~plain.sasl.server.callback.handler.class=com.example.Missing | sasl.server.callback.handler.class | com.example.Missing",
        "sasl.enabled.mechanisms=OAUTHBEARER | sasl.oauthbearer.jwks.endpoint.url | verify signatures",
        "sasl.enabled.mechanisms=OAUTHBEARER & sasl.oauthbearer.jwks.endpoint.url=file:@missing | sasl.oauthbearer.jwks.endpoint.url | does not exist",
        "sasl.enabled.mechanisms=OAUTHBEARER & sasl.oauthbearer.jwt.validator.class=org.apache.kafka.common.security.oauthbearer.ClientJwtValidator | sasl.oauthbearer.jwt.validator.class | does not verify",
      })
  void a_wrong_setting_stops_startup_before_any_file_is_written(
      String changes, String setting, String cause) {
    assertStops(settings(changes), setting.replace("~", PREFIX), cause);
  }

  @Test
  void a_missing_store_logs_no_stack_trace() {
    try (CapturedLog log = CapturedLog.start()) {
      assertThatThrownBy(() -> Broker.start(settings("ssl.keystore.location=@missing")).close())
          .hasMessageContaining("does not exist or is not readable");
      assertThat(log.linesWith("NoSuchFileException")).isEmpty();
    }
  }

  @Test
  void super_users_separated_by_commas_cause_a_warning() throws Exception {
    BrokerSettings settings =
        settings(
            "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer"
                + " & super.users=User:admin,User:ops;User:CN=a,OU=b");
    try (CapturedLog log = CapturedLog.start()) {
      Broker.start(settings).close();
      assertThat(log.linesWith("separator is a semicolon")).hasSize(1);
    }
  }

  @Test
  void a_key_server_that_is_down_stops_startup() throws Exception {
    Map<String, String> values =
        new HashMap<>(settings("sasl.enabled.mechanisms=OAUTHBEARER").explicit());
    try (KeyServer stopped = new KeyServer()) {
      values.putAll(stopped.brokerSettings());
    }
    values.put("sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms", "100");

    assertStops(BrokerSettings.of(values), SignedTokens.JWKS_URL, "refused");
  }

  @Test
  void users_may_come_from_a_jaas_file_whose_syntax_errors_show_no_secret() throws Exception {
    Path file = directory.resolve("jaas.conf");
    BrokerSettings settings =
        settings("~plain.sasl.jaas.config & listener.security.protocol.map=CLIENT:SASL_PLAINTEXT");
    System.setProperty(JAAS_FILE, file.toString());
    try {
      Files.writeString(file, "KafkaServer {\n a.Module required user_a=my hunter2;\n};");
      Configuration.setConfiguration(null);
      assertStops(settings, file.toString(), "syntax error in line 2");

      Files.writeString(file, "client.KafkaServer { " + SaslRequests.PLAIN_USERS + " };");
      try (Broker broker = Broker.start(settings);
          RawClient client = RawClient.connect(broker.address())) {
        assertThat(SaslRequests.logIn(client, "bob").error()).isEqualTo(Errors.NONE);
      }
    } finally {
      System.clearProperty(JAAS_FILE);
      Configuration.setConfiguration(null);
    }
  }

  @Test
  void unsigned_tokens_need_kafkas_unsecured_validator_and_cause_a_warning() throws Exception {
    BrokerSettings settings =
        settings(
            "listener.security.protocol.map=CLIENT:SASL_PLAINTEXT & sasl.enabled.mechanisms=OAUTHBEARER"
                + " & ~oauthbearer.sasl.jaas.config=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required;"
                + " & ~oauthbearer.sasl.server.callback.handler.class=org.apache.kafka.common.security.oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler");
    try (CapturedLog log = CapturedLog.start();
        Broker broker = Broker.start(settings)) {
      assertThat(present(broker, KeyServer.unsignedToken("anyone")).sessionLifetimeMs())
          .isPositive();
      assertThat(log.linesWith("INSECURE")).hasSize(1);
    }
  }

  @Test
  void two_brokers_in_one_jvm_keep_their_own_users_and_keys() throws Exception {
    String both =
        "listener.security.protocol.map=CLIENT:SASL_PLAINTEXT & sasl.enabled.mechanisms=PLAIN,OAUTHBEARER";
    try (KeyServer firstKeys = new KeyServer();
        KeyServer secondKeys = new KeyServer()) {
      Map<String, String> first = new HashMap<>(settings(both).explicit());
      first.putAll(firstKeys.brokerSettings());
      Map<String, String> second = new HashMap<>(first);
      second.put("log.dir", directory.resolve("second").toString());
      second.put(
          PREFIX + "plain.sasl.jaas.config", SaslRequests.PLAIN_USERS.replace("bob", "dave"));
      second.put(
          SignedTokens.JWKS_URL,
          Files.writeString(directory.resolve("jwks"), secondKeys.jwks()).toUri().toString());
      try (Broker one = Broker.start(BrokerSettings.of(first));
          Broker two = Broker.start(BrokerSettings.of(second));
          RawClient bobAtOne = RawClient.connect(one.address());
          RawClient bobAtTwo = RawClient.connect(two.address())) {
        assertThat(SaslRequests.logIn(bobAtOne, "bob").error()).isEqualTo(Errors.NONE);
        assertThat(SaslRequests.logIn(bobAtTwo, "bob").error())
            .isEqualTo(Errors.SASL_AUTHENTICATION_FAILED);
        assertThat(present(one, firstKeys.token("a")).sessionLifetimeMs()).isPositive();
        assertThat(present(two, secondKeys.token("a")).sessionLifetimeMs()).isPositive();
        assertThat(present(two, firstKeys.token("a")).saslAuthBytes())
            .asString()
            .contains("invalid_token");
      }
    }
  }

  @Test
  void a_setting_for_a_listener_that_cannot_use_it_is_listed_as_without_effect() {
    BrokerSettings settings =
        settings(
            "listener.name.clinet.ssl.client.auth=required & ssl.client.auht=required & ~ssl.enabled.protocols=TLSv1.3");

    assertThat(settings.withoutEffect())
        .containsExactly("listener.name.clinet.ssl.client.auth", "ssl.client.auht");
  }

  private static SaslAuthenticateResponse present(Broker broker, String token) throws Exception {
    try (RawClient client = RawClient.connect(broker.address())) {
      return SaslRequests.begin(client, "OAUTHBEARER", bearerToken(token));
    }
  }

  private void assertStops(BrokerSettings settings, String setting, String cause) {
    try (CapturedLog log = CapturedLog.start()) {
      assertThatThrownBy(() -> Broker.start(settings).close())
          .isInstanceOfSatisfying(
              BrokerStartException.class,
              e -> {
                assertThat(e.error()).isEqualTo(StartupError.INVALID_SETTING);
                assertThat(e.getMessage())
                    .hasLineCount(1)
                    .contains("Listener CLIENT", setting, cause);
                StringWriter trace = new StringWriter();
                e.printStackTrace(new PrintWriter(trace));
                assertThat(trace.toString()).doesNotContain("hunter2", TestAuthority.PASSWORD);
              });
      assertThat(log.linesWith("hunter2")).isEmpty();
    }
    assertThat(directory.resolve("data")).doesNotExist();
  }

  /** A valid SASL_SSL listener, then changes: NAME=VALUE sets, and NAME alone removes. */
  private BrokerSettings settings(String changes) {
    Map<String, String> values = new HashMap<>();
    values.put("log.dir", directory.resolve("data").toString());
    values.put("listeners", "CLIENT://127.0.0.1:0");
    values.put("listener.security.protocol.map", "CLIENT:SASL_SSL");
    values.put("ssl.keystore.location", stores.resolve("key.jks").toString());
    values.put("ssl.keystore.password", TestAuthority.PASSWORD);
    values.put("sasl.enabled.mechanisms", "PLAIN");
    values.put(PREFIX + "plain.sasl.jaas.config", SaslRequests.PLAIN_USERS);
    for (String change : changes.split(" & ", -1)) {
      String[] pair = change.replace("~", PREFIX).replace("@", stores + "/").split("=", 2);
      values.compute(pair[0], (name, old) -> pair.length == 2 ? pair[1] : null);
    }
    return BrokerSettings.of(values);
  }
}
