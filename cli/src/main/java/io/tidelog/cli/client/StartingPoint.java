package io.tidelog.cli.client;

import io.tidelog.cli.terminal.CommandException;
import io.tidelog.schemas.TypedTime;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneId;
import java.util.OptionalLong;

/**
 * A position in a partition as a user writes it: {@code beginning}, {@code end}, an offset, or a
 * time.
 *
 * @param kind which of these
 * @param number the offset, or the time in milliseconds since the epoch
 */
public record StartingPoint(Kind kind, long number) {

  /** The forms of a position. */
  public enum Kind {
    BEGINNING,
    END,
    OFFSET,
    TIME
  }

  /**
   * Parses the value of an option. A time without a zone is local time. A duration counts back from
   * now, unless it starts with a plus sign.
   *
   * @throws CommandException if it has none of the forms
   */
  public static StartingPoint parse(String option, String text, InstantSource clock) {
    try {
      return switch (text) {
        case "beginning", "earliest", "start", "oldest" -> new StartingPoint(Kind.BEGINNING, 0);
        case "end", "latest", "newest" -> new StartingPoint(Kind.END, 0);
        default ->
            text.chars().allMatch(Character::isDigit)
                ? new StartingPoint(Kind.OFFSET, Long.parseLong(text))
                // ListOffsets gives negative timestamps other meanings.
                : new StartingPoint(Kind.TIME, Math.max(0, time(text, clock).toEpochMilli()));
      };
    } catch (DateTimeException | NumberFormatException | ArithmeticException invalid) {
      throw CommandException.usage(
          ("%s \"%s\" is invalid, expected beginning, end, an offset, or a time such as -1h, 2024-05-31,"
                  + " 2024-05-31T12:00:00 or 2024-05-31T12:00:00Z")
              .formatted(option, text));
    }
  }

  private static Instant time(String given, InstantSource clock) {
    if (given.equals("now")) {
      return clock.instant();
    }
    OptionalLong distanceMs = Quantities.millis(given.replaceFirst("^(now)?[-+]| ago$", ""));
    if (distanceMs.isPresent()) {
      int sign = given.contains("+") ? 1 : -1;
      return clock.instant().plusMillis(sign * distanceMs.getAsLong());
    }
    return TypedTime.parse(given, ZoneId.systemDefault());
  }
}
