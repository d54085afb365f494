package io.tidelog.simulation;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.LongFunction;
import java.util.stream.IntStream;
import org.apache.kafka.common.utils.Utils;

/**
 * Runs seeds and reports their failures. The system properties are:
 *
 * <ul>
 *   <li>{@code sim.trace}: how many of the last lines of a failure's trace are printed;
 *   <li>{@code sim.verbose}: whether it also has the committed records, and all requests but Fetch;
 *   <li>{@code sim.seconds}: the time after which no further seed begins;
 *   <li>{@code sim.ordinary}: whether each seed is an {@link OrdinaryDay};
 *   <li>{@code sim.tuned}: whether each seed has a {@link Tuning};
 *   <li>{@code sim.hangs}: whether each seed is a short one with {@link Hangs};
 *   <li>{@code sim.tiered}: whether each seed has a {@link TierWorkload};
 *   <li>{@code sim.backup}: whether each seed has a {@link BackupWorkload};
 *   <li>{@code sim.without}: faults and extras that no seed has, separated by commas.
 * </ul>
 */
public final class Seeds {
  static final boolean IS_VERBOSE = Boolean.getBoolean("sim.verbose");

  private static final boolean IS_ORDINARY = Boolean.getBoolean("sim.ordinary");
  private static final boolean IS_TUNED = Boolean.getBoolean("sim.tuned");
  private static final boolean HAS_HANGS = Boolean.getBoolean("sim.hangs");
  private static final int TRACE_LINES = 80;
  private static final int PROGRESS_SEEDS = 500;

  private Seeds() {}

  /**
   * Arguments: the number of seeds and the first one. With one seed it prints the whole trace, and
   * with more it saves that of each failure.
   */
  public static void main(String[] arguments) {
    long count = Long.parseLong(arguments[0]);
    long first = Long.parseLong(arguments[1]);
    long startNanos = System.nanoTime();
    Map<String, Integer> counts = new TreeMap<>();
    AtomicLong failures = new AtomicLong();
    AtomicLong done = new AtomicLong();
    run(
        first,
        count,
        counts,
        (sim, violation) -> {
          if (count == 1) {
            System.out.println(report(sim, violation, Integer.MAX_VALUE));
          } else if (violation != null) {
            System.out.println(save(sim, violation) + ": " + violation.getMessage());
          }
          if (done.incrementAndGet() % PROGRESS_SEEDS == 0) {
            System.out.printf(
                Locale.ROOT,
                "%d seeds in %d s%n",
                done.get(),
                TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startNanos));
          }
          if (violation != null) {
            failures.incrementAndGet();
          }
        });
    System.out.println(counts);
    System.out.printf(
        Locale.ROOT,
        "%d of %d seeds failed, in %d s%n",
        failures.get(),
        done.get(),
        TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startNanos));
    System.exit(failures.get() == 0 ? 0 : 1);
  }

  private static Path save(Simulation sim, Violation violation) {
    Path directory = Path.of("target", "sim");
    try {
      return Files.writeString(
          Files.createDirectories(directory).resolve(sim.scenario.seed() + ".txt"),
          report(sim, violation, Integer.MAX_VALUE) + "\n");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** About half of the seeds have the default durability, with those that draw it themselves. */
  static Scenario scenario(long seed) {
    if (HAS_HANGS) {
      return filtered(Scenario.hangs(seed));
    }
    Scenario drawn = drawn(seed);
    return seed % 3 == 0 || seed % 12 == 5 ? drawn.withDefaultDurability() : drawn;
  }

  /** Every third seed is an ordinary day, and every sixth is tuned. */
  private static Scenario drawn(long seed) {
    if (IS_TUNED || (seed % 6 == 4 && !IS_ORDINARY)) {
      return filtered(Scenario.of(seed).tuned());
    }
    return filtered(seed % 3 == 2 || IS_ORDINARY ? Scenario.ordinaryDay(seed) : Scenario.of(seed));
  }

  private static boolean drawsWrongClock(Scenario scenario) {
    return scenario.brokers() >= 3
        && !scenario.has(Scenario.Extra.HANGS)
        && WrongClock.isDrawnBy(scenario.seed());
  }

  /** Adds what the seed draws from another stream, and removes what {@code sim.without} names. */
  private static Scenario filtered(Scenario plain) {
    Scenario all = drawsWrongClock(plain) ? plain.withWrongClock() : plain;
    all = Journaling.isDrawnBy(all.seed()) ? all.with(Scenario.Extra.JOURNAL) : all;
    Set<Fault> faults = EnumSet.noneOf(Fault.class);
    List<String> without = List.of(System.getProperty("sim.without", "").split(",", -1));
    all.faults().stream().filter(fault -> !without.contains(fault.name())).forEach(faults::add);
    Set<Scenario.Extra> extras = EnumSet.noneOf(Scenario.Extra.class);
    all.extras().stream().filter(extra -> !without.contains(extra.name())).forEach(extras::add);
    return all.with(faults, extras);
  }

  /**
   * Runs seeds on all processors.
   *
   * @param counts receives how often each kind of thing has happened
   * @param then gets each simulation with its violation or null, on one thread at a time
   */
  static void run(
      long first, long count, Map<String, Integer> counts, BiConsumer<Simulation, Violation> then) {
    run(
        first,
        count,
        seed ->
            Boolean.getBoolean("sim.tiered")
                ? TierWorkload.simulation(filtered(Scenario.of(seed)), Flaw.NONE)
                : Boolean.getBoolean("sim.backup")
                    ? BackupWorkload.simulation(filtered(Scenario.of(seed)), Flaw.NONE)
                    : new Simulation(scenario(seed), Flaw.NONE),
        counts,
        then);
  }

  static void run(
      long first,
      long count,
      LongFunction<Simulation> simulations,
      Map<String, Integer> counts,
      BiConsumer<Simulation, Violation> then) {
    AtomicLong next = new AtomicLong(first);
    long startNanos = System.nanoTime();
    long maxNanos = TimeUnit.SECONDS.toNanos(Long.getLong("sim.seconds", Long.MAX_VALUE));
    int threads =
        (int)
            Math.min(
                count,
                Integer.getInteger("sim.threads", Runtime.getRuntime().availableProcessors()));
    ExecutorService pool = Executors.newFixedThreadPool(threads);
    Runnable work =
        () -> {
          for (long seed = next.getAndIncrement();
              seed < first + count && System.nanoTime() - startNanos < maxNanos;
              seed = next.getAndIncrement()) {
            Simulation sim = simulations.apply(seed);
            Violation violation = violationOf(sim);
            synchronized (next) {
              sim.events.counts().forEach((what, times) -> counts.merge(what, times, Integer::sum));
              then.accept(sim, violation);
            }
          }
        };
    try {
      CompletableFuture.allOf(
              IntStream.range(0, threads)
                  .mapToObj(i -> CompletableFuture.runAsync(work, pool))
                  .toArray(CompletableFuture<?>[]::new))
          .join();
    } finally {
      pool.shutdown();
    }
  }

  /** Null if all checks hold. */
  static Violation violationOf(Simulation sim) {
    try {
      sim.run();
      return null;
    } catch (Violation violation) {
      return violation;
    }
  }

  static String report(Simulation sim, Violation violation) {
    return report(sim, violation, Integer.getInteger("sim.trace", TRACE_LINES));
  }

  private static String report(Simulation sim, Violation violation, int traceLines) {
    List<String> trace = sim.events.trace();
    List<String> lines =
        new ArrayList<>(trace.subList(Math.max(0, trace.size() - traceLines), trace.size()));
    if (violation != null && violation.getCause() != null) {
      lines.add(Utils.stackTrace(violation.getCause()));
    }
    lines.addAll(sim.describe());
    lines.add(sim.scenario.toString());
    lines.add(
        violation == null
            ? "All checks hold; digest " + sim.events.digest()
            : violation.getMessage());
    lines.add("Repeat it with: " + optionsOf(sim) + "./dev sim 1 " + sim.scenario.seed());
    return String.join("\n", lines);
  }

  private static String optionsOf(Simulation sim) {
    List<String> without = new ArrayList<>();
    if (!sim.scenario.has(Scenario.Extra.WRONG_CLOCK) && drawsWrongClock(sim.scenario)) {
      without.add("WRONG_CLOCK");
    }
    if (!sim.scenario.has(Scenario.Extra.JOURNAL) && Journaling.isDrawnBy(sim.scenario.seed())) {
      without.add("JOURNAL");
    }
    String options =
        (sim.workload instanceof TierWorkload ? " -Dsim.tiered=true" : "")
            + (sim.workload instanceof BackupWorkload ? " -Dsim.backup=true" : "")
            + (IS_ORDINARY ? " -Dsim.ordinary=true" : "")
            + (IS_TUNED ? " -Dsim.tuned=true" : "")
            + (sim.scenario.has(Scenario.Extra.HANGS) ? " -Dsim.hangs=true" : "")
            + (without.isEmpty() ? "" : " -Dsim.without=" + String.join(",", without));
    return options.isEmpty() ? "" : "JAVA_TOOL_OPTIONS='" + options.strip() + "' ";
  }
}
