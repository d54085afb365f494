package io.tidelog.storage.tools.repair;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.storage.checkpoint.CleanShutdownMarker;
import io.tidelog.storage.checkpoint.OffsetCheckpoint;
import io.tidelog.storage.checkpoint.OffsetCheckpoint.Kind;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.store.Damage;
import io.tidelog.storage.store.Lab;
import io.tidelog.storage.tools.verify.Finding;
import io.tidelog.storage.tools.verify.FindingKind;
import io.tidelog.storage.tools.verify.Verifier;
import io.tidelog.storage.tools.verify.VerifyOptions;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** After a clean shutdown, the last of ten batches is truncated. */
class LostTailTest {
  private static final Path DATA = Path.of("/data");
  private static final Path FOLDER = DATA.resolve("orders-0");
  private static final Path LOG = SegmentFiles.path(FOLDER, 0, SegmentFiles.LOG);
  private static final Path RECOVERY_POINTS = DATA.resolve(Kind.RECOVERY_POINT.fileName());

  private final SimDisk disk = new SimDisk(1);
  private final Repair repair = new Repair(disk, DATA, VerifyOptions.batches());

  @BeforeEach
  void loseTheLastBatch() throws IOException {
    try (Lab lab = open()) {
      for (int i = 0; i < 10; i++) {
        Lab.append(lab.orders(), SimClock.START_MS + i, "value " + i);
      }
    }
    new Damage(disk).cut(LOG, disk.sizeBytes(LOG) - 5);
  }

  private Lab open() throws IOException {
    return Lab.open(disk, DATA, Map.of("retention.ms", "-1"));
  }

  private void loseRecoveryPoints(boolean isDeleted) throws IOException {
    if (isDeleted) {
      disk.delete(RECOVERY_POINTS);
    } else {
      new Damage(disk).invert(RECOVERY_POINTS, 0);
    }
  }

  private Finding finding(FindingKind kind) throws IOException {
    return Verifier.verify(disk, DATA, VerifyOptions.batches()).findings().stream()
        .filter(each -> each.kind() == kind)
        .findFirst()
        .orElseThrow();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void repair_counts_the_loss_without_a_recovery_point(boolean isDeleted) throws IOException {
    loseRecoveryPoints(isDeleted);

    Repair.Plan plan = repair.plan();

    assertThat(plan.lostOffsets()).isEqualTo(Map.of(FOLDER, List.of(new OffsetRange(9, 10))));
    assertThat(plan.hasUnknownLoss()).isFalse();
    assertThat(repair.apply(Path.of("/quarantine"), step -> {}).isSound()).isTrue();
    try (Lab lab = open()) {
      assertThat(lab.orders().view().end()).isEqualTo(10);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void startup_reuses_no_offset_without_a_recovery_point(boolean isDeleted) throws IOException {
    loseRecoveryPoints(isDeleted);

    try (Lab lab = open().harmed()) {
      assertThat(lab.orders().view().end()).isEqualTo(10);
      assertThat(new OffsetCheckpoint(disk, DATA, Kind.RECOVERY_POINT).read())
          .containsEntry(Lab.ORDERS, 10L);
    }
  }

  @Test
  void the_loss_is_unknown_if_nothing_confirms_the_high_watermark() throws IOException {
    loseRecoveryPoints(true);
    new OffsetCheckpoint(disk, DATA, Kind.HIGH_WATERMARK).write(Map.of(Lab.ORDERS, 5_000L));

    Repair.Plan plan = repair.plan();

    assertThat(plan.lostOffsets()).isEmpty();
    assertThat(plan.hasUnknownLoss()).isTrue();
    assertThat(plan.steps().get(0).does()).endsWith("an unknown number of records is lost");
  }

  @Test
  void the_plan_says_how_it_rewrites_the_recovery_points() throws IOException {
    loseRecoveryPoints(false);
    assertThat(repair.plan().steps())
        .extracting(RepairStep::does)
        .contains("rewrite the checkpoint with the log end offsets");

    disk.delete(DATA.resolve(CleanShutdownMarker.FILE_NAME));
    assertThat(repair.plan().steps())
        .extracting(RepairStep::does)
        .contains(
            "rewrite the checkpoint without entries, so that the next startup recovers all segments");
  }

  @Test
  void verify_advises_an_append_before_and_after_the_repair() throws IOException {
    assertThat(finding(FindingKind.BATCH_DAMAGED).expected()).contains("produce one record");

    repair.apply(Path.of("/quarantine"), step -> {});

    assertThat(finding(FindingKind.OFFSETS_GIVEN_UP).expected()).contains("produce one record");
  }
}
