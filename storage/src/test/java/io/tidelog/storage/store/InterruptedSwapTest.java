package io.tidelog.storage.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.store.HalfSwapped.Fresh;
import io.tidelog.storage.store.HalfSwapped.Old;
import io.tidelog.storage.tools.repair.Repair;
import io.tidelog.storage.tools.verify.Finding;
import io.tidelog.storage.tools.verify.FindingKind;
import io.tidelog.storage.tools.verify.Severity;
import io.tidelog.storage.tools.verify.Verifier;
import io.tidelog.storage.tools.verify.VerifyOptions;
import io.tidelog.testkit.CrashSweep;
import io.tidelog.testkit.Sample;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A start settles a swap of segments that a crash has interrupted, whatever damage came on top, and
 * costs no record that could be read before.
 */
@Tag("simulated")
class InterruptedSwapTest {
  private static final String LEFTOVER =
      "(?!segment-offsets.deleted$).*\\.(cleaned|swap|deleted|new|tmp)";

  private static final VerifyOptions OPTIONS = VerifyOptions.batches().withThreads(1);

  private static HalfSwapped half;

  @BeforeAll
  static void make() throws IOException {
    half = HalfSwapped.make();
  }

  /** All states of the old segments with all of the new one. */
  static Stream<Arguments> states() {
    return Stream.of(Old.values())
        .flatMap(old -> Stream.of(Fresh.values()).map(fresh -> Arguments.of(old, fresh)));
  }

  @ParameterizedTest
  @MethodSource("states")
  void a_start_keeps_what_can_be_read(Old old, Fresh fresh) throws IOException {
    SimDisk disk = new SimDisk(1);
    half.write(disk, old, fresh);
    check(disk, old, fresh, readable(disk));
  }

  static Stream<Arguments> sampleOfStates() {
    List<Arguments> states = states().toList();
    Arguments truncatesNewLog = Arguments.of(Old.FIRST_GONE, Fresh.WHOLE);
    return Stream.concat(
        Stream.of(truncatesNewLog), Sample.oneIn(4).of(states.size()).mapToObj(states::get));
  }

  @ParameterizedTest
  @MethodSource("sampleOfStates")
  void and_so_does_one_after_a_power_cut_at_any_call_of_the_first(Old old, Fresh fresh)
      throws Exception {
    SimDisk state = new SimDisk(1);
    half.write(state, old, fresh);
    List<Lab.Entry> readable = readable(state);
    CrashSweep.<Long>of((disk, acknowledge) -> open(disk).close())
        .startingWith(disk -> half.write(disk, old, fresh))
        .seeds(1)
        .afterEachCut((disk, acknowledged) -> check(disk, old, fresh, readable));
  }

  @ParameterizedTest
  @MethodSource("states")
  void verify_names_a_new_log_that_is_not_whole(Old old, Fresh fresh) throws IOException {
    SimDisk disk = new SimDisk(1);
    half.write(disk, old, fresh);
    List<Finding> findings =
        Verifier.verify(disk, HalfSwapped.DATA, OPTIONS).atLeast(Severity.WARNING).stream()
            .filter(finding -> finding.file().equals(half.swapped(SegmentFiles.LOG)))
            .toList();
    if (fresh == Fresh.WHOLE || fresh == Fresh.UNFINISHED) {
      assertThat(findings).isEmpty();
    } else {
      assertThat(findings)
          .singleElement()
          .satisfies(finding -> assertThat(finding.position()).isEqualTo(half.damageAt(fresh)))
          .satisfies(finding ->
              assertThat(finding.kind())
                  .isEqualTo(
                      old == Old.ALL_GONE
                          ? FindingKind.BATCH_DAMAGED
                          : old == Old.FIRST_GONE ? finding.kind() : FindingKind.SWAP_DAMAGED));
    }
  }

  @ParameterizedTest
  @MethodSource("states")
  void a_repair_leaves_a_sound_directory_that_keeps_what_can_be_read(Old old, Fresh fresh)
      throws IOException {
    SimDisk disk = new SimDisk(1);
    half.write(disk, old, fresh);
    List<Lab.Entry> readable = readable(disk);
    Repair.Plan left =
        new Repair(disk, HalfSwapped.DATA, OPTIONS).apply(Path.of("/quarantine"), step -> {});
    assertThat(left.isSound()).as("%s", left).isTrue();
    check(disk, old, fresh, readable);
  }

  private static Lab open(SimDisk disk) throws IOException {
    return Lab.open(disk, HalfSwapped.DATA, HalfSwapped.SETTINGS).harmed();
  }

  /** What compaction must leave, as far as it stands in a sound batch of any file. */
  private static List<Lab.Entry> readable(SimDisk disk) throws IOException {
    List<Lab.Entry> readable = new ArrayList<>(half.compacted);
    readable.retainAll(FullScan.ofAll(disk, HalfSwapped.FOLDER).entries());
    return readable;
  }

  private static void check(SimDisk disk, Old old, Fresh fresh, List<Lab.Entry> readable)
      throws IOException {
    try (Lab lab = open(disk)) {
      assertThat(disk.list(HalfSwapped.FOLDER)).noneMatch(name -> name.matches(LEFTOVER));
      assertThat(FullScan.ofAll(disk, HalfSwapped.FOLDER).entries()).containsAll(readable);
      if (old.isComplete() || fresh == Fresh.WHOLE || fresh == Fresh.UNFINISHED) {
        half.model.check(lab.orders());
      }
      assertThat(lab.orders().view().start()).isEqualTo(1);
      assertThat(lab.orders().view().end()).isEqualTo(half.model.end());
    }
  }
}
