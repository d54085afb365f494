package io.tidelog.testkit;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * Runs an action on a {@link SimDisk} repeatedly, cutting the power at each of its disk calls in
 * turn. After each cut it checks several of the possible disk states.
 *
 * <pre>{@code
 * CrashSweep.<Long>of((disk, acknowledge) -> { ...; acknowledge.accept(offset); })
 *     .startingWith(disk -> disk.createDirectories(DATA))
 *     .afterEachCut((disk, acknowledged) -> { open, check, append, close });
 * }</pre>
 *
 * <p>The action first runs to completion to count its calls. The sweep includes a cut after the
 * last call. The restarted disk must be left without open files. A failure names the cut and the
 * seed, and {@link #only} reproduces it.
 *
 * <p>An ordinary test run takes a {@link Sample} of the cuts; {@code ./dev test long} takes all.
 *
 * @param <T> what the action can acknowledge: facts that must hold after the cut
 */
public final class CrashSweep<T> {

  /** The action that the power cut interrupts. */
  public interface Action<T> {
    /**
     * Runs the action.
     *
     * @param acknowledge receives each fact at the moment when it is promised to be durable
     */
    void run(SimDisk disk, Consumer<T> acknowledge) throws Exception;
  }

  /** The check of the disk after a cut. */
  public interface Check<T> {
    /**
     * Throws if the check fails.
     *
     * @param disk the disk after the restart
     * @param acknowledged the facts that were acknowledged before the cut, in order
     */
    void check(SimDisk disk, List<T> acknowledged) throws Exception;
  }

  /** Sets up the durable state before the action. */
  public interface Preparation {
    void run(SimDisk disk) throws Exception;
  }

  private static final long NO_CUT = Long.MAX_VALUE;
  private static final long STILL_RECOVERING = -1;

  private final Action<T> action;
  private Preparation preparation = disk -> {};
  private Sample sample = Sample.oneIn(10);
  private int seeds = 5;
  private int firstCuts = 1;
  private boolean isSideBySide;
  private long onlyCut;
  private long onlySeed;

  private CrashSweep(Action<T> action) {
    this.action = action;
  }

  public static <T> CrashSweep<T> of(Action<T> action) {
    return new CrashSweep<>(action);
  }

  /** Sets the preparation for each run. What it writes is durable, even without a sync. */
  public CrashSweep<T> startingWith(Preparation prepared) {
    preparation = prepared;
    return this;
  }

  /** Sets how many outcomes of each cut are checked. The default is 5. */
  public CrashSweep<T> seeds(int number) {
    seeds = number;
    return this;
  }

  /**
   * In a sweep with two cuts, runs only every n-th first cut. By default, and with {@code
   * -Dsweep.whole=true}, all of them run.
   */
  public CrashSweep<T> everyFirstCut(int number) {
    firstCuts = Boolean.getBoolean("sweep.whole") ? 1 : number;
    return this;
  }

  /** Sets the sample of cuts. The default is one in ten. */
  public CrashSweep<T> sample(Sample cuts) {
    sample = cuts;
    return this;
  }

  /** Runs the cuts in parallel. The action and the check must share no state between cuts. */
  public CrashSweep<T> sideBySide() {
    isSideBySide = true;
    return this;
  }

  /** Runs only the cut and the seed that a failure named. */
  public CrashSweep<T> only(long cut, long seed) {
    onlyCut = cut;
    onlySeed = seed;
    return this;
  }

  /**
   * Runs the sweep.
   *
   * @return how many cuts the sweep has, sampled or not
   */
  public long afterEachCut(Check<T> check) throws Exception {
    if (onlyCut > 0) {
      Run cut = run(onlyCut);
      checkOutcome(cut, onlySeed, check);
      return 1;
    }
    long cuts = run(NO_CUT).changes + 1;
    IntStream chosen = sample.of(Math.toIntExact(cuts));
    (isSideBySide ? chosen.parallel() : chosen).forEach(cut -> checkOutcomes(cut + 1L, check));
    return cuts;
  }

  private void checkOutcomes(long cut, Check<T> check) {
    Run run;
    try {
      run = run(cut);
    } catch (Exception e) {
      throw new AssertionError("on the way to change " + cut, e);
    }
    for (long seed = 0; seed < seeds; seed++) {
      checkOutcome(run, seed, check);
    }
  }

  /**
   * Runs the sweep with a second power cut at each disk change of the recovery that follows the
   * first, and then checks. The recovery must leave no file open.
   *
   * @return how many pairs of cuts the sweep has, sampled or not
   */
  public long afterEachCutTwice(Preparation recovery, Check<T> check) throws Exception {
    long pairs = 0;
    long cuts = run(NO_CUT).changes + 1;
    for (long cut = 1L + firstCuts / 2; cut <= cuts; cut += firstCuts) {
      Run run = run(cut);
      for (long seed = 0; seed < seeds; seed++) {
        Sample seconds = sample.variant(cut * seeds + seed);
        long changes = STILL_RECOVERING;
        for (long second = 1; changes == STILL_RECOVERING; second++) {
          if (seconds.includes(second - 1)) {
            changes = cutAgain(run, seed, second, recovery, check);
          }
        }
        pairs += changes;
      }
    }
    return pairs;
  }

  /** Returns how many changes the recovery made, or STILL_RECOVERING if the cut came first. */
  private long cutAgain(Run run, long seed, long second, Preparation recovery, Check<T> check) {
    SimDisk found = run.disk.crash(seed);
    long before = found.changes();
    found.cutPowerAtChange(second);
    boolean isCut = false;
    try {
      try {
        recovery.run(found);
        found.close();
      } catch (Exception | Error e) {
        isCut = found.isPowerCut();
        if (!isCut) {
          throw e;
        }
      }
      SimDisk restarted = found.crash(seed + second);
      check.check(restarted, List.copyOf(run.acknowledged));
      restarted.close();
      return isCut ? STILL_RECOVERING : found.changes() - before;
    } catch (Exception | Error e) {
      throw new AssertionError(
          "after a power cut at change %d, outcome %d, and another at change %d of the recovery"
              .formatted(run.cut, seed, second),
          e);
    }
  }

  /**
   * Instead of cutting the power, fails each call in turn once, including reads, and then checks
   * the same disk. The action must leave no file open and may throw an {@link IOException}.
   *
   * @return how many calls the action makes
   */
  public long afterEachFailure(Check<T> check) throws Exception {
    for (long call = 1; ; call++) {
      if (!sample.includes(call - 1)) {
        continue;
      }
      SimDisk disk = prepared(call);
      long before = disk.calls();
      disk.failAtCall(call);
      List<T> acknowledged = Collections.synchronizedList(new ArrayList<>());
      try {
        action.run(disk, acknowledged::add);
      } catch (IOException e) {
        // the injected failure
      }
      long calls = disk.calls() - before;
      disk.heal();
      try {
        disk.close();
        check.check(disk, acknowledged);
        disk.close();
      } catch (Exception | AssertionError e) {
        throw new AssertionError("after the failure of call " + call, e);
      }
      if (calls < call) {
        return calls;
      }
    }
  }

  /** One run of the action, up to the cut. */
  private final class Run {
    private final long cut;
    private final SimDisk disk;
    private final List<T> acknowledged = Collections.synchronizedList(new ArrayList<>());
    private long changes;

    private Run(long cut) throws Exception {
      this.cut = cut;
      this.disk = prepared(cut);
    }
  }

  private Run run(long cut) throws Exception {
    Run run = new Run(cut);
    long before = run.disk.changes();
    if (cut != NO_CUT) {
      run.disk.cutPowerAtChange(cut);
    }
    try {
      action.run(run.disk, run.acknowledged::add);
      run.disk.close();
    } catch (Exception | Error e) {
      if (!run.disk.isPowerCut()) {
        throw e;
      }
    }
    run.changes = run.disk.changes() - before;
    return run;
  }

  private SimDisk prepared(long seed) throws Exception {
    SimDisk disk = new SimDisk(seed);
    preparation.run(disk);
    disk.close();
    return disk.restart(seed);
  }

  private void checkOutcome(Run run, long seed, Check<T> check) {
    SimDisk restarted = run.disk.crash(seed);
    try {
      check.check(restarted, List.copyOf(run.acknowledged));
      restarted.close();
    } catch (Exception | Error e) {
      throw new AssertionError(
          "after a power cut at change %d, outcome %d (repeat with .only(%d, %d)); acknowledged: %s"
              .formatted(run.cut, seed, run.cut, seed, run.acknowledged),
          e);
    }
  }
}
