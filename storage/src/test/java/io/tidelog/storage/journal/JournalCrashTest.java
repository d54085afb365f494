package io.tidelog.storage.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.disk.Disk;
import io.tidelog.storage.journal.Node.Role;
import io.tidelog.storage.journal.Script.Part;
import io.tidelog.testkit.CrashSweep;
import io.tidelog.testkit.DiskCall;
import io.tidelog.testkit.Sample;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Wherever a {@link Script} is interrupted, no acknowledged record is lost, no removed one is
 * revived, and no doubt is reported. {@link JournalCanaryTest} shows that these checks can fail.
 */
@Tag("windows")
@Tag("simulated")
class JournalCrashTest {
  /** Of the steps that follow a failure, these are followed by a power cut. */
  private static final List<Integer> CHECKED_STEPS = List.of(0, 2, 8, 30);

  static CrashSweep<Ledger> sweep(Role role, UnaryOperator<Disk> around, Part... parts) {
    return CrashSweep.<Ledger>of(
            (disk, acknowledge) -> {
              disk.keepNoStacks();
              Script script = new Script(around.apply(disk), role);
              acknowledge.accept(script.ledger);
              script.run(parts);
            })
        .startingWith(disk -> Script.prepare(disk, role));
  }

  static void check(SimDisk disk, List<Ledger> ledger) throws IOException {
    disk.keepNoStacks();
    ledger.getFirst().check(disk);
  }

  @ParameterizedTest
  @EnumSource(names = {"SINGLE_NODE", "FOLLOWER"})
  void a_power_cut_at_any_call_changes_nothing_that_was_promised(Role role) throws Exception {
    long cuts =
        sweep(role, WriteOnce::new, Part.values())
            .seeds(3)
            .sample(Sample.oneIn(60))
            .afterEachCut(JournalCrashTest::check);

    assertThat(cuts).isGreaterThan(700);
  }

  @ParameterizedTest
  @EnumSource(names = {"SINGLE_NODE", "FOLLOWER"})
  void a_second_power_cut_during_the_replay_changes_nothing(Role role) throws Exception {
    long pairs =
        sweep(role, disk -> disk, Part.values())
            .seeds(1)
            .everyFirstCut(Sample.isLongRun() ? 23 : 331)
            .sample(Sample.oneIn(12))
            .afterEachCutTwice(disk -> new Node(disk, role).close(), JournalCrashTest::check);

    assertThat(pairs).isGreaterThan(100);
  }

  /** The first startup finds rounds and records that are only in the page cache. */
  @ParameterizedTest
  @EnumSource(names = {"SINGLE_NODE", "FOLLOWER"})
  void a_power_cut_after_a_kill_and_its_replay_changes_nothing(Role role) throws Exception {
    SimDisk whole = prepared(role, 0);
    new Script(whole, role).run(Part.values());
    for (int change : Sample.oneIn(150).of((int) whole.changes()).toArray()) {
      SimDisk disk = prepared(role, change);
      Script script = new Script(disk, role);
      disk.cutPowerAtChange(change + 1L);
      runUntilCut(disk, () -> script.run(Part.values()));
      SimDisk killed = disk.kill(change);
      killed.cutPowerAtChange(1 + change % 41);
      runUntilCut(killed, () -> new Node(killed, role));
      check(script, killed.crash(change), "a kill at change " + (change + 1));
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"SINGLE_NODE", "FOLLOWER"})
  void a_failure_of_any_call_changes_nothing_that_was_promised(Role role) throws Exception {
    SimDisk whole = prepared(role, 0);
    new Script(whole, role).run(Part.values());
    for (int call : Sample.oneIn(400).of((int) whole.calls()).toArray()) {
      runWithTrouble(role, call + 1, SimDisk::failAtCall);
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"SINGLE_NODE", "FOLLOWER"})
  void a_disk_that_is_full_from_any_call_on_changes_nothing(Role role) throws Exception {
    SimDisk whole = prepared(role, 0);
    new Script(whole, role).run(Part.values());
    for (int call : Sample.oneIn(400).of((int) whole.calls()).toArray()) {
      if (call % 5 == 0 || !Sample.isLongRun()) {
        runWithTrouble(role, call + 1, JournalCrashTest::fillAtCall);
      }
    }
  }

  private static void fillAtCall(SimDisk disk, int call) {
    disk.failWhen((DiskCall _) -> {
      if (disk.calls() == call) {
        disk.limitSpace(call % 3 * 200L);
      }
      return false;
    });
  }

  private static void runWithTrouble(Role role, int call, BiConsumer<SimDisk, Integer> trouble)
      throws IOException {
    SimDisk disk = prepared(role, call);
    trouble.accept(disk, call);
    Script script = new Script(disk, role).despiteFailures();
    int[] steps = {0};
    script.afterEachStep(() -> {
      if (disk.calls() >= call && CHECKED_STEPS.contains(steps[0]++)) {
        String when = "trouble at call %d, and %d steps".formatted(call, steps[0]);
        check(script, call % 2 == 0 ? disk.worstCrashImage() : disk.crashImage(call), when);
      }
    });
    try {
      script.run(Part.values());
    } catch (IOException _) {
      // Startup or shutdown has failed.
    }
    check(script, disk.worstCrashImage(), "trouble at call " + call);
  }

  static SimDisk prepared(Role role, long seed) throws IOException {
    SimDisk disk = new SimDisk(seed);
    disk.keepNoStacks();
    Script.prepare(disk, role);
    SimDisk restarted = disk.restart(seed);
    restarted.keepNoStacks();
    return restarted;
  }

  static void runUntilCut(SimDisk disk, Script.Step work) throws IOException {
    try {
      work.run();
    } catch (IOException | RuntimeException | Error e) {
      if (!disk.isPowerCut()) {
        throw e;
      }
    }
  }

  private static void check(Script script, SimDisk image, String when) {
    image.keepNoStacks();
    image.limitSpace(1L << 40);
    try {
      script.ledger.check(image);
    } catch (IOException | RuntimeException | AssertionError e) {
      throw new AssertionError("after " + when + "; acknowledged: " + script.ledger, e);
    }
  }
}
