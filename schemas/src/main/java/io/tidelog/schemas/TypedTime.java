package io.tidelog.schemas;

import io.tidelog.schemas.format.Times;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneId;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** The one rule for a time that a user types: in an option, in a filter or in the console. */
@NullMarked
public final class TypedTime {
  private static final Pattern SHAPE = Pattern.compile("\\d{4}-\\d\\d?-\\d\\d?([Tt ]\\d\\d?:.*)?");

  private TypedTime() {}

  /**
   * Reads a date, which stands for its first moment, or a date with a time.
   *
   * @param zone the user's, for a text without an offset
   * @throws DateTimeException if the text is neither, or the calendar has no such day
   */
  public static Instant parse(String text, ZoneId zone) {
    return text.indexOf(':') < 0
        ? LocalDate.parse(text).atStartOfDay(zone).toInstant()
        : Times.instant(text, zone);
  }

  /** Whether a text is written like a time, valid or not. */
  static boolean isMeant(String text) {
    return SHAPE.matcher(text).matches();
  }
}
