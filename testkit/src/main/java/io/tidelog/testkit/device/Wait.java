package io.tidelog.testkit.device;

import java.time.Duration;
import java.util.Collection;
import org.jspecify.annotations.NullMarked;

/** The time from a send to its acknowledgement or error, by {@link System#nanoTime}. */
@NullMarked
public record Wait(long begunNs, long endedNs) {
  /** The longest of the waits, of which only the part after this moment counts. */
  public static Duration longestAfter(long momentNs, Collection<Wait> waits) {
    long longestNs = 0;
    for (Wait wait : waits) {
      longestNs =
          Math.max(longestNs, Math.min(wait.endedNs - wait.begunNs, wait.endedNs - momentNs));
    }
    return Duration.ofNanos(longestNs);
  }
}
