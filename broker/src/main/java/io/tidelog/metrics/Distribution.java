package io.tidelog.metrics;

import java.util.Arrays;

/** An immutable reading of a histogram of durations. */
public final class Distribution {
  private static final long US = 1_000;
  private static final long MS = 1_000_000;

  /** Inclusive. The last bucket has no bound. */
  private static final long[] UPPER_BOUNDS_NANOS = {
    25 * US,
    50 * US,
    100 * US,
    250 * US,
    500 * US,
    MS,
    2_500 * US,
    5 * MS,
    10 * MS,
    25 * MS,
    50 * MS,
    100 * MS,
    250 * MS,
    500 * MS,
    1_000 * MS,
    2_500 * MS,
    5_000 * MS,
    10_000 * MS,
    30_000 * MS
  };

  public static final int BUCKETS = UPPER_BOUNDS_NANOS.length + 1;

  public static final Distribution EMPTY = new Distribution(new long[BUCKETS], new double[BUCKETS]);

  private final long[] counts;
  private final double[] sumsNanos;

  Distribution(long[] counts, double[] sumsNanos) {
    this.counts = counts;
    this.sumsNanos = sumsNanos;
  }

  static int bucketOf(long nanos) {
    int bucket = 0;
    while (bucket < UPPER_BOUNDS_NANOS.length && nanos > UPPER_BOUNDS_NANOS[bucket]) {
      bucket++;
    }
    return bucket;
  }

  /** The longest duration that a bucket holds; infinite for the last one. */
  public static double upperBoundNanos(int bucket) {
    return bucket < UPPER_BOUNDS_NANOS.length
        ? (double) UPPER_BOUNDS_NANOS[bucket]
        : Double.POSITIVE_INFINITY;
  }

  /** The number of durations in one bucket, without those of lower buckets. */
  public long countIn(int bucket) {
    return counts[bucket];
  }

  public long count() {
    long count = 0;
    for (long inBucket : counts) {
      count += inBucket;
    }
    return count;
  }

  public double sumNanos() {
    return Arrays.stream(sumsNanos).sum();
  }

  public Distribution plus(Distribution other) {
    return combine(other, 1);
  }

  /** What was recorded since an earlier reading. */
  public Distribution minus(Distribution earlier) {
    return combine(earlier, -1);
  }

  private Distribution combine(Distribution other, int sign) {
    long[] result = new long[BUCKETS];
    double[] sums = new double[BUCKETS];
    for (int i = 0; i < BUCKETS; i++) {
      result[i] = counts[i] + sign * other.counts[i];
      sums[i] = sumsNanos[i] + sign * other.sumsNanos[i];
    }
    return new Distribution(result, sums);
  }

  /**
   * Estimates a quantile. The durations of a bucket count as spread evenly around their mean, so
   * fetches that all wait for 501 ms give about that, and not the middle of their bucket.
   *
   * @param quantile from 0 to 1
   * @return NaN if nothing was recorded
   */
  public double quantileNanos(double quantile) {
    double rank = quantile * count();
    long below = 0;
    for (int i = 0; i < BUCKETS; i++) {
      if (counts[i] > 0 && below + counts[i] >= rank) {
        double lower = i == 0 ? 0 : upperBoundNanos(i - 1);
        double mean = Math.max(lower, Math.min(upperBoundNanos(i), sumsNanos[i] / counts[i]));
        double spread =
            counts[i] == 1 || i == BUCKETS - 1
                ? 0
                : Math.min(mean - lower, upperBoundNanos(i) - mean);
        return mean + spread * (2 * (rank - below) / counts[i] - 1);
      }
      below += counts[i];
    }
    return Double.NaN;
  }
}
