package io.tidelog.schemas.format;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads times as ISO 8601, SQL, Python and Java write them. */
public final class Times {
  private static final Pattern DATE_AND_TIME =
      Pattern.compile(
          "([-+]?\\d{4,9}-\\d\\d-\\d\\d)[Tt ](\\d\\d:[\\d:.,]+) ?(|[Zz]|UTC|GMT|[-+]\\d\\d(?::?\\d\\d){0,2})(?: UTC|\\[[\\w/+-]+])?");

  private Times() {}

  /**
   * @param zone of a time that has no offset; null to require one
   * @throws DateTimeException if the text is no such time
   */
  public static Instant instant(String text, ZoneId zone) {
    Matcher parts = partsOf(text);
    String offset = parts.group(3).toUpperCase(Locale.ROOT);
    if (offset.isEmpty() && zone == null) {
      throw new DateTimeException("It has no offset");
    }
    return localOf(parts).atZone(offset.isEmpty() ? zone : ZoneId.of(offset)).toInstant();
  }

  static LocalDateTime local(String text) {
    Matcher parts = partsOf(text);
    if (!parts.group(3).isEmpty()) {
      throw new DateTimeException("It has an offset");
    }
    return localOf(parts);
  }

  private static LocalDateTime localOf(Matcher parts) {
    return LocalDateTime.parse(parts.group(1) + "T" + parts.group(2).replace(',', '.'));
  }

  private static Matcher partsOf(String text) {
    Matcher parts = DATE_AND_TIME.matcher(text);
    if (!parts.matches()) {
      throw new DateTimeException("It is no date with a time");
    }
    return parts;
  }
}
