package io.tidelog.testkit;

import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * Chooses which cases of a sweep run: one of every few consecutive cases, so that every part of the
 * sweep is covered. The choice is the same in every run. {@code -Dsweep.seed=N} makes another
 * choice, and {@code -Dsweep.long=true}, which {@code ./dev test long} sets, runs every case.
 */
public final class Sample {
  /** Every case. */
  public static final Sample ALL = new Sample(1, 0);

  private final int oneIn;
  private final long seed;

  Sample(int oneIn, long seed) {
    this.oneIn = oneIn;
    this.seed = seed;
  }

  /** Whether this run is to cover every case. */
  public static boolean isLongRun() {
    return Boolean.getBoolean("sweep.long") || Boolean.getBoolean("sweep.whole");
  }

  /** One case in so many, or all of them in a long run. */
  public static Sample oneIn(int cases) {
    return isLongRun() ? ALL : new Sample(cases, Long.getLong("sweep.seed", 1));
  }

  /** One of these cases, which are too slow to run all, or all of them in a long run. */
  public static <T> List<T> oneOf(List<T> cases) {
    Sample sample = oneIn(cases.size());
    return IntStream.range(0, cases.size()).filter(sample::includes).mapToObj(cases::get).toList();
  }

  /** A sample of the same size with other cases, for another variant of the same sweep. */
  public Sample variant(long number) {
    return new Sample(oneIn, new SplittableRandom(seed).nextLong() + number);
  }

  /** Whether the case with this number, counted from 0, runs. */
  public boolean includes(long number) {
    long group = number / oneIn;
    return number % oneIn == new SplittableRandom(seed * 1_000_003 + group).nextInt(oneIn);
  }

  /** The numbers of the cases that run. The last case always does, so a sample is never empty. */
  public IntStream of(int cases) {
    Sample chosen = variant(cases);
    return IntStream.range(0, cases).filter(n -> n == cases - 1 || chosen.includes(n));
  }
}
