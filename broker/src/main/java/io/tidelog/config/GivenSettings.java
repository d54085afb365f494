package io.tidelog.config;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Settings as a user gave them, each with its origin, such as "server.properties line 3". They are
 * not validated yet.
 */
public final class GivenSettings {
  /** Gives {@code flush.ms} its default, but also has a job of its own. */
  private static final String FLUSH_SCHEDULER = "log.flush.scheduler.interval.ms";

  private static final String LISTENERS = "listeners";

  private final Map<String, String> values = new TreeMap<>();
  private final Map<String, String> origins = new TreeMap<>();
  private final Set<String> derived = new HashSet<>();
  private final List<String> warnings = new ArrayList<>();

  /** Adds or replaces a setting, and warns if the value is probably not what was meant. */
  public GivenSettings put(String name, String value, String origin) {
    String key = name.trim();
    values.put(key, value);
    origins.put(key, origin);
    String doubt = doubtAbout(value.trim());
    if (doubt != null) {
      warn(origin, "The value of " + Printable.of(key) + " " + doubt);
    }
    return this;
  }

  /** The text never quotes the value, which may be a password. */
  private static String doubtAbout(String value) {
    if (value.contains(" #") || value.contains("\t#")) {
      return "includes the # and the text after it. Put a comment on a line of its own.";
    }
    if (value.length() < 2) {
      return null;
    }
    char first = value.charAt(0);
    char last = value.charAt(value.length() - 1);
    if (first == last && (first == '"' || first == '\'')) {
      return "includes its quotation marks. Remove them unless they belong to the value.";
    }
    return Printable.isInvisible(first) || Printable.isInvisible(last)
        ? "starts or ends with an invisible character, such as a no-break space. Type it again."
        : null;
  }

  /** Adds a setting whose value was not typed as a setting, such as the contents of a file. */
  void putDerived(String name, String value, String origin) {
    values.put(name, value);
    origins.put(name, origin);
    derived.add(name);
  }

  void warn(String origin, String warning) {
    warnings.add(origin + ": " + warning);
  }

  public void remove(String name) {
    values.remove(name);
    origins.remove(name);
  }

  /**
   * Applies a source of higher precedence. Synonyms with different units are all kept, so that
   * Kafka's order decides: another order could delete records that Kafka keeps.
   */
  public void overrideWith(GivenSettings higher) {
    if (higher.derived.contains(LISTENERS)
        && values.containsKey(LISTENERS)
        && !values.get(LISTENERS).equals(higher.values.get(LISTENERS))) {
      warn(
          higher.origins.get(LISTENERS),
          "The broker listens on all interfaces (%s), not on the listeners of %s. Set KAFKA_LISTENERS to choose the addresses."
              .formatted(Printable.of(higher.values.get(LISTENERS)), origins.get(LISTENERS)));
    }
    for (String name : higher.values.keySet()) {
      switch (name) {
        case "log.dir" -> remove("log.dirs");
        case "log.dirs" -> remove("log.dir");
        case "node.id" -> remove("broker.id");
        case "broker.id" -> remove("node.id");
        default -> warnIfSynonymWins(name, higher);
      }
    }
    values.putAll(higher.values);
    origins.putAll(higher.origins);
    warnings.addAll(higher.warnings);
  }

  private void warnIfSynonymWins(String name, GivenSettings higher) {
    Setting setting = BrokerConfigDef.find(name).orElse(null);
    if (setting == null || setting.topicConfig() == null || name.equals(FLUSH_SCHEDULER)) {
      return;
    }
    for (String synonym : BrokerConfigDef.synonymsOf(setting.topicConfig())) {
      if (higher.values.containsKey(synonym)) {
        return;
      }
      if (values.containsKey(synonym)) {
        warn(
            higher.origins.get(name),
            "Setting %s has no effect, because %s (%s) takes precedence. Set %s instead."
                .formatted(name, synonym, origins.get(synonym), synonym));
        return;
      }
    }
  }

  /** The values by name. */
  public Map<String, String> values() {
    return Collections.unmodifiableMap(values);
  }

  /** Where each value was given, by name. */
  public Map<String, String> origins() {
    return Collections.unmodifiableMap(origins);
  }

  /** One line for each thing that is valid but probably a mistake. */
  public List<String> warnings() {
    List<String> all = new ArrayList<>(warnings);
    // Checked last, because config.providers may come from any source.
    for (String name : List.of("log.dirs", "log.dir", "metadata.log.dir")) {
      String doubt = doubtAboutDirectories(values.getOrDefault(name, ""));
      if (doubt != null) {
        all.add(origins.get(name) + ": The value of " + name + " " + doubt);
      }
    }
    return Collections.unmodifiableList(all);
  }

  private String doubtAboutDirectories(String list) {
    if (list.contains("${") && values.getOrDefault("config.providers", "").isBlank()) {
      return "includes ${, which becomes part of the directory's name. Set config.providers to replace references.";
    }
    for (String directory : list.split(",", -1)) {
      if (directory.trim().startsWith("~")) {
        return "has a path that starts with ~, which is not expanded to the home directory. Write the full path.";
      }
    }
    return null;
  }
}
