package io.tidelog.testkit;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/**
 * A property of all lists of operations, tested on random lists. A failing list is shrunk by
 * dropping operations for as long as it still fails.
 *
 * <pre>{@code
 * Property.<Op>named("the log agrees with its model").operations(200, Op::random)
 *     .holds(operations -> ...);
 * }</pre>
 *
 * <p>Every sublist must be a valid input: an operation that makes no sense at its position should
 * do nothing.
 *
 * <p>The lists are the same in every run. An ordinary test run tries a {@link Sample} of them, and
 * {@code ./dev test long} tries all. {@code -Dtidelog.seed=N} tries only the list that a failure
 * named. {@code -Dtidelog.seconds=N} tries other lists for N seconds, and {@code -Dtidelog.runs=N}
 * tries N lists that are the same in every run.
 *
 * @param <T> an operation; a failure shows its {@code toString}
 */
public final class Property<T> {

  /** Applies the operations to a fresh subject, and throws if the property does not hold. */
  public interface Claim<T> {
    void check(List<T> operations) throws Exception;
  }

  private static final int SHOWN_OPERATIONS = 40;

  private final String name;
  private final String test;
  private int runs = 100;
  private int length = 100;
  private Function<RandomGenerator, T> operation;

  private Property(String name, String test) {
    this.name = name;
    this.test = test;
  }

  /**
   * Begins a property.
   *
   * @param name the claim, as a sentence
   */
  public static <T> Property<T> named(String name) {
    Class<?> test =
        StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE).getCallerClass();
    return new Property<>(name, test.getSimpleName());
  }

  /** Sets how many lists are tried. The default is 100. */
  public Property<T> runs(int number) {
    runs = number;
    return this;
  }

  /** Lists of 1 to {@code atMost} operations. */
  public Property<T> operations(int atMost, Function<RandomGenerator, T> random) {
    length = atMost;
    operation = random;
    return this;
  }

  /**
   * Tests the property.
   *
   * @throws AssertionError with the seed and the shrunk operations; its cause is the failure
   */
  public void holds(Claim<T> claim) {
    Long only = Long.getLong("tidelog.seed");
    if (only != null) {
      tryOne(only, claim);
      return;
    }
    Long seconds = Long.getLong("tidelog.seconds");
    if (seconds != null) {
      tryFor(seconds, claim);
      return;
    }
    Integer requested = Integer.getInteger("tidelog.runs");
    IntStream chosen = requested == null ? Sample.oneIn(5).of(runs) : Sample.ALL.of(requested);
    chosen.forEach(run -> tryOne(name.hashCode() + (long) run, claim));
  }

  private void tryFor(long seconds, Claim<T> claim) {
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
    long first = new SplittableRandom().nextLong(1, 1L << 40);
    long run = 0;
    while (System.nanoTime() < end) {
      tryOne(first + run++, claim);
    }
    System.out.printf("\"%s\" held for %,d lists, seeds %d and up%n", name, run, first);
  }

  private void tryOne(long seed, Claim<T> claim) {
    RandomGenerator random = new SplittableRandom(seed);
    List<T> operations = new ArrayList<>();
    for (int left = 1 + random.nextInt(length); left > 0; left--) {
      operations.add(operation.apply(random));
    }
    Throwable failure = failureOf(operations, claim);
    if (failure != null) {
      report(seed, operations.size(), shrink(operations, claim), claim);
    }
  }

  private static <T> Throwable failureOf(List<T> operations, Claim<T> claim) {
    try {
      claim.check(operations);
      return null;
    } catch (Exception | AssertionError e) {
      return e;
    }
  }

  /** Drops ranges of operations, longest first, as long as the rest still fails. */
  private static <T> List<T> shrink(List<T> failing, Claim<T> claim) {
    List<T> left = failing;
    for (int stretch = left.size() / 2;
        stretch >= 1;
        stretch = Math.min(stretch / 2, left.size())) {
      int at = 0;
      while (at < left.size()) {
        List<T> fewer = new ArrayList<>(left.subList(0, at));
        fewer.addAll(left.subList(Math.min(left.size(), at + stretch), left.size()));
        if (failureOf(fewer, claim) != null) {
          left = fewer;
        } else {
          at += stretch;
        }
      }
    }
    return left;
  }

  private void report(long seed, int before, List<T> operations, Claim<T> claim) {
    Throwable failure = failureOf(operations, claim);
    String line =
        "\"%s\" does not hold: repeat with ./dev test %s -Dtidelog.seed=%d; %d of %d operations are enough: %s"
            .formatted(name, test, seed, operations.size(), before, shown(operations));
    throw new AssertionError(line, failure);
  }

  private static String shown(List<?> operations) {
    return operations.size() <= SHOWN_OPERATIONS
        ? operations.toString()
        : operations.subList(0, SHOWN_OPERATIONS) + " …";
  }
}
