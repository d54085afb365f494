package org.apache.kafka.common.utils.internals;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Properties;
import org.apache.kafka.common.metrics.Metrics;
import org.jspecify.annotations.NullMarked;

/**
 * Replaces Kafka's class, through which every client starts the JDK's MBean server to publish its
 * version. See decision 0011.
 */
@NullMarked
public final class AppInfoParser {
  private static final Properties BUILD = new Properties();

  static {
    try (InputStream file = Metrics.class.getResourceAsStream("/kafka/kafka-version.properties")) {
      BUILD.load(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private AppInfoParser() {}

  public static String getVersion() {
    return BUILD.getProperty("version", "unknown").strip();
  }

  public static String getCommitId() {
    return BUILD.getProperty("commitId", "unknown").strip();
  }

  public static void registerAppInfo(String prefix, String id, Metrics metrics, long nowMs) {}

  public static void unregisterAppInfo(String prefix, String id, Metrics metrics) {}
}
