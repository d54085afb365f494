package io.tidelog.config;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.ConfigKey;
import org.apache.kafka.common.config.ConfigDef.Importance;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.InvalidRegularExpression;
import org.apache.kafka.common.errors.InvalidRequestException;

/**
 * The configs of client metrics subscriptions (KIP-714). They are stored and described, but the
 * broker does not collect client metrics.
 */
public final class ClientMetrics {
  private static final String INTERVAL = "interval.ms";
  private static final String MATCH = "match";
  private static final int MIN_INTERVAL_MS = 100;
  private static final int MAX_INTERVAL_MS = 3_600_000;
  private static final Set<String> MATCHABLE =
      Set.of(
          "client_instance_id",
          "client_id",
          "client_software_name",
          "client_software_version",
          "client_source_address",
          "client_source_port");

  private static final ConfigDef DEFINITION =
      new ConfigDef()
          .define(
              "metrics",
              ConfigDef.Type.LIST,
              List.of(),
              Importance.MEDIUM,
              "Prefixes of the names of the metrics to report")
          .define(
              INTERVAL,
              ConfigDef.Type.INT,
              300_000,
              Importance.MEDIUM,
              "Milliseconds between reports")
          .define(
              MATCH,
              ConfigDef.Type.LIST,
              List.of(),
              Importance.MEDIUM,
              "Which clients report: entries such as client_id=REGEX, all of which must match");

  private ClientMetrics() {}

  /** All keys by name. */
  public static Map<String, ConfigKey> keys() {
    return DEFINITION.configKeys();
  }

  /** A subscription as a config resource. */
  public static ConfigResource resource(String name) {
    return new ConfigResource(ConfigResource.Type.CLIENT_METRICS, name);
  }

  /**
   * Validates the configs that a subscription would have.
   *
   * @throws InvalidRequestException if it has no name, a config is unknown or a value out of its
   *     bounds
   */
  static void check(String name, Map<String, String> wanted) {
    if (name.isEmpty()) {
      throw new InvalidRequestException("Subscription name can't be empty");
    }
    for (String config : wanted.keySet()) {
      if (!keys().containsKey(config)) {
        throw new InvalidRequestException("Unknown client metrics configuration: " + config);
      }
    }
    try {
      Map<String, Object> parsed = DEFINITION.parse(wanted);
      checkInterval((Integer) parsed.get(INTERVAL));
      ((List<?>) parsed.get(MATCH)).forEach(item -> checkMatch(item.toString()));
    } catch (ConfigException e) {
      throw new InvalidConfigurationException(e.getMessage(), e);
    }
  }

  private static void checkInterval(int intervalMs) {
    if (intervalMs < MIN_INTERVAL_MS || intervalMs > MAX_INTERVAL_MS) {
      throw new InvalidRequestException(
          "Invalid value %d for %s, interval must be between %d and %d (1 hour)"
              .formatted(intervalMs, INTERVAL, MIN_INTERVAL_MS, MAX_INTERVAL_MS));
    }
  }

  private static void checkMatch(String item) {
    String[] parts = item.split("=", -1);
    try {
      if (parts.length == 2 && MATCHABLE.contains(parts[0].trim())) {
        // Kafka gives these patterns Java's syntax. This broker never matches them.
        ClientPattern.check(parts[1]);
        Pattern unused = Pattern.compile(parts[1].trim());
        return;
      }
    } catch (InvalidRegularExpression e) {
      throw new InvalidConfigurationException(
          "Illegal client matching pattern. " + e.getMessage(), e);
    } catch (PatternSyntaxException e) {
      throw new InvalidConfigurationException("Illegal client matching pattern: " + item, e);
    }
    throw new InvalidConfigurationException("Illegal client matching pattern: " + item);
  }
}
