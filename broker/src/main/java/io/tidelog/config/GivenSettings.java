package io.tidelog.config;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Settings as a user gave them, each with its origin, such as "server.properties line 3". They are
 * not validated yet. Internal: not part of the released API.
 */
public final class GivenSettings {
  /** Gives {@code flush.ms} its default, but also has a job of its own. */
  private static final String FLUSH_SCHEDULER = "log.flush.scheduler.interval.ms";

  private final Map<String, String> values = new TreeMap<>();
  private final Map<String, String> origins = new TreeMap<>();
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
  }

  void warn(String origin, String warning) {
    warnings.add(origin + ": " + warning);
  }

  public void remove(String name) {
    values.remove(name);
    origins.remove(name);
  }

  /**
   * Applies a source of higher precedence. It also replaces synonyms: otherwise a file's {@code
   * log.retention.ms} would win over a flag that sets {@code log.retention.hours}.
   */
  public void overrideWith(GivenSettings higher) {
    for (String name : higher.values.keySet()) {
      for (String synonym : synonymsOf(name)) {
        if (!synonym.equals(FLUSH_SCHEDULER)) {
          remove(synonym);
        }
      }
    }
    values.putAll(higher.values);
    origins.putAll(higher.origins);
    warnings.addAll(higher.warnings);
  }

  private static List<String> synonymsOf(String name) {
    return switch (name) {
      case "log.dir", "log.dirs" -> List.of("log.dir", "log.dirs");
      case "node.id", "broker.id" -> List.of("node.id", "broker.id");
      case FLUSH_SCHEDULER -> List.of();
      default -> {
        Setting setting = BrokerConfigDef.find(name).orElse(null);
        yield setting == null || setting.topicConfig() == null
            ? List.of()
            : BrokerConfigDef.synonymsOf(setting.topicConfig());
      }
    };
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
    return Collections.unmodifiableList(warnings);
  }
}
