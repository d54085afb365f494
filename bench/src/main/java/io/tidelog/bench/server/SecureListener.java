package io.tidelog.bench.server;

import io.tidelog.testkit.KafkaNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/**
 * A SASL_SSL listener with one PLAIN user, beside the plaintext listener that sets up the loads.
 *
 * @param keystore a PKCS12 file with a self-signed certificate for 127.0.0.1
 * @param port a free port
 */
public record SecureListener(Path keystore, int port) {
  /** The user that clients log in as. */
  public static final String USER = "bench";

  private static final String PASSWORD = Keystore.PASSWORD;
  private static final String MODULE =
      "org.apache.kafka.common.security.plain.PlainLoginModule required ";

  /** Creates the keystore in a directory. */
  public static Path createKeystore(Path directory) throws IOException, InterruptedException {
    Path keystore = directory.resolve("keystore.p12");
    String keytool = Path.of(System.getProperty("java.home"), "bin", "keytool").toString();
    Process process =
        new ProcessBuilder(
                keytool,
                "-genkeypair",
                "-keyalg",
                "EC",
                "-dname",
                "CN=bench",
                "-ext",
                "san=ip:127.0.0.1",
                "-keystore",
                keystore.toString(),
                "-storepass",
                PASSWORD)
            .redirectErrorStream(true)
            .start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    if (process.waitFor() != 0) {
      throw new IOException("keytool failed: " + output);
    }
    return keystore;
  }

  /** Adds this listener to a broker's settings. */
  public KafkaNode addTo(KafkaNode node) {
    Map<String, String> settings = new HashMap<>(node.settings());
    settings.merge("listeners", ",SASL_SSL://" + address(), String::concat);
    settings.merge("advertised.listeners", ",SASL_SSL://" + address(), String::concat);
    settings.put(
        "listener.security.protocol.map",
        "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_SSL:SASL_SSL");
    settings.putAll(new Keystore(keystore).keySettings());
    settings.put("sasl.enabled.mechanisms", "PLAIN");
    settings.put(
        "listener.name.sasl_ssl.plain.sasl.jaas.config",
        MODULE + "user_" + USER + "=\"" + PASSWORD + "\";");
    return node.with(settings);
  }

  /** The settings of a Java client that uses this listener. */
  public Map<String, Object> clientSettings() {
    return Map.of(
        "bootstrap.servers",
        address(),
        "security.protocol",
        "SASL_SSL",
        "ssl.truststore.type",
        "PKCS12",
        "ssl.truststore.location",
        keystore.toString(),
        "ssl.truststore.password",
        PASSWORD,
        "sasl.mechanism",
        "PLAIN",
        "sasl.jaas.config",
        MODULE + "username=\"" + USER + "\" password=\"" + PASSWORD + "\";");
  }

  private String address() {
    return "127.0.0.1:" + port;
  }
}
