package io.tidelog.config;

import io.tidelog.storage.config.LogSettings;
import java.util.Map;
import org.apache.kafka.common.config.ConfigDef;

/**
 * One row of {@link BrokerConfigDef}.
 *
 * @param defaultValue null if it has none
 * @param range the valid numbers; null if the code that reads the setting validates it
 * @param topicConfig the topic config that inherits this setting; null if there is none
 * @param unitMs the factor that converts a value to the unit of the topic config
 * @param doc what it does, in Markdown
 */
public record Setting(
    Section section,
    String name,
    ConfigDef.Type type,
    String defaultValue,
    Range range,
    Effect effect,
    String topicConfig,
    long unitMs,
    String doc) {

  /** The part of the broker that a setting belongs to. */
  public enum Section {
    STORAGE,
    LISTENERS,
    AUTHENTICATION,
    LIMITS,
    TOPICS,
    TOPIC_DEFAULTS,
    CLEANER,
    METADATA,
    GROUPS,
    TRANSACTIONS,
    NODES,
    CLUSTER,
    TIERING,
    BACKUP,
    WITHOUT_EFFECT
  }

  /** When a value takes effect. */
  public enum Effect {
    /** At startup. */
    STATIC,
    /** At startup, and when a client alters it. */
    DYNAMIC,
    /** At startup, on a node of a cluster. A single node ignores it. */
    CLUSTER,
    /** As {@link #DYNAMIC}, on a node of a cluster. A single node ignores it. */
    CLUSTER_DYNAMIC,
    /** Never: the broker always behaves as the default says. */
    NONE;

    public boolean isDynamic() {
      return this == DYNAMIC || this == CLUSTER_DYNAMIC;
    }

    public boolean needsCluster() {
      return this == CLUSTER || this == CLUSTER_DYNAMIC;
    }
  }

  /**
   * Inclusive bounds.
   *
   * @param max {@code Long.MAX_VALUE} if there is no upper bound
   * @param allowsMinusOne whether -1 is valid too, although it is below the minimum
   */
  public record Range(long min, long max, boolean allowsMinusOne) {}

  /**
   * Validates a value that has no surrounding whitespace.
   *
   * @throws IllegalArgumentException with a message that says what was expected
   */
  public void validate(String value) {
    if (effect == Effect.NONE && range == null) {
      return;
    }
    if (type == ConfigDef.Type.BOOLEAN
        && !value.equalsIgnoreCase("true")
        && !value.equalsIgnoreCase("false")) {
      throw new IllegalArgumentException("expected true or false");
    }
    if (range != null && !isInRange(value)) {
      throw new IllegalArgumentException(
          "expected %s%s from %d%s%s"
              .formatted(
                  range.allowsMinusOne ? "-1 or " : "",
                  type == ConfigDef.Type.DOUBLE ? "a number" : "a whole number",
                  range.min,
                  range.max == Long.MAX_VALUE ? "" : " to " + range.max,
                  hint(value)));
    }
    if (topicConfig != null && LogSettings.NAMES.containsKey(topicConfig)) {
      validateAsTopicValue(value);
    } else if (isWholeNumber() && !hint(value).isEmpty()) {
      throw new IllegalArgumentException("expected a whole number" + hint(value));
    }
  }

  private void validateAsTopicValue(String value) {
    try {
      LogSettings.of(Map.of(topicConfig, toTopicValue(value)));
    } catch (IllegalArgumentException e) {
      String choices = AcceptedForm.choicesOf(topicConfig);
      // The caller names the setting and the value; the engine's message would repeat them.
      String expected =
          e.getMessage()
              .replaceFirst("(?s)^.*\", expected ", "")
              .replace(" to " + Long.MAX_VALUE, "");
      throw new IllegalArgumentException(
          "expected " + (choices == null ? expected + hint(value) : choices), e);
    }
  }

  private boolean isWholeNumber() {
    return type == ConfigDef.Type.SHORT
        || type == ConfigDef.Type.INT
        || type == ConfigDef.Type.LONG;
  }

  /** Empty unless a whole number is expected and the value is none. */
  private String hint(String value) {
    if (!isWholeNumber()) {
      return "";
    }
    try {
      Long.parseLong(value);
      return "";
    } catch (NumberFormatException notANumber) {
      return AcceptedForm.hintForNumber(name, value);
    }
  }

  private boolean isInRange(String value) {
    try {
      if (type == ConfigDef.Type.DOUBLE) {
        double number = Double.parseDouble(value);
        return range.min <= number
            && number <= (range.max == Long.MAX_VALUE ? Double.MAX_VALUE : (double) range.max);
      }
      long number = Long.parseLong(value);
      return (range.min <= number && number <= range.max) || (range.allowsMinusOne && number == -1);
    } catch (NumberFormatException notANumber) {
      return false;
    }
  }

  /** Converts a value of this setting to a value of its topic config. */
  String toTopicValue(String value) {
    // On the broker any negative retention means no limit; on a topic only -1 does.
    boolean isRetention = "retention.ms".equals(topicConfig);
    if (unitMs == 1 && !isRetention) {
      return value;
    }
    try {
      long number = Long.parseLong(value.trim());
      return isRetention && number < 0 ? "-1" : Long.toString(Math.multiplyExact(number, unitMs));
    } catch (NumberFormatException | ArithmeticException e) {
      throw new IllegalArgumentException(
          name + " is \"" + value + "\", expected a whole number", e);
    }
  }
}
