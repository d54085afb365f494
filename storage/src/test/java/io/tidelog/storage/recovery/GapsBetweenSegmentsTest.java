package io.tidelog.storage.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.storage.checkpoint.LostOffsets;
import io.tidelog.storage.checkpoint.OffsetCheckpoint;
import io.tidelog.storage.checkpoint.OffsetCheckpoint.Kind;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.store.Damage;
import io.tidelog.storage.store.Lab;
import io.tidelog.storage.tools.repair.Repair;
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
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Ten records in segments 0, 4 and 8, and what startup, reads and the tools make of a gap. */
class GapsBetweenSegmentsTest {
  private static final Path DATA = Path.of("/data");
  private static final Path FOLDER = DATA.resolve("orders-0");
  private static final Map<String, String> SETTINGS =
      Map.of("segment.bytes", "300", "retention.ms", "-1");

  private final SimDisk disk = new SimDisk(1);

  @BeforeEach
  void writeTenRecords() throws IOException {
    try (Lab lab = open()) {
      for (int i = 0; i < 10; i++) {
        Lab.append(lab.orders(), SimClock.START_MS + i, "value " + i);
      }
    }
  }

  private Lab open() throws IOException {
    return Lab.open(disk, DATA, SETTINGS);
  }

  private void deleteSecondSegment() throws IOException {
    for (String name : disk.list(FOLDER)) {
      if (name.startsWith("%020d".formatted(4))) {
        disk.delete(FOLDER.resolve(name));
      }
    }
  }

  private void crashWithRecoveryPoint(long offset) throws IOException {
    new Damage(disk).forgetCleanStop(DATA);
    new OffsetCheckpoint(disk, DATA, Kind.RECOVERY_POINT).write(Map.of(Lab.ORDERS, offset));
  }

  private List<Finding> findings() throws IOException {
    return Verifier.verify(disk, DATA, VerifyOptions.batches()).findings();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 1 << 20})
  void the_offsets_of_a_missing_segment_are_logged_once(int maxBytes) throws IOException {
    deleteSecondSegment();
    try (Lab lab = open().leaving(FindingKind.OFFSETS_MISSING)) {
      assertThat(Lab.entries(lab.orders(), maxBytes)).hasSize(6);
      assertThat(Lab.entries(lab.orders(), maxBytes)).hasSize(6);
      assertThat(lab.events)
          .singleElement()
          .asString()
          .contains("ends at offset 4, but the next segment starts at 8")
          .contains("offsets 4 to 7 are missing");
    }
  }

  @Test
  void a_gap_that_repair_recorded_is_not_logged() throws IOException {
    deleteSecondSegment();
    new LostOffsets(disk, FOLDER).write(List.of(new OffsetRange(4, 8)));
    try (Lab lab = open()) {
      assertThat(Lab.values(lab.orders())).hasSize(6);
      assertThat(lab.events).isEmpty();
    }
  }

  @Test
  void a_gap_in_a_log_that_was_once_compacted_is_not_logged() throws IOException {
    deleteSecondSegment();
    new OffsetCheckpoint(disk, DATA, Kind.CLEANER).write(Map.of(Lab.ORDERS, 8L));
    try (Lab lab = open()) {
      assertThat(Lab.values(lab.orders())).hasSize(6);
      assertThat(lab.events).isEmpty();
    }
  }

  @ParameterizedTest
  @CsvSource({"0, false, true", "4, false, true", "8, false, false", "0, true, false"})
  void verify_predicts_whether_startup_truncates_at_a_gap(
      long recoveryPoint, boolean isGivenUp, boolean truncates) throws IOException {
    deleteSecondSegment();
    crashWithRecoveryPoint(recoveryPoint);
    if (isGivenUp) {
      new LostOffsets(disk, FOLDER).write(List.of(new OffsetRange(4, 8)));
    }

    assertThat(findings().stream().anyMatch(each -> each.found().contains("startup truncates")))
        .isEqualTo(truncates);
    try (Lab lab = open().leaving(FindingKind.OFFSETS_MISSING)) {
      assertThat(lab.orders().view().end()).isEqualTo(truncates ? 4 : 10);
    }
  }

  @Test
  void after_a_crash_startup_and_the_tools_accept_a_gap_in_a_log_that_was_once_compacted()
      throws IOException {
    deleteSecondSegment();
    crashWithRecoveryPoint(2);
    new OffsetCheckpoint(disk, DATA, Kind.CLEANER).write(Map.of(Lab.ORDERS, 8L));

    assertThat(findings()).noneMatch(each -> each.found().contains("startup truncates"));
    assertThat(new Repair(disk, DATA, VerifyOptions.batches()).plan().lostOffsets()).isEmpty();
    try (Lab lab = open()) {
      assertThat(lab.orders().view().end()).isEqualTo(10);
      assertThat(Lab.values(lab.orders())).hasSize(6);
    }
    assertThat(disk.list(FOLDER)).noneMatch(name -> name.endsWith(".cut"));
  }

  @Test
  void repair_keeps_the_cleaner_entry_that_explains_a_gap() throws IOException {
    deleteSecondSegment();
    new OffsetCheckpoint(disk, DATA, Kind.CLEANER).write(Map.of(Lab.ORDERS, 99L));

    Repair.Plan plan = new Repair(disk, DATA, VerifyOptions.batches()).plan();

    assertThat(plan.steps()).isNotEmpty();
    assertThat(plan.lostOffsets()).isEmpty();
  }

  @Test
  void a_gap_before_the_last_records_needs_no_append() throws IOException {
    deleteSecondSegment();

    assertThat(findings()).isNotEmpty().noneMatch(each -> each.expected().contains("produce one"));
  }

  @Test
  void verify_knows_that_startup_rereads_the_segment_that_ends_at_the_recovery_point()
      throws IOException {
    crashWithRecoveryPoint(8);
    Path index = SegmentFiles.path(FOLDER, 4, SegmentFiles.TIME_INDEX);
    byte[] intact = new Damage(disk).bytes(index);
    new Damage(disk).cut(index, 0);

    assertThat(findings())
        .filteredOn(finding -> finding.file().equals(index))
        .extracting(Finding::kind)
        .containsExactly(FindingKind.INDEX_STALE);
    open().close();
    assertThat(new Damage(disk).bytes(index)).isEqualTo(intact);
  }
}
