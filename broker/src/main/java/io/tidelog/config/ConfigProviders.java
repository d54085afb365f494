package io.tidelog.config;

import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;

/**
 * Replaces references such as {@code ${env:NAME}} and {@code ${file:PATH:KEY}} with Kafka's config
 * providers.
 */
public final class ConfigProviders {
  /** The setting that lists the providers. Their own settings start with it and a dot. */
  public static final String SETTING = "config.providers";

  private static final Pattern REFERENCE = Pattern.compile("\\$\\{[^${}:]*+:[^}]*+}");

  private ConfigProviders() {}

  /** Whether a setting belongs to one of the listed providers. */
  public static boolean isForProvider(String name, Map<String, String> values) {
    for (String provider : values.getOrDefault(SETTING, "").split(",", -1)) {
      if (name.startsWith(SETTING + "." + provider.trim() + ".")) {
        return true;
      }
    }
    return false;
  }

  /** Whether the value holds a reference, to a provider that is configured or not. */
  public static boolean hasReference(String value) {
    return REFERENCE.matcher(value).find();
  }

  /**
   * The settings with all references replaced.
   *
   * @throws IllegalArgumentException if a provider fails or does not have a value
   */
  public static Map<String, String> resolve(Map<String, String> values) {
    Map<String, String> resolved = new TreeMap<>();
    try {
      new AbstractConfig(new ConfigDef(), values, false)
          .originals()
          .forEach((name, value) -> resolved.put(name, value.toString().trim()));
    } catch (KafkaException e) {
      String message = SETTING + " failed: " + Printable.of(String.valueOf(e.getMessage()));
      // Kafka's message names a provider's class if that cannot be loaded, and otherwise it has
      // run.
      boolean namesClass =
          values.entrySet().stream()
              .filter(each -> each.getKey().matches("config\\.providers\\.[^.]+\\.class"))
              .anyMatch(each -> String.valueOf(e.getMessage()).contains(each.getValue()));
      throw namesClass
          ? new IllegalArgumentException(message, e)
          : new NotYetAvailableException(message, e);
    }
    // Kafka leaves such a reference in place, where it could become a password or a directory.
    for (String provider : values.get(SETTING).split(",", -1)) {
      String reference = "${" + provider.trim() + ":";
      resolved.forEach((name, value) -> {
        if (value.contains(reference)) {
          throw new IllegalArgumentException(
              "%s refers to a value that config provider %s does not have. Check the reference and %s.%s.class."
                  .formatted(name, provider.trim(), SETTING, provider.trim()));
        }
      });
    }
    return resolved;
  }
}
