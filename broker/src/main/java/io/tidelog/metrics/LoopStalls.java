package io.tidelog.metrics;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Finds the rounds of a broker's event loops that are so long that clients notice. Thread-safe. */
public final class LoopStalls {
  private static final Logger LOG = LoggerFactory.getLogger(LoopStalls.class);

  /** A busy machine alone causes shorter rounds. */
  private static final long LONG_ROUND_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** Longer than the shipped alert waits for a warning. */
  private static final long RECENT_NANOS = TimeUnit.MINUTES.toNanos(15);

  /** A round that lasted 5 s or more. It may still be running. */
  public record LongRound(long lengthSeconds, long secondsAgo) {}

  private record Round(long lengthNanos, long seenNanos) {}

  private final LongSupplier nanoClock;
  private final List<LoopMetrics> loops = new CopyOnWriteArrayList<>();
  private volatile @Nullable Round lastLongRound;

  /**
   * @param nanoClock the clock of the event loops
   */
  public LoopStalls(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
  }

  /** The latest long round of the last 15 minutes. */
  public Optional<LongRound> recentLongRound() {
    update();
    Round round = lastLongRound;
    long nowNanos = nanoClock.getAsLong();
    if (round == null || nowNanos - round.seenNanos >= RECENT_NANOS) {
      return Optional.empty();
    }
    return Optional.of(
        new LongRound(
            TimeUnit.NANOSECONDS.toSeconds(round.lengthNanos),
            TimeUnit.NANOSECONDS.toSeconds(nowNanos - round.seenNanos)));
  }

  void watch(LoopMetrics loop) {
    loops.add(loop);
  }

  /** A loop calls this while its round still counts as running. */
  void roundEnds(long lengthNanos) {
    if (lengthNanos >= LONG_ROUND_NANOS) {
      update();
      LOG.warn(
          "An event loop read no requests for {} s. The usual cause is a read that the disk held up",
          TimeUnit.NANOSECONDS.toSeconds(lengthNanos));
    }
  }

  void writeReturned(long blockedNanos) {
    if (blockedNanos >= LONG_ROUND_NANOS) {
      LOG.warn("The disk held up a write for {} s", TimeUnit.NANOSECONDS.toSeconds(blockedNanos));
    }
  }

  private void update() {
    long nowNanos = nanoClock.getAsLong();
    long longestNanos = 0;
    for (LoopMetrics loop : loops) {
      longestNanos = Math.max(longestNanos, loop.roundNanos(nowNanos));
    }
    if (longestNanos >= LONG_ROUND_NANOS) {
      lastLongRound = new Round(longestNanos, nowNanos);
    }
  }
}
