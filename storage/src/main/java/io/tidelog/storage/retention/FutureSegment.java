package io.tidelog.storage.retention;

import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.config.RetentionClock;
import io.tidelog.storage.segment.TimedSegment;
import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * A segment whose largest timestamp is so far ahead that retention by time stops there. Nearer
 * timestamps, such as those of scheduled events, at most double the time for which records stay.
 */
@NullMarked
public record FutureSegment(long baseOffset, long timestampMs) {
  /** The default of message.timestamp.after.max.ms, which allows for the clocks of producers. */
  private static final long USUAL_AHEAD_MS = 3_600_000;

  /**
   * @param oldest the first segment that retention keeps
   */
  public static Optional<FutureSegment> of(TimedSegment oldest, LogSettings settings, long nowMs)
      throws IOException {
    if (!settings.deletes()
        || settings.retentionMs() < 0
        || settings.retentionClock() != RetentionClock.RECORD) {
      return Optional.empty();
    }
    long timestampMs = oldest.indexedMaxTimestamp();
    return timestampMs - nowMs > Math.max(settings.retentionMs(), USUAL_AHEAD_MS)
        ? Optional.of(new FutureSegment(oldest.baseOffset(), timestampMs))
        : Optional.empty();
  }
}
