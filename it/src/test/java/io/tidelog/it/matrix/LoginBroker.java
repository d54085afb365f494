package io.tidelog.it.matrix;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.cli.Tidelog;
import io.tidelog.it.matrix.LoginMethod.Credential;
import io.tidelog.testkit.ChildJvm;
import io.tidelog.testkit.KafkaNode;
import io.tidelog.testkit.Ports;
import io.tidelog.testkit.security.KeyServer;
import io.tidelog.testkit.security.TestAuthority;
import io.tidelog.testkit.security.TestKdc;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;

/**
 * A Tidelog or Kafka process with a listener for every {@link LoginMethod}, with its CA, key server
 * and KDC. Both brokers get the same settings file.
 */
final class LoginBroker implements AutoCloseable {
  private static final String USER = "alice";
  private static final String PASSWORD = "alice-secret";
  private static final String SECURITY = "org.apache.kafka.common.security.";
  private static final String OAUTH = SECURITY + "oauthbearer.";
  private static final String UNSIGNED = "UNSIGNED_";
  private static final String OTHER_SERVICE = "other";
  private static final List<String> SASL = List.of("SASL_PLAINTEXT", "SASL_SSL");
  private static final int START_SECONDS = 120;

  private final Path directory;
  private final Map<String, Integer> ports = new LinkedHashMap<>();
  private final KeyServer keys;
  private final TestKdc kdc;
  private Process process;
  private Admin admin;

  LoginBroker(Path directory) throws IOException {
    this.directory = directory;
    this.keys = new KeyServer();
    this.kdc = new TestKdc(directory.resolve("kdc"));
  }

  /** Starts the broker and creates the SCRAM user. */
  void start(boolean isKafka) throws Exception {
    writeCredentials();
    KafkaNode node = node();
    Path file = Files.writeString(directory.resolve("server.properties"), node.properties());
    List<String> command = ChildJvm.command("-Xmx384m", kerberosProperty());
    if (isKafka) {
      Process format = node.format(file).redirectErrorStream(true).start();
      String output = new String(format.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      assertThat(format.waitFor()).as(output).isZero();
      command.addAll(List.of(allowedUrlsProperty(), "kafka.Kafka", file.toString()));
    } else {
      command.addAll(List.of(Tidelog.class.getName(), "serve", file.toString()));
    }
    process =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve("broker.log").toFile())
            .start();
    admin = Admin.create(Map.of("bootstrap.servers", address("PLAINTEXT")));
    awaitReady();
    for (ScramMechanism mechanism :
        List.of(ScramMechanism.SCRAM_SHA_256, ScramMechanism.SCRAM_SHA_512)) {
      ScramCredentialInfo info = new ScramCredentialInfo(mechanism, 4_096);
      admin
          .alterUserScramCredentials(
              List.of(new UserScramCredentialUpsertion(USER, info, PASSWORD)))
          .all()
          .get();
    }
  }

  private void awaitReady() throws IOException, InterruptedException {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(START_SECONDS);
    while (true) {
      try {
        admin.describeCluster(new DescribeClusterOptions().timeoutMs(2_000)).nodes().get();
        return;
      } catch (ExecutionException notYet) {
        if (!process.isAlive() || System.nanoTime() - deadline > 0) {
          throw new IOException("the broker did not start:\n" + log(), notYet);
        }
      }
    }
  }

  private void writeCredentials() throws Exception {
    TestAuthority authority = new TestAuthority("CN=Login CA");
    Files.writeString(directory.resolve("ca.pem"), authority.certificatePem());
    authority.issue("CN=localhost").writeKeyStore(directory.resolve("broker.pem"), "PEM");
    authority.issue("CN=" + USER).writeKeyStore(directory.resolve("trusted.pem"), "PEM");
    // With the same issuer name, clients send it and only the signature gives it away.
    new TestAuthority("CN=Login CA")
        .issue("CN=" + USER)
        .writeKeyStore(directory.resolve("forged.pem"), "PEM");
    Files.writeString(directory.resolve("foreign.jwt"), keys.token(USER, Map.of("aud", "another")));
    kdc.keytab(OTHER_SERVICE + "/localhost");
  }

  private KafkaNode node() throws IOException {
    Map<String, String> settings = new HashMap<>(keys.brokerSettings());
    Map<String, String> protocols = new LinkedHashMap<>();
    protocols.put("PLAINTEXT", "PLAINTEXT");
    protocols.put("SSL", "SSL");
    for (String protocol : SASL) {
      protocols.put(protocol, protocol);
      String prefix = "listener.name." + protocol.toLowerCase(Locale.ROOT) + ".";
      settings.put(
          prefix + "plain.sasl.jaas.config",
          SECURITY + "plain.PlainLoginModule required user_%s=\"%s\";".formatted(USER, PASSWORD));
      for (String scram : List.of("scram-sha-256", "scram-sha-512")) {
        settings.put(
            prefix + scram + ".sasl.jaas.config", SECURITY + "scram.ScramLoginModule required;");
      }
      settings.put(prefix + "gssapi.sasl.jaas.config", kdc.jaas(TestKdc.BROKER));
      settings.put(
          prefix + "oauthbearer.sasl.jaas.config", OAUTH + "OAuthBearerLoginModule required;");
      settings.put(
          prefix + "oauthbearer.sasl.server.callback.handler.class",
          OAUTH + "OAuthBearerValidatorCallbackHandler");

      protocols.put(UNSIGNED + protocol, protocol);
      prefix = "listener.name." + (UNSIGNED + protocol).toLowerCase(Locale.ROOT) + ".";
      settings.put(prefix + "sasl.enabled.mechanisms", "OAUTHBEARER");
      settings.put(
          prefix + "oauthbearer.sasl.jaas.config",
          OAUTH + "OAuthBearerLoginModule required unsecuredLoginStringClaim_sub=\"broker\";");
      settings.put(
          prefix + "oauthbearer.sasl.server.callback.handler.class",
          OAUTH + "internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler");
    }
    for (String name : protocols.keySet()) {
      ports.put(name, Ports.free());
    }
    String listeners = join(ports, "%s://127.0.0.1:%s");
    int controllerPort = Ports.free();
    protocols.put("CONTROLLER", "PLAINTEXT");
    settings.put("listeners", listeners + ",CONTROLLER://127.0.0.1:" + controllerPort);
    // Kerberos derives the broker's principal from the advertised host.
    settings.put("advertised.listeners", join(ports, "%s://localhost:%s"));
    settings.put("listener.security.protocol.map", join(protocols, "%s:%s"));
    settings.put("sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER,GSSAPI");
    settings.put("sasl.kerberos.service.name", "kafka");
    settings.put("ssl.keystore.type", "PEM");
    settings.put("ssl.keystore.location", file("broker.pem"));
    settings.put("ssl.truststore.type", "PEM");
    settings.put("ssl.truststore.location", file("ca.pem"));
    settings.put("listener.name.ssl.ssl.client.auth", "required");
    settings.put("num.network.threads", "1");
    settings.put("offsets.topic.num.partitions", "1");
    settings.put("group.initial.rebalance.delay.ms", "0");
    return KafkaNode.on(
            ChildJvm.java(),
            System.getProperty("java.class.path"),
            directory.resolve("data"),
            ports.get("PLAINTEXT"),
            controllerPort)
        .with(settings);
  }

  private static String join(Map<String, ?> map, String format) {
    return map.entrySet().stream()
        .map(entry -> format.formatted(entry.getKey(), entry.getValue()))
        .collect(Collectors.joining(","));
  }

  /**
   * A login, with the right credential or with one that only the broker can find wrong: another
   * password, a token for another audience or without a signature, a ticket for another service, or
   * a forged certificate.
   */
  LoginAttempt attempt(String name, LoginMethod method, boolean isRight) throws IOException {
    Credential credential = method.credential();
    String secret = isRight ? PASSWORD : "wrong-secret";
    String identity = null;
    String service = isRight ? "kafka" : OTHER_SERVICE;
    Map<String, String> rd = new TreeMap<>(Map.of("broker.address.family", "v4"));
    Map<String, String> java = new TreeMap<>();
    for (Map<String, String> configs : List.of(rd, java)) {
      configs.put("security.protocol", method.protocol());
      configs.compute("sasl.mechanism", (key, none) -> credential.mechanism);
    }
    rd.put("ssl.ca.location", file("ca.pem"));
    rd.put("ssl.endpoint.identification.algorithm", "https");
    java.put("ssl.truststore.type", "PEM");
    java.put("ssl.truststore.location", file("ca.pem"));
    switch (credential) {
      case PLAIN, SCRAM_256, SCRAM_512 -> {
        rd.put("sasl.username", USER);
        rd.put("sasl.password", secret);
        String module = credential == Credential.PLAIN ? "plain.Plain" : "scram.Scram";
        java.put(
            "sasl.jaas.config",
            "%s%sLoginModule required username=\"%s\" password=\"%s\";"
                .formatted(SECURITY, module, USER, secret));
      }
      case SIGNED_TOKEN -> {
        secret = isRight ? keys.token(USER) : Files.readString(directory.resolve("foreign.jwt"));
        // The Java client shares one login between configs that have the same JAAS line.
        java.put(
            "sasl.jaas.config",
            OAUTH + "OAuthBearerLoginModule required attempt=\"" + name + "\";");
        java.put("sasl.login.callback.handler.class", OAUTH + "OAuthBearerLoginCallbackHandler");
        java.put(
            "sasl.oauthbearer.token.endpoint.url", isRight ? keys.tokenUrl() : foreignTokenUrl());
        java.put("sasl.oauthbearer.client.credentials.client.id", USER);
        java.put("sasl.oauthbearer.client.credentials.client.secret", KeyServer.CLIENT_SECRET);
      }
      case UNSIGNED_TOKEN -> {
        rd.put("enable.sasl.oauthbearer.unsecure.jwt", "true");
        rd.put("sasl.oauthbearer.config", "principal=" + USER);
      }
      case KERBEROS -> {
        secret = service;
        rd.put("sasl.kerberos.service.name", service);
        // No kinit: MIT's library gets the ticket from KRB5_CLIENT_KTNAME.
        rd.put("sasl.kerberos.min.time.before.relogin", "0");
        java.put(
            "sasl.jaas.config",
            kdc.jaas(USER).replace("serviceName=kafka", "serviceName=" + service));
      }
      case CERTIFICATE -> {
        identity = file(isRight ? "trusted.pem" : "forged.pem");
        rd.put("ssl.certificate.location", identity);
        rd.put("ssl.key.location", identity);
        java.put("ssl.keystore.type", "PEM");
        java.put("ssl.keystore.location", identity);
      }
    }
    boolean isUnsignedListener = credential == Credential.UNSIGNED_TOKEN && isRight;
    return new LoginAttempt(
        name,
        name,
        address((isUnsignedListener ? UNSIGNED : "") + method.protocol()),
        method.protocol(),
        credential.mechanism,
        USER,
        secret,
        file("ca.pem"),
        identity,
        identity,
        rd,
        java);
  }

  /** The variables that point MIT's Kerberos library at the KDC and the user's keytab. */
  Map<String, String> kerberosEnvironment() throws IOException {
    return Map.of(
        "KRB5_CONFIG", kdc.krb5Conf().toString(),
        "KRB5_CLIENT_KTNAME", kdc.keytab(USER).toString(),
        "KRB5CCNAME", "FILE:" + file("tickets"));
  }

  String kerberosProperty() {
    return "-Djava.security.krb5.conf=" + kdc.krb5Conf();
  }

  /** Kafka fetches keys and tokens only from URLs that this property names. */
  String allowedUrlsProperty() {
    return "-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls="
        + String.join(",", keys.jwksUrl(), keys.tokenUrl(), foreignTokenUrl());
  }

  private String foreignTokenUrl() {
    return "file:" + file("foreign.jwt");
  }

  String address(String listener) {
    return "localhost:" + ports.get(listener);
  }

  /** A client on the listener that needs no login. */
  Admin admin() {
    return admin;
  }

  String file(String name) {
    return directory.resolve(name).toString();
  }

  /** The broker's output, without stack frames. */
  String log() throws IOException {
    return Files.readString(directory.resolve("broker.log")).replaceAll("(?m)^\\s+at .*\\n", "");
  }

  @Override
  public void close() throws IOException {
    if (process != null) {
      admin.close(Duration.ZERO);
      process.destroyForcibly().onExit().join();
    }
    keys.close();
    kdc.close();
  }
}
