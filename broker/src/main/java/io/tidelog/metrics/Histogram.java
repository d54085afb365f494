package io.tidelog.metrics;

import java.util.concurrent.atomic.AtomicLongArray;

/** Counts durations in the buckets of {@link Distribution}. One writer at a time, any readers. */
final class Histogram {
  /** The sums of the buckets follow their counts. */
  private static final int SUMS = Distribution.BUCKETS;

  private final AtomicLongArray cells = new AtomicLongArray(2 * Distribution.BUCKETS);

  void record(long nanos) {
    int bucket = Distribution.bucketOf(nanos);
    add(cells, bucket, 1);
    // A long would overflow: 10,000 waiting fetches add up to 2^63 nanoseconds in 11 days.
    cells.lazySet(SUMS + bucket, Double.doubleToRawLongBits(sumNanos(bucket) + Math.max(0, nanos)));
  }

  /** Adds to a cell that no other thread writes, which needs no atomic instruction. */
  static void add(AtomicLongArray cells, int index, long amount) {
    cells.lazySet(index, cells.get(index) + amount);
  }

  Distribution read() {
    long[] counts = new long[Distribution.BUCKETS];
    double[] sumsNanos = new double[Distribution.BUCKETS];
    for (int i = 0; i < counts.length; i++) {
      sumsNanos[i] = sumNanos(i);
      counts[i] = cells.get(i);
    }
    return new Distribution(counts, sumsNanos);
  }

  private double sumNanos(int bucket) {
    return Double.longBitsToDouble(cells.get(SUMS + bucket));
  }
}
