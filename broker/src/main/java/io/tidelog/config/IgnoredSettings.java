package io.tidelog.config;

import io.tidelog.storage.text.Suggestion;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Explains why a setting has no effect: no listener uses it, Tidelog does not implement it, Kafka
 * removed it, or the name is wrong.
 */
public final class IgnoredSettings {
  private static final int MAX_EDITS = 3;
  private static final int CHARS_PER_EDIT = 4;
  private static final String LISTENER_PREFIX = "listener.name.";

  /** The classes that get all settings. */
  private static final String PLUGIN_SETTINGS =
      "authorizer\\.class\\.name|.*(principal\\.builder|callback\\.handler|sasl\\.login|ssl\\.engine\\.factory|replica\\.selector)\\.class";

  /** A part of a security setting's name, in text such as {@code authorizer:map[class:map[...}. */
  private static final String NESTED_SECURITY =
      "(?s)(.*[\\[ .])?(ssl|tls|sasl|security|authorizer|acl|super|principal|callback)[:.].*";

  /** Settings of Kafka 3.x and older that are still common in files. */
  private static final Set<String> REMOVED =
      Set.of(
          "advertised.host.name",
          "advertised.port",
          "broker.id.generation.enable",
          "control.plane.listener.name",
          "host.name",
          "inter.broker.protocol.version",
          "log.message.downconversion.enable",
          "log.message.format.version",
          "log.message.timestamp.difference.max.ms",
          "offsets.commit.required.acks",
          "port",
          "reserved.broker.max.id");

  /** A list in a resource, because Kafka's own definitions are too slow to load at startup. */
  static final Set<String> KAFKA_NAMES = readKafkaNames();

  private IgnoredSettings() {}

  /**
   * The warning for a setting that has no effect.
   *
   * @param origin where it was given; null if that is not known
   */
  public static String warning(String name, String origin) {
    String place = origin == null ? "" : origin + ": ";
    String shown = Printable.of(name);
    Setting setting = BrokerConfigDef.find(name).orElse(null);
    if (isKafkas(name) && name.matches("(listener\\.name\\..*\\.)?(ssl|sasl)\\..*")) {
      return place + "Setting " + shown + " has no effect. No listener with TLS or SASL uses it.";
    }
    if (setting != null && setting.effect().needsCluster()) {
      return place + "Setting " + shown + " has no effect. Only a node of a cluster uses it.";
    }
    if (setting != null) {
      return place + "Setting " + shown + " has no effect. " + setting.doc().replace("`", "");
    }
    if (name.startsWith(ConfigProviders.SETTING + ".")) {
      return place + "Setting " + shown + " has no effect. config.providers lacks this provider.";
    }
    if (isRemoved(name)) {
      return place + "Setting " + shown + " has no effect. Kafka 4 does not have it either.";
    }
    if (isKafkas(name)) {
      return place + "Setting " + shown + " has no effect. Tidelog does not implement it.";
    }
    String meant = suggestion(name);
    if (meant == null) {
      return place
          + "Unknown setting "
          + shown
          + "; see docs/reference/configuration.md for the names.";
    }
    boolean isVariable = ImageEnvironment.variableOf(name).equals(origin);
    return "%sUnknown setting %s; did you mean %s?"
        .formatted(place, shown, isVariable ? ImageEnvironment.variableOf(meant) : meant);
  }

  /** Whether a value is a map as Go prints it. Helm makes nested maps of a name with dots. */
  public static boolean isNestedMap(String value) {
    return value.startsWith("map[") && value.endsWith("]");
  }

  /** Whether a nested map holds a security setting. */
  public static boolean nestsProtection(String name, String value) {
    return isNestedMap(value) && (name + ":" + value).matches(NESTED_SECURITY);
  }

  /** What is wrong with a nested map. The text never quotes it, because it may hold a password. */
  public static String aboutNestedMap(String name) {
    return "The value of %s is a nested map (map[...]), and the settings in it have no effect. Write each full name, or use the Helm chart of this release."
        .formatted(Printable.of(name));
  }

  /**
   * Whether a setting may be a plugin's own: a class from outside Kafka is configured, and the name
   * resembles none of Kafka's. Many plugins copy all settings, so their reads prove nothing.
   */
  public static boolean mayBeOfPlugin(String name, Map<String, String> values) {
    return values.entrySet().stream().anyMatch(IgnoredSettings::namesPlugin)
        && BrokerConfigDef.find(name).isEmpty()
        && !isKafkas(name)
        && !isRemoved(name)
        && !name.startsWith("tidelog.")
        && !name.startsWith(ConfigProviders.SETTING + ".")
        && suggestion(name) == null;
  }

  private static boolean namesPlugin(Map.Entry<String, String> setting) {
    return setting.getKey().matches(PLUGIN_SETTINGS)
        && !setting.getValue().isBlank()
        && !setting.getValue().trim().startsWith("org.apache.kafka.");
  }

  private static boolean isRemoved(String name) {
    return REMOVED.contains(name) || name.startsWith("zookeeper.");
  }

  /**
   * Whether a variable that Tidelog ignores would protect something. The replaced images ignore
   * unknown settings too, so this holds only for what their scripts read, and for Tidelog's names.
   */
  public static boolean asksForProtection(String name, String value) {
    if (BrokerConfigDef.find(name).isPresent()
        || isKafkas(name)
        || value.trim().matches("(?i)|false|no|none|plaintext")) {
      return false;
    }
    boolean isOldClientAuth = name.matches("tls\\.(.*\\.)?auth");
    boolean isValueInFile = name.endsWith(".file") && isKafkas(name.replaceFirst("\\.file$", ""));
    return isOldClientAuth
        || ((isValueInFile || name.startsWith("tidelog."))
            && name.matches(
                "(.*\\.)?(ssl|tls|sasl|jaas|security|listeners|authori[sz]\\w+|acls?)(\\..*)?"));
  }

  private static boolean isKafkas(String name) {
    if (name.startsWith(LISTENER_PREFIX)) {
      return KAFKA_NAMES.stream().anyMatch(known -> name.endsWith("." + known));
    }
    return KAFKA_NAMES.contains(name);
  }

  /** The known name that is closest to a wrong one; null if none is close. */
  private static String suggestion(String name) {
    String plain =
        name.toLowerCase(Locale.ROOT)
            .replaceAll("[_-]", ".")
            .replaceFirst("^kafka\\.(cfg\\.)?|^cfg\\.", "");
    List<String> brokerNames = BrokerConfigDef.synonymsOf(plain);
    if (!brokerNames.isEmpty()) {
      return brokerNames.get(0); // A topic config in the broker's settings.
    }
    Set<String> known = new TreeSet<>(KAFKA_NAMES);
    BrokerConfigDef.all().forEach(setting -> known.add(setting.name()));
    if (known.contains("log." + plain)) {
      return "log." + plain;
    }
    String best = null;
    int fewest = Math.min(MAX_EDITS, plain.length() / CHARS_PER_EDIT) + 1;
    for (String candidate : known) {
      if (Math.abs(candidate.length() - plain.length()) < fewest) {
        int edits = Suggestion.edits(plain, candidate);
        if (edits < fewest) {
          fewest = edits;
          best = candidate;
        }
      }
    }
    return best;
  }

  private static Set<String> readKafkaNames() {
    try (InputStream in = IgnoredSettings.class.getResourceAsStream("kafka-settings.txt")) {
      return Set.copyOf(new String(in.readAllBytes(), StandardCharsets.UTF_8).lines().toList());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
