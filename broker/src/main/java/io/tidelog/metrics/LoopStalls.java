package io.tidelog.metrics;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The time in which some clients could not reach a broker, because one of its event loops was
 * stalled, usually in a write. A loop is stalled after the first second of a round. Thread-safe.
 */
public final class LoopStalls {
  private static final Logger LOG = LoggerFactory.getLogger(LoopStalls.class);
  private static final long STALLED_AFTER_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** A busy machine alone causes shorter rounds. */
  private static final long LONG_ROUND_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** Longer than the shipped alert waits for a warning. */
  private static final long RECENT_NANOS = TimeUnit.MINUTES.toNanos(15);

  /** A round that lasted 5 s or more. It may still be running. */
  public record LongRound(long lengthSeconds, long secondsAgo) {}

  private record Counted(long totalNanos, long untilNanos) {
    /** Stalls that overlap count once. */
    Counted with(long stalledNanos, long nowNanos) {
      long newNanos = Math.min(stalledNanos, nowNanos - untilNanos);
      return newNanos > 0 ? new Counted(totalNanos + newNanos, nowNanos) : this;
    }
  }

  private record Round(long lengthNanos, long seenNanos) {}

  private final LongSupplier nanoClock;
  private final List<LoopMetrics> loops = new CopyOnWriteArrayList<>();
  private final AtomicReference<Counted> counted;
  private volatile @Nullable Round lastLongRound;

  /**
   * @param nanoClock the clock of the event loops
   */
  public LoopStalls(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.counted = new AtomicReference<>(new Counted(0, nanoClock.getAsLong()));
  }

  /** The time since startup in which any loop was stalled, including a stall that continues. */
  public long totalMs() {
    update();
    return TimeUnit.NANOSECONDS.toMillis(counted.get().totalNanos);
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
    if (lengthNanos > STALLED_AFTER_NANOS) {
      update();
    }
    if (lengthNanos >= LONG_ROUND_NANOS) {
      LOG.warn(
          "An event loop read no requests for {} s. The usual cause is a write that the disk held up",
          TimeUnit.NANOSECONDS.toSeconds(lengthNanos));
    }
  }

  private void update() {
    long nowNanos = nanoClock.getAsLong();
    long longestNanos = 0;
    for (LoopMetrics loop : loops) {
      longestNanos = Math.max(longestNanos, loop.roundNanos(nowNanos));
    }
    long stalledNanos = longestNanos - STALLED_AFTER_NANOS;
    if (stalledNanos > 0) {
      counted.updateAndGet(before -> before.with(stalledNanos, nowNanos));
    }
    if (longestNanos >= LONG_ROUND_NANOS) {
      lastLongRound = new Round(longestNanos, nowNanos);
    }
  }
}
