package io.tidelog.broker.node;

import java.io.IOException;
import java.io.InputStream;
import java.security.CodeSource;
import java.util.Properties;
import org.apache.kafka.common.config.ConfigException;

/**
 * Checks the version of kafka-clients. The broker uses its internal classes, which change with
 * every minor release, so another version would fail later with a linkage error.
 */
final class KafkaClientsVersion {
  static final String REQUIRED = "4.4.0";

  private KafkaClientsVersion() {}

  /**
   * @throws IllegalStateException if the class path has another minor release
   */
  static void require() {
    // The usual case needs no file to be read.
    CodeSource source = ConfigException.class.getProtectionDomain().getCodeSource();
    if (source != null
        && source.getLocation() != null
        && source.getLocation().getPath().endsWith("/kafka-clients-" + REQUIRED + ".jar")) {
      return;
    }
    String found = readVersion();
    if (found != null && !found.startsWith(REQUIRED.substring(0, REQUIRED.lastIndexOf('.') + 1))) {
      throw new IllegalStateException(
          ("tidelog-broker needs kafka-clients %s, but the class path has %s. Use the artifact"
                  + " io.tidelog:tidelog-embedded, which works beside any version of kafka-clients.")
              .formatted(REQUIRED, found));
    }
  }

  /** Null if a repackaged jar does not say. */
  private static String readVersion() {
    try (InputStream in =
        ConfigException.class.getResourceAsStream("/kafka/kafka-version.properties")) {
      Properties properties = new Properties();
      if (in != null) {
        properties.load(in);
      }
      return properties.getProperty("version");
    } catch (IOException unreadable) {
      return null;
    }
  }
}
