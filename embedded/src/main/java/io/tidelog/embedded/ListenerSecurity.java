package io.tidelog.embedded;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Collectors;

/** Turns the builder's TLS and users into Kafka's settings, for the broker and for its clients. */
final class ListenerSecurity {
  private static final String PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule";
  private static final String SCRAM = "org.apache.kafka.common.security.scram.ScramLoginModule";

  /** A trust store holds no secret, but its format needs a password. */
  private static final String TRUST_STORE_PASSWORD = "changeit";

  private final Map<String, String> brokerTls = new HashMap<>();
  private final Map<String, String> clientTls = new HashMap<>();
  private final Map<String, String> passwords;

  /** The broker's key store. */
  record KeySource(Path file, char[] password) {
    static final KeySource SELF_SIGNED = new KeySource(null, null);
  }

  private ListenerSecurity(Map<String, String> passwords) {
    this.passwords = new LinkedHashMap<>(passwords);
  }

  /**
   * @param keys null without TLS
   * @param passwords by user; the first user is the default of clients
   * @param scratch receives the generated key store and the trust store
   */
  static ListenerSecurity prepare(KeySource keys, Map<String, String> passwords, Scratch scratch)
      throws IOException {
    ListenerSecurity security = new ListenerSecurity(passwords);
    if (keys != null) {
      Path directory = scratch.directory();
      security.useTls(
          keys.file() == null ? selfSigned(directory) : keys, directory.resolve("truststore.jks"));
    }
    return security;
  }

  static KeySource selfSigned(Path privateDirectory) throws IOException {
    char[] password = UUID.randomUUID().toString().toCharArray();
    return new KeySource(
        Files.write(privateDirectory.resolve("broker.p12"), IsolatedLoader.selfSigned(password)),
        password);
  }

  private void useTls(KeySource keys, Path trustStore) throws IOException {
    KeyStore keyStore = open(keys);
    try (OutputStream out = Files.newOutputStream(trustStore)) {
      certificatesOf(keyStore, keys.file()).store(out, TRUST_STORE_PASSWORD.toCharArray());
    } catch (GeneralSecurityException e) {
      throw new IOException("Cannot write the trust store " + trustStore, e);
    }
    brokerTls.put("ssl.keystore.location", keys.file().toString());
    brokerTls.put("ssl.keystore.type", keyStore.getType().toUpperCase(Locale.ROOT));
    brokerTls.put("ssl.keystore.password", new String(keys.password()));
    clientTls.put("ssl.truststore.location", trustStore.toString());
    clientTls.put("ssl.truststore.type", "JKS");
    clientTls.put("ssl.truststore.password", TRUST_STORE_PASSWORD);
  }

  private static KeyStore open(KeySource keys) {
    try {
      return KeyStore.getInstance(keys.file().toFile(), keys.password());
    } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
      throw new IllegalArgumentException(
          "Cannot open the key store " + keys.file() + " as PKCS12 or JKS: " + e.getMessage(), e);
    }
  }

  private static KeyStore certificatesOf(KeyStore keyStore, Path file)
      throws GeneralSecurityException, IOException {
    KeyStore trusted = KeyStore.getInstance("JKS");
    trusted.load(null, null);
    for (String alias : Collections.list(keyStore.aliases())) {
      Certificate[] chain = keyStore.getCertificateChain(alias);
      if (chain != null) {
        trusted.setCertificateEntry(alias, chain[chain.length - 1]);
      }
    }
    if (trusted.size() == 0) {
      throw new IllegalArgumentException("The key store " + file + " holds no private key.");
    }
    return trusted;
  }

  /** Rejects what the broker's settings or a JAAS line cannot carry. */
  static void checkLogin(String user, String password) {
    if (!user.matches("[!-~&&[^;*]]+")) {
      throw new IllegalArgumentException(
          "Invalid user name: expected printable ASCII without spaces, semicolons and asterisks.");
    }
    if (password.isEmpty() || password.chars().anyMatch(Character::isISOControl)) {
      throw new IllegalArgumentException(
          "Invalid password for user " + user + ": expected text without control characters.");
    }
  }

  String protocol() {
    if (passwords.isEmpty()) {
      return brokerTls.isEmpty() ? "PLAINTEXT" : "SSL";
    }
    return brokerTls.isEmpty() ? "SASL_PLAINTEXT" : "SASL_SSL";
  }

  /** The broker's security settings, in a new map. */
  Map<String, String> brokerSettings(List<String> superUsers, boolean hasAcls) {
    Map<String, String> settings = new HashMap<>(brokerTls);
    if (!passwords.isEmpty()) {
      StringBuilder plain = new StringBuilder(PLAIN + " required");
      passwords.forEach((user, password) ->
          plain.append(' ').append(quoted("user_" + user)).append('=').append(quoted(password)));
      String listener = "listener.name." + protocol().toLowerCase(Locale.ROOT);
      settings.put("sasl.enabled.mechanisms", "SCRAM-SHA-256,SCRAM-SHA-512,PLAIN");
      settings.put(listener + ".plain.sasl.jaas.config", plain + ";");
    }
    if (hasAcls || !superUsers.isEmpty()) {
      settings.put(
          "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
      settings.put(
          "super.users",
          superUsers.stream().map(user -> "User:" + user).collect(Collectors.joining(";")));
    }
    return settings;
  }

  Map<String, Object> clientProperties(String address) {
    if (!passwords.isEmpty()) {
      return clientProperties(address, passwords.keySet().iterator().next());
    }
    return withoutLogin(address);
  }

  Map<String, Object> clientProperties(String address, String user) {
    String password = passwords.get(user);
    if (password == null) {
      throw new IllegalArgumentException(
          "Unknown user " + user + ": the builder's users are " + passwords.keySet() + ".");
    }
    Map<String, Object> properties = withoutLogin(address);
    properties.put("sasl.mechanism", "SCRAM-SHA-256");
    properties.put(
        "sasl.jaas.config",
        SCRAM + " required username=" + quoted(user) + " password=" + quoted(password) + ";");
    return properties;
  }

  private Map<String, Object> withoutLogin(String address) {
    Map<String, Object> properties = new HashMap<>(clientTls);
    properties.put("bootstrap.servers", address);
    if (!protocol().equals("PLAINTEXT")) {
      properties.put("security.protocol", protocol());
    }
    return properties;
  }

  private static String quoted(String text) {
    return '"' + text.replace("\\", "\\\\").replace("\"", "\\\"") + '"';
  }
}
