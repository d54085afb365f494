package io.tidelog.broker;

import io.tidelog.broker.node.InvalidSetting;
import io.tidelog.broker.node.NodeSettings;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Properties;

/**
 * The settings of a broker, under the names of Kafka's {@code server.properties}. Immutable, and
 * validated as a whole when created. No setting is required; {@code
 * docs/reference/configuration.md} lists them all.
 *
 * <p>An empty value is a value, as in Kafka: {@code log.cleanup.policy=} keeps all records.
 */
public final class BrokerSettings {
  private final NodeSettings parsed;

  private BrokerSettings(Map<String, String> given) {
    this(given, Map.of());
  }

  private BrokerSettings(Map<String, String> given, Map<String, String> origins) {
    parsed = new NodeSettings(given, origins);
  }

  /** All defaults. */
  public static BrokerSettings defaults() {
    return new BrokerSettings(Map.of());
  }

  /**
   * Settings with these values.
   *
   * @throws InvalidSettingException if a value is invalid, or asks for security or replication that
   *     is not supported
   */
  public static BrokerSettings of(Map<String, String> values) {
    return new BrokerSettings(values);
  }

  /**
   * Like {@link #of(Map)}. Errors and warnings say where a setting was given.
   *
   * @param origins by setting name, a text such as "server.properties line 3"
   */
  public static BrokerSettings of(Map<String, String> values, Map<String, String> origins) {
    try {
      return new BrokerSettings(values, origins);
    } catch (InvalidSettingException e) {
      // Kafka's own classes word some of the messages, so the setting is found by its name.
      for (String word : e.getMessage().split("[^\\w.-]+", -1)) {
        if (origins.containsKey(word)) {
          throw InvalidSetting.withCause(
              InvalidSetting.of(e.error(), origins.get(word) + ": " + e.getMessage()), e);
        }
      }
      throw e;
    }
  }

  /** Like {@link #of(Map)}, from the contents of a properties file. */
  public static BrokerSettings of(Properties values) {
    Map<String, String> map = new HashMap<>();
    values.stringPropertyNames().forEach(name -> map.put(name, values.getProperty(name)));
    return new BrokerSettings(map);
  }

  /** Settings for an embedded broker: this data directory and any free loopback port. */
  public static BrokerSettings embedded(Path dataDirectory) {
    return of(Map.of("log.dir", dataDirectory.toString(), "listeners", "PLAINTEXT://127.0.0.1:0"));
  }

  /** A copy with one setting added or replaced. */
  public BrokerSettings with(String name, String value) {
    Map<String, String> more = new HashMap<>(explicit());
    more.put(name, value);
    return new BrokerSettings(more);
  }

  /**
   * The given names that are unknown or not supported, sorted. A setting that asks for what the
   * broker does anyway is not listed.
   */
  public List<String> withoutEffect() {
    return parsed.withoutEffect();
  }

  /** The given settings by name, without defaults. */
  public Map<String, String> explicit() {
    return parsed.explicit();
  }

  /** log.dirs, or log.dir. */
  public List<Path> dataDirectories() {
    return parsed.dataDirectories();
  }

  /** node.id, or broker.id; empty if the data directory decides. */
  public OptionalInt nodeId() {
    return parsed.nodeId();
  }

  /** Internal: the settings as the wiring reads them. */
  public NodeSettings parsed() {
    return parsed;
  }
}
