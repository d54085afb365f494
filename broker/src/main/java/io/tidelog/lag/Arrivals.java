package io.tidelog.lag;

import io.tidelog.metadata.Ids;
import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.Partition;
import io.tidelog.storage.log.ChangeMarker.Scope;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.store.LogChanges;
import io.tidelog.storage.store.LogSelection;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.apache.kafka.image.MetadataImage;
import org.jspecify.annotations.Nullable;

/**
 * When the offsets of the led partitions arrived, from samples of their high watermarks. A producer
 * chooses its timestamps, so those alone would make a backfill look years behind. Thread-safe.
 */
final class Arrivals {
  /** Older samples lie further apart, so these cover any uptime. */
  private static final int MAX_SAMPLES = 24;

  private static final long LEAST_GAP_MS = 1_000;

  private final MetadataCache cache;
  private final LongSupplier nanoClock;
  private final LogSelection outdated;
  private final Map<PartitionLog, Led> timelines = new HashMap<>();

  /** The metadata at the last periodic sample, and its time. */
  private MetadataImage known;

  private long knownMs;

  private record Led(int leaderEpoch, Timeline timeline) {}

  /** Times and high watermarks, the oldest first. */
  static final class Timeline {
    private long[] timesMs = new long[0];
    private long[] ends = new long[0];

    void add(long nowMs, long end) {
      int count = ends.length;
      if (count >= 2 && ends[count - 2] == end) {
        timesMs[count - 1] = nowMs;
        return;
      }
      if (count == MAX_SAMPLES) {
        int dropped = leastUseful(nowMs);
        System.arraycopy(timesMs, dropped + 1, timesMs, dropped, count - dropped - 1);
        System.arraycopy(ends, dropped + 1, ends, dropped, count - dropped - 1);
      } else {
        timesMs = Arrays.copyOf(timesMs, count + 1);
        ends = Arrays.copyOf(ends, count + 1);
      }
      timesMs[ends.length - 1] = nowMs;
      ends[ends.length - 1] = end;
    }

    boolean endsAt(long end) {
      return ends.length > 0 && ends[ends.length - 1] == end;
    }

    /** The last high watermark still held at this time. */
    void extendTo(long timeMs) {
      if (ends.length > 0 && timesMs[ends.length - 1] < timeMs) {
        add(timeMs, ends[ends.length - 1]);
      }
    }

    /** The sample that leaves the smallest gap for its age. */
    private int leastUseful(long nowMs) {
      int best = 1;
      for (int i = 2; i < ends.length - 1; i++) {
        best = gapWithout(i, nowMs) < gapWithout(best, nowMs) ? i : best;
      }
      return best;
    }

    private double gapWithout(int i, long nowMs) {
      return (double) (timesMs[i + 1] - timesMs[i - 1]) / (nowMs - timesMs[i + 1] + LEAST_GAP_MS);
    }

    /** Like {@link #ageMs}, but the timestamp of a record before all samples does not count. */
    long confirmedAgeMs(long offset, @Nullable Long byTimestampMs, long nowMs) {
      return ageMs(offset, ends.length > 0 && ends[0] <= offset ? byTimestampMs : null, nowMs);
    }

    /** The age by the record's timestamp if the samples allow it, or else the least they allow. */
    long ageMs(long offset, @Nullable Long byTimestampMs, long nowMs) {
      int after = 0;
      while (after < ends.length && ends[after] <= offset) {
        after++;
      }
      long leastMs = after == ends.length ? 0 : nowMs - timesMs[after];
      long mostMs = after == 0 ? Long.MAX_VALUE : nowMs - timesMs[after - 1];
      return byTimestampMs == null || byTimestampMs < leastMs || byTimestampMs > mostMs
          ? leastMs
          : byTimestampMs;
    }
  }

  Arrivals(MetadataCache cache, LogChanges changes, LongSupplier nanoClock) {
    this.cache = cache;
    this.nanoClock = nanoClock;
    this.known = cache.image();
    this.knownMs = nowMs();
    this.outdated = changes.select("arrivals", Scope.CONDITION_AND_OFFSETS, this::isOutdated);
  }

  private long nowMs() {
    return TimeUnit.NANOSECONDS.toMillis(nanoClock.getAsLong());
  }

  private Optional<Partition> leaderOf(PartitionLog log) {
    return cache.replicaOf(log).filter(Partition::isLeader);
  }

  private synchronized boolean isOutdated(PartitionLog log) {
    Led led = timelines.get(log);
    return leaderOf(log)
        .map(leader ->
            led == null
                || led.leaderEpoch < leader.leaderEpoch()
                || !led.timeline.endsAt(leader.offsets().highWatermark()))
        .orElse(led != null);
  }

  /** Samples the partitions whose high watermarks have moved. This time stands for the others. */
  synchronized void sampleAll() {
    long nowMs = nowMs();
    MetadataImage image = cache.image();
    for (PartitionLog log : outdated.current()) {
      leaderOf(log).ifPresentOrElse(leader -> sampled(leader, nowMs), () -> timelines.remove(log));
    }
    known = image;
    knownMs = nowMs;
  }

  /** How long the record at an offset has been in the log. */
  synchronized long ageMs(Partition leader, long offset, @Nullable Long byTimestampMs) {
    long nowMs = nowMs();
    return sampled(leader, nowMs).ageMs(offset, byTimestampMs, nowMs);
  }

  /** The same, as far as this leader has seen it. */
  synchronized long confirmedAgeMs(Partition leader, long offset, @Nullable Long byTimestampMs) {
    long nowMs = nowMs();
    return sampled(leader, nowMs).confirmedAgeMs(offset, byTimestampMs, nowMs);
  }

  private Timeline sampled(Partition leader, long nowMs) {
    PartitionLog log = leader.log();
    Led led = timelines.get(log);
    if (led == null || led.leaderEpoch < leader.leaderEpoch()) {
      led = new Led(leader.leaderEpoch(), new Timeline());
      timelines.put(log, led);
      log.markChanged(); // The role may have ended already, and the timeline must not stay then.
      if (known.topics().getPartition(Ids.uuid(log.topicId()), leader.index()) == null) {
        led.timeline.add(knownMs, 0);
      }
    }
    led.timeline.extendTo(knownMs);
    // A new leader's high watermark may still be below records that arrived long ago.
    if (leader.isHighWatermarkCurrent()) {
      led.timeline.add(nowMs, leader.offsets().highWatermark());
    }
    return led.timeline;
  }
}
