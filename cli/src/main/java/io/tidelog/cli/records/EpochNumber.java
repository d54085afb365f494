package io.tidelog.cli.records;

import java.time.Instant;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** Decides whether the number in a field counts a unit since 1970, or may mean another time. */
@NullMarked
final class EpochNumber {
  /** This is in 1973. A larger unit, a date such as 20240531 and a spreadsheet's days are below. */
  private static final long MIN_SECONDS = 100_000_000L;

  /** The end of the year 9999. A smaller unit is above. */
  private static final long MAX_SECONDS = 253_402_300_799L;

  /** Such as 20240531120000, to the minute, second or millisecond. */
  private static final Pattern DATE_AND_TIME =
      Pattern.compile(
          "(19|20)\\d\\d(0[1-9]|1[0-2])(0[1-9]|[12]\\d|3[01])([01]\\d|2[0-3])[0-5]\\d([0-5]\\d(\\d{3})?)?");

  private EpochNumber() {}

  /** What the number would become, if that is hardly meant. */
  static Optional<String> doubt(long number, TimeUnit unit) {
    long seconds = unit.toSeconds(number);
    boolean isInRange = seconds >= MIN_SECONDS && seconds <= MAX_SECONDS;
    if (number < 0 || (isInRange && !DATE_AND_TIME.matcher(Long.toString(number)).matches())) {
      return Optional.empty();
    }
    return Optional.of(
        "which as %s is %s (write a time such as 2024-05-31T12:00:00Z, or use --raw to send it as it is)"
            .formatted(
                unit.name().toLowerCase(Locale.ROOT),
                Instant.EPOCH.plus(number, unit.toChronoUnit())));
  }
}
