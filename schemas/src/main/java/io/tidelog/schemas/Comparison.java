package io.tidelog.schemas;

import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.ZoneId;
import java.util.List;

/**
 * An operator and a literal. A number compares with numbers, also with those in strings, as
 * Protobuf's 64-bit numbers are. A time compares with times and with epoch milliseconds. A time
 * without an offset is in the user's zone. Everything else compares as text.
 */
final class Comparison {
  private static final int MAX_NUMBER_CHARS = 1000;

  /** In the order in which the parser must try them. */
  enum Operator {
    AT_MOST,
    AT_LEAST,
    LESS,
    GREATER,
    EQUAL,
    CONTAINS;

    List<String> spellings() {
      return switch (this) {
        case AT_MOST -> List.of("<=");
        case AT_LEAST -> List.of(">=");
        case LESS -> List.of("<");
        case GREATER -> List.of(">");
        case EQUAL -> List.of("==", "=");
        case CONTAINS -> List.of("contains");
      };
    }
  }

  private final Operator operator;
  private final String text;
  private final boolean isQuoted;
  private final ZoneId zone;

  /** Null if the literal is none. */
  private final BigDecimal number;

  /** Null if the literal is none. */
  private final Instant time;

  /** For a search in linear time: the longest proper prefix that ends at each index. */
  private final int[] fallback;

  Comparison(Operator operator, String text, boolean isQuoted, ZoneId zone) {
    this.zone = zone;
    this.operator = operator;
    this.text = text;
    this.isQuoted = isQuoted;
    this.number = number(text);
    this.time = time(text);
    this.fallback = new int[text.length()];
    for (int i = 1; i < fallback.length; i++) {
      fallback[i] = advance(fallback[i - 1], text.charAt(i));
    }
  }

  private static BigDecimal number(String text) {
    if (text.isEmpty()
        || text.length() > MAX_NUMBER_CHARS
        || !text.chars().allMatch(c -> "0123456789+-.eE".indexOf(c) >= 0)) {
      return null;
    }
    try {
      return new BigDecimal(text);
    } catch (NumberFormatException e) {
      return null;
    }
  }

  private Instant time(String text) {
    if (text.length() < 10 || text.charAt(4) != '-' || text.charAt(7) != '-') {
      return null;
    }
    try {
      return TypedTime.parse(text, zone);
    } catch (DateTimeException e) {
      return null;
    }
  }

  /** A search for the very text may name a date that does not exist. */
  boolean hasInvalidTime() {
    boolean isSearch = looksInside() || (isQuoted && operator == Operator.EQUAL);
    return time == null && !isSearch && TypedTime.isMeant(text);
  }

  boolean looksInside() {
    return operator == Operator.CONTAINS;
  }

  boolean fitsNumbers(boolean orTimes) {
    return number != null || (orTimes && time != null);
  }

  /** A field that is missing counts as null. */
  boolean holdsForNull() {
    return operator == Operator.EQUAL && !isQuoted && text.equals("null");
  }

  boolean holdsForBytes(ByteBuffer bytes) {
    return bytes == null
        ? holdsForNull()
        : holdsFor(StandardCharsets.UTF_8.decode(bytes.duplicate()).toString(), false);
  }

  boolean holdsFor(long value) {
    return holdsFor(Long.toString(value), true);
  }

  boolean holdsFor(String value, boolean isNumber) {
    if (operator == Operator.CONTAINS) {
      int matched = 0;
      for (int i = 0; i < value.length() && matched < text.length(); i++) {
        matched = advance(matched, value.charAt(i));
      }
      return matched == text.length();
    }
    if (number != null && (isNumber || !isQuoted)) {
      BigDecimal other = number(value);
      return other != null && holdsAt(other.compareTo(number));
    }
    if (isNumber) {
      BigDecimal millis = time == null ? null : number(value);
      return millis != null && holdsAt(millis.compareTo(BigDecimal.valueOf(time.toEpochMilli())));
    }
    Instant other = time == null ? null : time(value);
    return !holdsForNull()
        && holdsAt(other == null ? value.compareTo(text) : other.compareTo(time));
  }

  private boolean holdsAt(int order) {
    return switch (operator) {
      case AT_MOST -> order <= 0;
      case AT_LEAST -> order >= 0;
      case LESS -> order < 0;
      case GREATER -> order > 0;
      case EQUAL, CONTAINS -> order == 0;
    };
  }

  private int advance(int matchedSoFar, char next) {
    int matched = matchedSoFar;
    while (matched > 0 && text.charAt(matched) != next) {
      matched = fallback[matched - 1];
    }
    return text.charAt(matched) == next ? matched + 1 : matched;
  }
}
