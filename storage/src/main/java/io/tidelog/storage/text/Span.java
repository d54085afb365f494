package io.tidelog.storage.text;

import java.time.Duration;

/** Formats a length of time for a sentence. */
public final class Span {
  private static final long SECOND_MS = 1_000;

  private Span() {}

  /** In its two largest units, such as "2 h 5 min". */
  public static String of(long ms) {
    Duration span = Duration.ofMillis(ms);
    if (ms < SECOND_MS) {
      return ms + " ms";
    }
    if (span.toDays() > 0) {
      return twoUnits(span.toDays(), "d", span.toHoursPart(), "h");
    }
    if (span.toHours() > 0) {
      return twoUnits(span.toHours(), "h", span.toMinutesPart(), "min");
    }
    return span.toMinutes() > 0
        ? twoUnits(span.toMinutes(), "min", span.toSecondsPart(), "s")
        : span.toSeconds() + " s";
  }

  private static String twoUnits(long large, String largeUnit, long small, String smallUnit) {
    return large + " " + largeUnit + (small == 0 ? "" : " " + small + " " + smallUnit);
  }
}
