package io.tidelog.storage.loss;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.disk.DiskFullException;
import io.tidelog.storage.checkpoint.SideFile;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.OffsetRanges;
import io.tidelog.storage.loss.LossState.End;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LostRangesTest {
  private static final Path HOME = Path.of("/data/orders-0");
  private static final Path OTHER = Path.of("/other/orders-0");
  private static final OffsetRange RANGE = new OffsetRange(4, 8);

  private final SimDisk disk = new SimDisk(1);
  private LostRanges lost;

  @BeforeEach
  void openEmpty() throws IOException {
    disk.createDirectories(HOME);
    disk.createDirectories(OTHER);
    lost = open(HOME);
  }

  private LostRanges open(Path directory) throws IOException {
    return LostRanges.open(disk, directory, disk.list(directory), true, Assertions::fail);
  }

  @Test
  void a_move_takes_the_record_along_and_replaces_an_outdated_copy() throws IOException {
    open(OTHER).accept(List.of(new OffsetRange(0, 2)));
    lost.addMissing(4, 8);

    lost.moveTo(OTHER);

    assertThat(open(OTHER).state().missing()).containsExactly(RANGE);
    assertThat(open(OTHER).state().accepted()).isEmpty();
    lost.remove(RANGE);
    assertThat(open(OTHER).state().missing()).isEmpty();
  }

  @Test
  void the_only_replica_reports_the_doubt_of_a_journal_also_after_a_restart() throws IOException {
    lost.doubtJournaledEnd(7);
    LostRanges restarted = open(HOME);

    for (LostRanges each : List.of(lost, restarted)) {
      each.setSole(false, 7);
      assertThat(each.state().restartedAt()).isEmpty();
      each.setSole(true, 7);
      assertThat(each.state().restartedAt()).hasValue(7);
    }
  }

  @Test
  void a_full_disk_delays_the_record_of_a_loss_but_prevents_a_planned_one() throws IOException {
    disk.limitSpace(0);
    lost.addMissing(4, 8);
    assertThatThrownBy(() -> lost.willMiss(10, 12)).isInstanceOf(DiskFullException.class);
    assertThat(lost.state().missing()).containsExactly(RANGE);

    disk.limitSpace(1 << 20);
    lost.deletedBelow(0);

    assertThat(open(HOME).state().missing()).containsExactly(RANGE);
  }

  @Test
  void accepted_offsets_that_are_truncated_excuse_no_later_loss() throws IOException {
    lost.accept(List.of(RANGE));
    lost.addMissing(4, 8);
    assertThat(lost.state().missing()).isEmpty();

    lost.retain(new OffsetRange(0, 6));
    lost.addMissing(4, 8);

    assertThat(lost.state().missing()).containsExactly(new OffsetRange(6, 8));
  }

  @Test
  void an_unknown_end_outlasts_a_restart_and_a_lost_tail() throws IOException {
    lost.doubtEnd(8);
    lost.setTailLost(false);
    lost.retain(new OffsetRange(0, 10));

    assertThat(open(HOME).state().end()).isEqualTo(End.UNKNOWN);
    assertThat(open(HOME).missingAfter(0)).isEqualTo(OffsetRange.from(8));
  }

  @ParameterizedTest
  @CsvSource({"4, 7, false", "4, 8, true", "4, 9, true", "8, 9, false"})
  void only_a_range_that_reaches_the_end_after_a_crash_may_hide_more_losses(
      long start, long end, boolean isRecorded) throws IOException {
    lost.crashedAt(8, true);

    lost.doubtTailAt(new OffsetRange(start, end));
    lost.forgetRestartIn(OffsetRanges.of(0, 8));

    assertThat(open(HOME).state().restartedAt().isPresent()).isEqualTo(isRecorded);
  }

  @ParameterizedTest
  @CsvSource({"true, true, false", "false, false, false", "false, true, true"})
  void a_clean_shutdown_remembers_an_abort_that_only_this_replica_may_have_had(
      boolean hadSyncedDecisions, boolean isSole, boolean remembers) throws IOException {
    lost.crashedAt(8, hadSyncedDecisions);
    lost.setSole(isSole, 8);

    lost.keepCrashEnd(4);

    assertThat(open(HOME).mayHaveLostTailAfter(4)).isEqualTo(remembers);
    assertThat(open(HOME).mayHaveLostTailAfter(8)).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"true, false", "true, true", "false, false"})
  void a_new_replica_accepts_no_loss(boolean wasSole, boolean hasCopy) throws IOException {
    if (hasCopy) {
      lost.expectCopy();
    }
    lost.setSole(wasSole, 10);
    lost.addMissing(4, 8);

    lost.setSole(false, 10);

    assertThat(open(HOME).state().get(SideFile.SKIPPED)).isEmpty();
    assertThat(open(HOME).state().missing()).containsExactly(RANGE);
  }
}
