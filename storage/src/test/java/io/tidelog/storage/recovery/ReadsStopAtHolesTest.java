package io.tidelog.storage.recovery;

import static io.tidelog.testkit.SimClock.START_MS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.storage.checkpoint.SideFile;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.heal.LogLosses;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.scan.LostOffsetsException;
import io.tidelog.storage.store.Damage;
import io.tidelog.storage.store.Lab;
import io.tidelog.storage.tools.repair.Repair;
import io.tidelog.storage.tools.verify.FindingKind;
import io.tidelog.storage.tools.verify.VerifyOptions;
import io.tidelog.storage.view.OffsetAtTime;
import io.tidelog.storage.view.ReadUpTo;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A single node without a copy has ten records in the segments 0, 3, 6 and 9. */
class ReadsStopAtHolesTest {
  private static final Path DATA = Path.of("/data");
  private static final Path FOLDER = DATA.resolve("orders-0");
  private static final String COMMAND = "`tidelog cluster give-up orders --partition 0`";

  private SimDisk disk = new SimDisk(1);
  private String policy = "delete";

  private Lab open() throws IOException {
    return Lab.open(disk, DATA, Map.of("cleanup.policy", policy, "retention.ms", "-1"));
  }

  private static void append(Lab lab, int keys) throws IOException {
    for (int i = 0; i < 10; i++) {
      Lab.append(lab.orders(), START_MS + i, "key" + i % keys + ":" + i);
      if (i % 3 == 2) {
        lab.orders().rollIfNotEmpty();
      }
    }
  }

  private void write(String cleanupPolicy) throws IOException {
    policy = cleanupPolicy;
    try (Lab lab = open()) {
      append(lab, 10);
    }
  }

  private void deleteSegment(long base) throws IOException {
    for (String name : disk.list(FOLDER)) {
      if (name.startsWith("%020d".formatted(base))) {
        disk.delete(FOLDER.resolve(name));
      }
    }
  }

  private static void assertStopsAt(PartitionLog log, long from, long to) {
    for (ReadUpTo upTo : ReadUpTo.values()) {
      for (long offset : List.of(from, to - 1)) {
        assertThatThrownBy(() -> log.read(offset, 1000, upTo))
            .isInstanceOf(LostOffsetsException.class)
            .hasMessageContainingAll(new OffsetRange(from, to).describe(), COMMAND);
      }
    }
  }

  private static void assertStopsNobody(PartitionLog log) throws IOException {
    for (long offset = log.view().start(); offset < log.view().end(); offset++) {
      log.read(offset, 1000, ReadUpTo.LAST_STABLE_OFFSET).release();
    }
    assertThat(LogHealing.of(log).ranges()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"delete", "compact"})
  void reads_stop_at_a_missing_segment_after_each_restart_until_a_repair(String cleanupPolicy)
      throws IOException {
    write(cleanupPolicy);
    deleteSegment(3);
    for (int restart = 0; restart < 2; restart++) {
      try (Lab lab = open().leaving(FindingKind.OFFSETS_MISSING)) {
        assertStopsAt(lab.orders(), 3, 6);
        assertThat(Lab.values(lab.orders())).containsExactly("0", "1", "2", "6", "7", "8", "9");
      }
    }

    repair();

    try (Lab lab = open()) {
      assertStopsNobody(lab.orders());
    }
  }

  private void repair() throws IOException {
    Repair repair = new Repair(disk, DATA, VerifyOptions.batches());
    assertThat(repair.apply(Path.of("/quarantine"), _ -> {}).isSound()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(strings = {"delete", "compact"})
  void startup_names_the_command(String cleanupPolicy) throws IOException {
    write(cleanupPolicy);
    deleteSegment(3);
    try (Lab lab = open().harmed()) {
      assertThat(lab.events).singleElement().asString().contains("offsets 3 to 5", COMMAND);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"delete", "compact"})
  void reads_stop_at_the_lost_end_of_a_segment(String cleanupPolicy) throws IOException {
    write(cleanupPolicy);
    try (var file = disk.open(SegmentFiles.path(FOLDER, 3, SegmentFiles.LOG))) {
      file.truncate(file.sizeBytes() / 3);
    }
    try (Lab lab = open().harmed()) {
      assertStopsAt(lab.orders(), 4, 6);
    }
  }

  @Test
  void a_search_by_time_does_not_jump_over_a_hole() throws IOException {
    write("delete");
    deleteSegment(3);
    try (Lab lab = open().harmed()) {
      assertThat(lab.orders().offsetAtTime(START_MS + 4, ReadUpTo.HIGH_WATERMARK).offset())
          .isEqualTo(3);
    }
  }

  @Test
  void a_search_by_time_stops_at_a_lost_end() throws IOException {
    write("delete");
    deleteSegment(9);
    try (Lab lab = open().harmed()) {
      OffsetAtTime found = lab.orders().offsetAtTime(START_MS + 9, ReadUpTo.HIGH_WATERMARK);
      assertThat(found.offset()).isEqualTo(9);
      assertThat(found.timestampMs()).isEqualTo(START_MS + 9);

      Lab.append(lab.orders(), START_MS + 10, "key:10");
      assertThat(lab.orders().offsetAtTime(START_MS + 11, ReadUpTo.LOG_END))
          .isEqualTo(OffsetAtTime.NONE);
    }
  }

  @Test
  void a_search_by_time_does_not_jump_over_a_hole_that_a_gap_follows() throws IOException {
    write("compact");
    deleteSegment(3);
    for (String suffix : List.of(SegmentFiles.LOG, ".index", ".timeindex")) {
      try (var emptiedByCompaction = disk.open(SegmentFiles.path(FOLDER, 6, suffix))) {
        emptiedByCompaction.truncate(0);
      }
    }
    try (Lab lab = open().harmed()) {
      assertStopsAt(lab.orders(), 3, 6);
      assertThat(lab.orders().offsetAtTime(START_MS + 4, ReadUpTo.HIGH_WATERMARK).offset())
          .isEqualTo(3);
    }
  }

  @Test
  void deleting_the_records_before_a_hole_does_not_accept_it() throws IOException {
    write("delete");
    deleteSegment(3);
    try (Lab lab = open().harmed()) {
      lab.orders().advanceStart(3);
      lab.store.enforceRetention();
    }
    try (Lab lab = open().harmed()) {
      assertStopsAt(lab.orders(), 3, 6);
    }
  }

  @Test
  void compaction_waits_at_a_hole() throws IOException {
    write("compact");
    deleteSegment(3);
    try (Lab lab = open().harmed()) {
      lab.compact();
      assertThat(lab.orders().segmentInfos()).hasSize(3);
      assertStopsAt(lab.orders(), 3, 6);
    }
  }

  @Test
  void a_repair_before_the_next_startup_accepts_a_missing_compacted_segment() throws IOException {
    write("compact");
    deleteSegment(3);
    repair();
    try (Lab lab = open()) {
      assertStopsNobody(lab.orders());
      assertThat(LogLosses.of(lab.orders()).inGap(3, 6)).containsExactly(new OffsetRange(3, 6));
    }
  }

  @Test
  void one_startup_lists_the_segments_of_a_directory_from_kafka() throws IOException {
    write("compact");
    disk.delete(FOLDER.resolve(SideFile.SEGMENTS.fileName()));
    Lab _ = open();
    disk = disk.kill(1);
    deleteSegment(3);
    try (Lab lab = open().harmed()) {
      assertStopsAt(lab.orders(), 3, 6);
    }
  }

  @ParameterizedTest
  @CsvSource({"00000000000000000000., 3", "00000000000000000000.log, 3", "0, 10", "'', 10"})
  void reads_stop_at_the_lost_start_of_a_compacted_log_until_a_repair(String prefix, long end)
      throws IOException {
    write("compact");
    for (String name : disk.list(FOLDER)) {
      if (name.startsWith(prefix) && !name.equals("partition.metadata")) {
        disk.delete(FOLDER.resolve(name));
      }
    }
    for (int restart = 0; restart < 2; restart++) {
      try (Lab lab = open().harmed()) {
        assertStopsAt(lab.orders(), 0, end);
        if (restart == 0) {
          assertThat(lab.events).anySatisfy(event -> assertThat(event).contains(COMMAND));
        }
      }
    }

    repair();

    try (Lab lab = open()) {
      assertStopsNobody(lab.orders());
      assertThat(Lab.values(lab.orders())).hasSize(10 - (int) end);
    }
  }

  @Test
  void a_compacted_log_that_crashes_and_loses_its_segments_reuses_no_offset_that_a_file_shows()
      throws IOException {
    policy = "compact";
    try (Lab lab = open()) {
      append(lab, 10);
      lab.orders().flush();
      disk = disk.worstCrashImage();
    }
    for (long base : List.of(0L, 3L, 6L, 9L)) {
      disk.delete(FOLDER.resolve("%020d.log".formatted(base)));
    }

    try (Lab lab = open().harmed()) {
      assertThat(lab.orders().view().end()).isGreaterThanOrEqualTo(9);
      assertStopsAt(lab.orders(), 0, lab.orders().view().end());
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 2})
  void the_first_segment_of_a_compacted_log_is_served_when_it_is_put_back(int logStartOffset)
      throws IOException {
    try (Lab lab = open()) {
      append(lab, 10);
      lab.orders().flush();
      lab.orders().advanceStart(logStartOffset);
    }
    policy = "compact";
    Map<Path, byte[]> files = new HashMap<>();
    for (String suffix : List.of(".log", ".index", ".timeindex")) {
      Path file = FOLDER.resolve("%020d%s".formatted(0, suffix));
      files.put(file, new Damage(disk).bytes(file));
    }
    deleteSegment(0);
    open().harmed().close();
    deleteSegment(0);
    for (Map.Entry<Path, byte[]> file : files.entrySet()) {
      disk.create(file.getKey()).close();
      new Damage(disk).append(file.getKey(), file.getValue());
    }

    try (Lab lab = open().harmed()) {
      assertStopsNobody(lab.orders());
      assertThat(Lab.values(lab.orders())).hasSize(10 - logStartOffset);
    }
  }

  @Test
  void a_first_segment_that_somebody_has_renamed_for_deletion_is_kept() throws IOException {
    write("compact");
    Path first = FOLDER.resolve("%020d.log".formatted(0));
    disk.rename(first, FOLDER.resolve(first.getFileName() + ".deleted"));

    open().harmed().close();

    assertThat(disk.list(FOLDER)).anyMatch(name -> name.endsWith(".cut"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"delete", "compact,delete"})
  void old_segments_that_an_operator_has_deleted_stop_nobody(String cleanupPolicy)
      throws IOException {
    write(cleanupPolicy);
    deleteSegment(0);
    deleteSegment(3);
    try (Lab lab = open().harmed()) {
      assertStopsNobody(lab.orders());
      assertThat(Lab.values(lab.orders())).containsExactly("6", "7", "8", "9");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"delete", "compact"})
  void the_gaps_of_compaction_stop_nobody_under_any_later_policy(String laterPolicy)
      throws IOException {
    policy = "compact";
    try (Lab lab = open()) {
      append(lab, 2);
      lab.orders().flush();
      lab.compact();
      assertThat(Lab.values(lab.orders())).containsExactly("7", "8", "9");
    }
    policy = laterPolicy;
    try (Lab lab = open()) {
      assertStopsNobody(lab.orders());
      assertThat(lab.events).isEmpty();
    }
  }

  @Test
  void a_power_cut_takes_only_the_last_records_of_a_compacted_log() throws IOException {
    policy = "compact";
    Lab running = open();
    running.orders().flush();
    append(running, 10);
    SimDisk used = disk;
    for (long seed = 0; seed < 20; seed++) {
      disk = used.crashImage(seed);
      try (Lab lab = open().harmed()) {
        assertStopsNobody(lab.orders());
        assertThat(Lab.values(lab.orders()))
            .as("seed %d", seed)
            .hasSize((int) lab.orders().view().end())
            .hasSizeGreaterThanOrEqualTo(9);
      }
    }
  }
}
