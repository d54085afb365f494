package io.tidelog.metrics;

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

  public static final Distribution EMPTY = new Distribution(new long[BUCKETS], 0);

  private final long[] counts;
  private final double sumNanos;

  Distribution(long[] counts, double sumNanos) {
    this.counts = counts;
    this.sumNanos = sumNanos;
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
    return sumNanos;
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
    for (int i = 0; i < BUCKETS; i++) {
      result[i] = counts[i] + sign * other.counts[i];
    }
    return new Distribution(result, sumNanos + sign * other.sumNanos);
  }

  /**
   * Estimates a quantile by linear interpolation within its bucket, as Prometheus does.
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
        double share = (rank - below) / counts[i];
        return i == BUCKETS - 1 ? lower : lower + (upperBoundNanos(i) - lower) * share;
      }
      below += counts[i];
    }
    return Double.NaN;
  }
}
