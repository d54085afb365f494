package io.tidelog.storage.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.storage.checkpoint.SideFile;
import io.tidelog.storage.heal.ColdCheck;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.heal.LogLosses;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.loss.LostRanges;
import io.tidelog.storage.store.Damage;
import io.tidelog.storage.store.Lab;
import io.tidelog.storage.tools.repair.Repair;
import io.tidelog.storage.tools.verify.VerifyOptions;
import io.tidelog.storage.txn.Filler;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A single node keeps a loss on record until it is restored, deleted or accepted. */
class LossesAreRecordedTest {
  private static final Path DATA = Path.of("/data");
  private static final Path FOLDER = DATA.resolve("orders-0");

  private final SimDisk disk = new SimDisk(1);

  enum Loss {
    FIRST_SEGMENT(0, 4),
    LOG_FILE(4, 8),
    /** Only the gap shows it. */
    WHOLE_SEGMENT(4, 8),
    END_OF_SEGMENT(6, 8),
    FLUSHED_TAIL(8, 10),
    ALL_FILES(0, 10);

    private final int start;
    private final int end;

    Loss(int start, int end) {
      this.start = start;
      this.end = end;
    }

    OffsetRange range() {
      return new OffsetRange(start, end);
    }
  }

  @BeforeEach
  void tenRecordsInThreeSegments() throws IOException {
    try (Lab lab = lab()) {
      for (int i = 0; i < 10; i++) {
        Lab.append(lab.orders(), SimClock.START_MS + i, "value " + i);
      }
    }
  }

  private Lab lab() throws IOException {
    return Lab.open(disk, DATA, Map.of("segment.bytes", "300", "retention.ms", "-1")).harmed();
  }

  private static Path log(long baseOffset) {
    return FOLDER.resolve("%020d.log".formatted(baseOffset));
  }

  private void deleteFiles(String prefix) throws IOException {
    for (String name : disk.list(FOLDER)) {
      if (name.startsWith(prefix) && !name.equals("partition.metadata")) {
        disk.delete(FOLDER.resolve(name));
      }
    }
  }

  /** Causes the loss, and reads the records around it. */
  private void suffer(Loss loss) throws IOException {
    switch (loss) {
      case FIRST_SEGMENT, WHOLE_SEGMENT -> deleteFiles("%020d".formatted(loss.start));
      case LOG_FILE, FLUSHED_TAIL -> disk.delete(log(loss.start));
      case END_OF_SEGMENT -> new Damage(disk).cut(log(4), disk.sizeBytes(log(4)) / 2);
      case ALL_FILES -> deleteFiles("");
    }
    try (Lab lab = lab()) {
      Lab.append(lab.orders(), SimClock.START_MS, "new");
      assertThat(Lab.values(lab.orders())).hasSize(11 - (loss.end - loss.start));
    }
  }

  private List<OffsetRange> lostAfterRestart() throws IOException {
    try (Lab lab = lab()) {
      return lost(lab);
    }
  }

  /** Reads skip a lost start, and stop at any other loss. */
  private static List<OffsetRange> lost(Lab lab) throws IOException {
    return LogLosses.of(lab.orders()).skipped().plus(LogHealing.of(lab.orders()).ranges());
  }

  @ParameterizedTest
  @EnumSource
  void a_loss_outlasts_restarts_until_it_is_accepted(Loss loss) throws IOException {
    suffer(loss);
    assertThat(lostAfterRestart()).containsExactly(loss.range());

    try (Lab lab = lab()) {
      assertThat(LogLosses.of(lab.orders()).accept(List.of(new OffsetRange(0, 100))))
          .isEqualTo(loss.start == 0 ? List.of(loss.range()) : List.of());
      Lab.acceptMissing(lab.orders());
      Lab.values(lab.orders());
    }
    assertThat(lostAfterRestart()).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void a_repair_accepts_it(Loss loss) throws IOException {
    suffer(loss);
    Repair repair = new Repair(disk, DATA, VerifyOptions.batches());

    assertThat(repair.plan().lostOffsets()).isEqualTo(Map.of(FOLDER, List.of(loss.range())));
    assertThat(repair.apply(Path.of("/quarantine"), step -> {}).isSound()).isTrue();

    assertThat(repair.plan().steps()).isEmpty();
    assertThat(lostAfterRestart()).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void it_leaves_the_log_with_the_records_around_it(Loss loss) throws IOException {
    suffer(loss);
    try (Lab lab = lab()) {
      PartitionLog log = lab.orders();
      log.advanceStart(Math.max(loss.end, log.view().start() + 1));
      assertThat(lost(lab)).isEmpty();
    }
    assertThat(lostAfterRestart()).isEmpty();
  }

  @Test
  void only_the_offsets_that_were_put_back_are_restored() throws IOException {
    byte[] records = new Damage(disk).bytes(log(4));
    suffer(Loss.WHOLE_SEGMENT);
    disk.create(log(4)).close();
    new Damage(disk).append(log(4), records);
    new Damage(disk).cut(log(4), records.length / 2);
    assertThat(lostAfterRestart()).containsExactly(new OffsetRange(6, 8));

    new Damage(disk).write(log(4), 0, records);
    assertThat(lostAfterRestart()).isEmpty();
  }

  @Test
  void a_compacted_segment_that_is_put_back_does_not_restore_the_next_one() throws IOException {
    try (Lab lab = lab()) {
      for (int i = 10; i < 14; i++) {
        Lab.append(lab.orders(), SimClock.START_MS + i, "value " + (i - 10));
      }
    }
    byte[] records = new Damage(disk).bytes(log(4));
    disk.delete(log(4));
    disk.delete(log(8));
    Map<String, String> compacted = Map.of("cleanup.policy", "compact");
    try (Lab lab = Lab.open(disk, DATA, compacted).harmed()) {
      assertThat(lost(lab)).containsExactly(new OffsetRange(4, 12));
    }

    disk.create(log(4)).close();
    new Damage(disk).append(log(4), records);

    try (Lab lab = Lab.open(disk, DATA, compacted).harmed()) {
      assertThat(lost(lab)).containsExactly(new OffsetRange(8, 12));
    }
  }

  /** Healing writes such a batch over a corrupt range that consumers already skip. */
  @Test
  void a_filler_is_not_the_records_that_were_lost() throws IOException {
    suffer(Loss.WHOLE_SEGMENT);
    disk.create(log(4)).close();
    new Damage(disk).append(log(4), Filler.of(4, 8, 0).buffer().array());

    assertThat(lostAfterRestart()).containsExactly(new OffsetRange(4, 8));
  }

  @Test
  void what_the_scrub_finds_is_known_after_a_restart_without_a_read() throws IOException {
    new Damage(disk).invert(log(0), 70);
    try (Lab lab = lab()) {
      assertThat(LogHealing.of(lab.orders()).ranges()).isEmpty();
      ColdCheck scrub = new ColdCheck(lab.orders());
      assertThat(scrub.step(1000)).isPositive();
    }
    try (Lab lab = lab()) {
      assertThat(LogHealing.of(lab.orders()).ranges()).containsExactly(new OffsetRange(0, 1));
    }

    new Damage(disk).invert(log(0), 70);
    try (Lab lab = lab()) {
      assertThat(LogHealing.of(lab.orders()).ranges()).isEmpty();
    }
  }

  @ParameterizedTest
  @EnumSource
  void a_corrupt_side_file_is_reported_once_and_costs_no_record(SideFile file) throws IOException {
    Path path = FOLDER.resolve(file.fileName());
    file.in(disk, FOLDER).write(List.of());
    new Damage(disk).invert(path, 0);
    try (Lab lab = lab()) {
      assertThat(lab.events)
          .singleElement()
          .asString()
          .contains(path.toString(), "replaces the file");
      assertThat(Lab.values(lab.orders())).hasSize(10);
    }
    try (Lab lab = lab()) {
      assertThat(lab.events).isEmpty();
    }
  }

  @Test
  void a_replica_whose_list_of_missing_offsets_is_corrupt_records_that_its_end_is_unknown()
      throws IOException {
    SideFile.MISSING.in(disk, FOLDER).write(List.of(new OffsetRange(10, Long.MAX_VALUE)));
    new Damage(disk).invert(FOLDER.resolve(SideFile.MISSING.fileName()), 0);
    LostRanges.open(disk, FOLDER, disk.list(FOLDER), true, warning -> {})
        .retain(new OffsetRange(0, 10));
    assertThat(SideFile.MISSING.in(disk, FOLDER).read())
        .containsExactly(new OffsetRange(10, Long.MAX_VALUE));
  }
}
