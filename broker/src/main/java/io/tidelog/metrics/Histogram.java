package io.tidelog.metrics;

import java.util.concurrent.atomic.AtomicLongArray;

/** Counts durations in the buckets of {@link Distribution}. One writer at a time, any readers. */
final class Histogram {
  private static final int SUM = Distribution.BUCKETS;

  private final AtomicLongArray cells = new AtomicLongArray(Distribution.BUCKETS + 1);

  void record(long nanos) {
    add(cells, Distribution.bucketOf(nanos), 1);
    // A long would overflow: 10,000 waiting fetches add up to 2^63 nanoseconds in 11 days.
    cells.lazySet(SUM, Double.doubleToRawLongBits(sumNanos() + Math.max(0, nanos)));
  }

  /** Adds to a cell that no other thread writes, which needs no atomic instruction. */
  static void add(AtomicLongArray cells, int index, long amount) {
    cells.lazySet(index, cells.get(index) + amount);
  }

  Distribution read() {
    long[] counts = new long[Distribution.BUCKETS];
    for (int i = 0; i < counts.length; i++) {
      counts[i] = cells.get(i);
    }
    return new Distribution(counts, sumNanos());
  }

  private double sumNanos() {
    return Double.longBitsToDouble(cells.get(SUM));
  }
}
