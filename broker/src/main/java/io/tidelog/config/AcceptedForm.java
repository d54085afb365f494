package io.tidelog.config;

import java.math.BigDecimal;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Describes the accepted form of a value for an error message. */
final class AcceptedForm {
  private static final Pattern WITH_UNIT =
      Pattern.compile("([0-9]{1,15}(?:\\.[0-9]{1,6})?) ?([a-z]+)");

  private static final Map<String, String> CHOICES =
      Map.of(
          "cleanup.policy",
          "delete, compact or compact,delete, in lower case",
          "compression.type",
          "producer, uncompressed, gzip, snappy, lz4 or zstd",
          "message.timestamp.type",
          "CreateTime or LogAppendTime, in exactly this case",
          "tidelog.durability",
          "page-cache or fsync",
          "tidelog.retention.clock",
          "record or append",
          "tidelog.batch.validation",
          "full or header",
          "tidelog.schema.validation",
          "none, key, value or both");

  private AcceptedForm() {}

  /** The values of a topic config that takes words; null for any other. */
  static String choicesOf(String topicConfig) {
    return CHOICES.get(topicConfig);
  }

  /** What to add to "expected a whole number"; empty if the value is one and only out of range. */
  static String hintForNumber(String name, String value) {
    if (value.isEmpty() || value.matches("[-+]?[0-9]+")) {
      return "";
    }
    Matcher form = WITH_UNIT.matcher(value.toLowerCase(Locale.ROOT));
    BigDecimal number = form.matches() ? convert(name, form.group(1), form.group(2)) : null;
    return number == null
        ? ", in digits only"
        : ", without a unit: write " + number.toPlainString() + " for " + value;
  }

  /** The amount in the unit of the setting; null if that is not a whole number. */
  private static BigDecimal convert(String name, String amount, String unit) {
    boolean isSize = name.contains(".bytes") || name.endsWith("buffer.size");
    long given = isSize ? bytesOf(unit) : millisOf(unit);
    long wanted = isSize ? 1 : millisOf(name.substring(name.lastIndexOf('.') + 1));
    if (given == 0 || wanted == 0) {
      return null;
    }
    BigDecimal[] quotient =
        new BigDecimal(amount)
            .multiply(BigDecimal.valueOf(given))
            .divideAndRemainder(BigDecimal.valueOf(wanted));
    return quotient[1].signum() == 0 ? quotient[0].stripTrailingZeros() : null;
  }

  private static long bytesOf(String unit) {
    return unit.matches("[kmgt]i?b?") ? 1L << (10 * ("kmgt".indexOf(unit.charAt(0)) + 1)) : 0;
  }

  private static long millisOf(String unit) {
    return switch (unit) {
      case "ms" -> 1;
      case "s", "sec", "seconds" -> 1_000;
      case "m", "min", "minutes" -> 60_000;
      case "h", "hour", "hours" -> 3_600_000;
      case "d", "day", "days" -> 86_400_000;
      default -> 0;
    };
  }
}
