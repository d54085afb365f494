package io.tidelog.cli.client;

import java.math.BigDecimal;
import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.ToLongFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses durations and sizes that have a unit. */
public final class Quantities {
  private static final Pattern TERM = Pattern.compile("(\\d{1,19}(?:\\.\\d{1,9})?) ?([a-zA-Z]+) ?");

  private Quantities() {}

  /** A duration such as 7d, 1h30m, "2 hours" or PT1H; empty for any other text. */
  public static OptionalLong millis(String text) {
    if (!text.startsWith("P")) {
      return sum(text, Quantities::millisOf);
    }
    try {
      long millis = Duration.parse(text).toMillis();
      return millis < 0 ? OptionalLong.empty() : OptionalLong.of(millis);
    } catch (DateTimeParseException | ArithmeticException invalid) {
      return OptionalLong.empty();
    }
  }

  /** A size such as 512M or 1GiB; empty for any other text. All units are powers of 1,024. */
  public static OptionalLong bytes(String text) {
    return sum(text, Quantities::bytesOf);
  }

  /** The configs, with a plain number in place of each duration or size that has a unit. */
  public static Map<String, String> inConfigs(Map<String, String> configs) {
    Map<String, String> plain = new LinkedHashMap<>(configs);
    configs.forEach((name, value) -> {
      if (name.endsWith(".ms")) {
        millis(value).ifPresent(number -> plain.put(name, Long.toString(number)));
      } else if (name.endsWith(".bytes")) {
        bytes(value).ifPresent(number -> plain.put(name, Long.toString(number)));
      }
    });
    return plain;
  }

  private static OptionalLong sum(String text, ToLongFunction<String> units) {
    BigDecimal sum = BigDecimal.ZERO;
    Matcher term = TERM.matcher(text);
    do {
      long unit = term.lookingAt() ? units.applyAsLong(term.group(2)) : 0;
      if (unit == 0) {
        return OptionalLong.empty();
      }
      sum = sum.add(new BigDecimal(term.group(1)).multiply(BigDecimal.valueOf(unit)));
      term.region(term.end(), text.length());
    } while (term.regionStart() < text.length());
    try {
      return OptionalLong.of(sum.longValueExact());
    } catch (ArithmeticException fractionOrOverflow) {
      return OptionalLong.empty();
    }
  }

  private static long millisOf(String unit) {
    // 6M may mean months, and a retention of six minutes would delete the records.
    return switch (unit.equals("M") ? "" : unit.toLowerCase(Locale.ROOT)) {
      case "ms" -> 1;
      case "s", "sec", "second", "seconds" -> 1_000;
      case "m", "min", "minute", "minutes" -> 60_000;
      case "h", "hour", "hours" -> 3_600_000;
      case "d", "day", "days" -> 86_400_000;
      case "w", "week", "weeks" -> 604_800_000;
      default -> 0;
    };
  }

  private static long bytesOf(String unit) {
    String name = unit.toLowerCase(Locale.ROOT);
    return name.matches("b|[kmgt]i?b?") ? 1L << (10 * "bkmgt".indexOf(name.charAt(0))) : 0;
  }
}
