package io.tidelog.storage.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.storage.recovery.StatedDirectory.Stop;
import io.tidelog.storage.tools.repair.Repair;
import io.tidelog.storage.tools.verify.Finding;
import io.tidelog.storage.tools.verify.Verifier;
import io.tidelog.storage.tools.verify.VerifyOptions;
import io.tidelog.testkit.Harm;
import io.tidelog.testkit.MissingParts;
import io.tidelog.testkit.Sample;
import io.tidelog.testkit.SimDisk;
import io.tidelog.testkit.WrongStatements;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Whatever one side file says wrongly, in its own format, and whatever part of the directory is
 * gone: no record that the logs hold is hidden, no deleted one shown, no offset used again; a check
 * names it, a repair settles it. Only where two possible offsets contradict each other deleted
 * records may be shown, and after a crash some hidden, which is told.
 */
@Tag("simulated")
class WrongStatementsTest {
  private static final VerifyOptions OPTIONS =
      VerifyOptions.batches().withThreads(1).withTopics(StatedStore.TOPICS);

  /** One harm in so many is tried after each stop, unless all are: that takes two minutes. */
  private static final int SHARE = 16;

  /** First offsets, where logs begin and end, and some that no log here has reached. */
  private static final long[] NUMBERS = {0, 4, 5, 10, 11, 1L << 31, Long.MAX_VALUE};

  private static StatedDirectory directory;
  private static List<Harm> harms;

  @BeforeAll
  static void make() throws IOException {
    directory = StatedDirectory.make();
    harms = new ArrayList<>(WrongStatements.in(directory.files(), NUMBERS));
    harms.addAll(MissingParts.of(StatedDirectory.DATA, directory.files()));
  }

  @ParameterizedTest
  @EnumSource
  void neither_hide_records_nor_show_deleted_ones_nor_pass_unsaid(Stop stop) throws IOException {
    Set<String> usual = findings(directory.diskAfter(stop));
    Map<String, List<String>> faults = new ConcurrentSkipListMap<>();
    IntStream.range(0, harms.size())
        .filter(number -> Sample.isLongRun() || number % SHARE == stop.ordinal())
        .mapToObj(harms::get)
        .parallel()
        .forEach(harm -> {
          List<String> found = faults(harm, stop, usual);
          if (!found.isEmpty()) {
            faults.put(harm.toString(), found);
          }
        });
    faults.forEach((harm, found) -> System.out.println("SWEEP " + harm + ": " + found));
    assertThat(faults).isEmpty();
  }

  private static List<String> faults(Harm harm, Stop stop, Set<String> usual) {
    try {
      SimDisk harmed = harmed(harm, stop);
      StatedJudge judge = new StatedJudge(harmed, stop);
      List<String> said = new ArrayList<>();
      List<String> faults = judge.faults(harmed, said);
      if (judge.hasSeenDoubt() && said.isEmpty()) {
        faults.add("a start does not tell that it is in doubt");
      }
      if (!said.isEmpty() && usual.containsAll(findings(harmed(harm, stop)))) {
        faults.add("a check does not find what a start tells: " + said);
      }
      SimDisk repaired = repaired(harm, stop);
      said.clear();
      judge.faults(repaired, said).forEach(fault -> faults.add("after a repair " + fault));
      if (!said.isEmpty() && usual.containsAll(findings(repaired(harm, stop)))) {
        faults.add("after a repair a start tells " + said);
      }
      return faults;
    } catch (IOException | RuntimeException | AssertionError failure) {
      return List.of("it failed: " + failure + " " + List.of(failure.getStackTrace()));
    }
  }

  private static SimDisk harmed(Harm harm, Stop stop) throws IOException {
    SimDisk disk = directory.diskAfter(stop);
    harm.doTo(disk);
    return disk;
  }

  private static SimDisk repaired(Harm harm, Stop stop) throws IOException {
    SimDisk disk = harmed(harm, stop);
    Repair repair = new Repair(disk, StatedDirectory.DATA, OPTIONS);
    Repair.Plan left = repair.apply(StatedDirectory.KEPT, step -> {});
    assertThat(left.isSound()).as("a repair leaves %s", left).isTrue();
    return disk;
  }

  private static Set<String> findings(SimDisk disk) throws IOException {
    Set<String> findings = new HashSet<>();
    for (Finding each : Verifier.verify(disk, StatedDirectory.DATA, OPTIONS).findings()) {
      findings.add(each.kind() + " " + each);
    }
    return findings;
  }
}
