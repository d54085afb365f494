package io.tidelog.storage.log;

import io.tidelog.disk.GuardedBy;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** The recent flushes of one data directory that an acknowledgement waited for. Thread-safe. */
@NullMarked
final class AwaitedSyncs {
  private static final long RECENT_MS = 120_000;

  /** Longer than the syncs of one transaction take. */
  private static final long REGULAR_AFTER_MS = 1_000;

  private static final int KEPT = 15;

  private record Sync(long endedMs, long tookMs) {}

  @GuardedBy("this")
  private final Deque<Sync> latest = new ArrayDeque<>();

  /** When the first sync after the last long pause ended. */
  @GuardedBy("this")
  private long sinceMs;

  synchronized void add(long begunMs, long endedMs) {
    forgetOld(endedMs);
    if (latest.isEmpty()) {
      sinceMs = endedMs;
    } else if (latest.size() == KEPT) {
      latest.removeFirst();
    }
    latest.addLast(new Sync(endedMs, endedMs - begunMs));
  }

  /** Whether clients keep waiting for syncs. A lone transaction or schema does not count. */
  synchronized boolean areRegular(long nowMs) {
    forgetOld(nowMs);
    return !latest.isEmpty() && latest.getLast().endedMs - sinceMs >= REGULAR_AFTER_MS;
  }

  /** The time that most of the latest syncs took at least; empty if there are too few. */
  synchronized Optional<Long> usualMs(long nowMs) {
    forgetOld(nowMs);
    return latest.stream()
        .map(Sync::tookMs)
        .sorted(Comparator.reverseOrder())
        .skip(KEPT / 2)
        .findFirst();
  }

  private synchronized void forgetOld(long nowMs) {
    while (!latest.isEmpty() && nowMs - latest.getFirst().endedMs > RECENT_MS) {
      latest.removeFirst();
    }
  }
}
