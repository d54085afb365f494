package io.tidelog.storage.store;

import static io.tidelog.testkit.SimClock.START_MS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.storage.heal.ColdCheck;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.heal.LogLosses;
import io.tidelog.storage.heal.RangeRestore.Method;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.producer.EndTransactionMarker.Outcome;
import io.tidelog.storage.producer.TransactionProtocol;
import io.tidelog.storage.replica.LogReplica;
import io.tidelog.storage.scan.LostOffsetsException;
import io.tidelog.storage.view.ReadUpTo;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Another program deletes sealed segments of an open log. */
class DeletedSegmentsTest {
  private static final Path DATA = Path.of("/data");
  private static final Path ORDERS = DATA.resolve("orders-0");
  private static final long HOUR_MS = 3_600_000;
  private static final Map<String, String> SETTINGS = Map.of("retention.ms", "" + HOUR_MS);

  private final SimDisk disk = new SimDisk(1);

  /** Segments begin at the even offsets. The one at 4 has the marker of the record at 3. */
  private Lab write(Outcome outcome, int openFiles) throws IOException {
    disk.createDirectories(DATA);
    disk.syncDirectory(DATA.getParent());
    Lab lab = Lab.open(disk, DATA, SETTINGS, new FileLimits(openFiles, 1 << 20)).harmed();
    PartitionLog log = lab.orders();
    Writers writers = new Writers();
    for (int offset = 0; offset < 9; offset++) {
      switch (offset) {
        case 3 -> writers.transactional(1, 1, START_MS).to(log, 0);
        case 4 -> log.appendMarker(writers.end(1, outcome, TransactionProtocol.V1), 0);
        default -> writers.plain(1, START_MS).to(log, 0);
      }
      if (offset % 2 == 1) {
        log.rollIfNotEmpty();
      }
      log.flush();
    }
    lab.scheduler.runDue();
    lab.store.saveCheckpoints();
    return lab;
  }

  private void delete(long baseOffset, String suffix) throws IOException {
    for (String name : disk.list(ORDERS)) {
      if (name.startsWith("%020d%s".formatted(baseOffset, suffix))) {
        disk.delete(ORDERS.resolve(name));
      }
    }
    disk.syncDirectory(ORDERS);
  }

  private static void meet(Lab lab, long offset) {
    assertThatThrownBy(() -> Lab.bytesAt(lab.orders(), offset, 1000))
        .hasMessageContaining("another program has deleted");
    lab.scheduler.runDue();
  }

  @ParameterizedTest
  @CsvSource({"ABORT, .log", "ABORT, .", "COMMIT, .log", "COMMIT, ."})
  void readers_stop_at_a_hole_as_they_do_after_a_restart(Outcome outcome, String suffix)
      throws IOException {
    try (Lab lab = write(outcome, 1)) {
      delete(4, suffix);
      SimDisk unnoticed = disk.worstCrashImage();
      meet(lab, 4);

      assertThatThrownBy(() -> Lab.bytesAt(lab.orders(), 4, 1000))
          .isInstanceOf(LostOffsetsException.class);
      assertThat(LogHealing.of(lab.orders()).ranges()).containsExactly(new OffsetRange(4, 6));
      Map<Long, String> committed = CommittedReader.all(lab.orders());
      for (SimDisk image : new SimDisk[] {unnoticed, disk.worstCrashImage()}) {
        try (Lab restarted = Lab.open(image, DATA, SETTINGS).harmed()) {
          assertThat(LogHealing.of(restarted.orders()).ranges())
              .containsExactly(new OffsetRange(4, 6));
          assertThat(committed).isEqualTo(CommittedReader.all(restarted.orders()));
        }
      }
    }
  }

  @Test
  void listeners_hear_of_a_replacement_but_not_of_a_failed_one() throws IOException {
    try (Lab lab = write(Outcome.COMMIT, 1)) {
      AtomicInteger calls = new AtomicInteger();
      lab.orders().addListener(_ -> calls.incrementAndGet());
      delete(2, ".log");
      meet(lab, 2);
      assertThat(calls.getAndSet(0)).isPositive();

      delete(6, ".log");
      delete(8, ".log");
      meet(lab, 6);
      assertThat(calls).hasValue(0);
    }
  }

  @Test
  void readers_skip_the_oldest_segments_and_the_loss_is_reported() throws IOException {
    try (Lab lab = write(Outcome.ABORT, 1)) {
      delete(0, ".");
      delete(2, ".log");
      meet(lab, 0);

      assertThat(LogHealing.of(lab.orders()).ranges()).isEmpty();
      assertThat(LogLosses.of(lab.orders()).skipped()).containsExactly(new OffsetRange(0, 4));
      assertThat(CommittedReader.all(lab.orders())).containsOnlyKeys(5L, 6L, 7L, 8L);
    }
  }

  @Test
  void readers_stop_at_the_oldest_segment_of_a_compacted_log() throws IOException {
    write(Outcome.COMMIT, 1).close();
    Map<String, String> compacted = Map.of("cleanup.policy", "compact");
    try (Lab lab = Lab.open(disk, DATA, compacted, new FileLimits(1, 1 << 20)).harmed()) {
      delete(0, ".");
      LogHealing.of(lab.orders()).deletedSegments().checkOldest();

      assertThatThrownBy(() -> Lab.bytesAt(lab.orders(), 0, 1000))
          .isInstanceOf(LostOffsetsException.class);
    }
    try (Lab lab = Lab.open(disk, DATA, compacted).harmed()) {
      assertThat(LogHealing.of(lab.orders()).ranges()).containsExactly(new OffsetRange(0, 2));
    }
  }

  @Test
  void retention_finds_a_deleted_file_that_is_open_and_is_not_held_back() throws IOException {
    try (Lab lab = write(Outcome.COMMIT, 100)) {
      delete(0, ".");
      lab.store.enforceRetention(lab.orders());
      assertThat(LogLosses.of(lab.orders()).skipped()).containsExactly(new OffsetRange(0, 2));

      lab.scheduler.advanceMs(2 * HOUR_MS);
      assertThat(lab.orders().view().start()).isEqualTo(9);
    }
  }

  @Test
  void retention_frees_a_full_disk_although_the_loss_cannot_be_recorded() throws IOException {
    try (Lab lab = write(Outcome.COMMIT, 100)) {
      delete(0, ".");
      disk.limitSpace(1000);
      lab.scheduler.advanceMs(2 * HOUR_MS);
      assertThat(lab.orders().view().localStart()).isGreaterThanOrEqualTo(8);
      disk.limitSpace(1 << 30);
    }
  }

  @Test
  void a_reader_gets_no_aborted_record_before_the_deletion_of_its_marker_is_noticed()
      throws IOException {
    write(Outcome.ABORT, 1).close();
    try (Lab lab = Lab.open(disk, DATA, SETTINGS, new FileLimits(1, 1 << 20)).harmed()) {
      delete(4, ".");
      assertThatThrownBy(() ->
              CommittedReader.honest().fetch(lab.orders(), 3, 1000, ReadUpTo.LAST_STABLE_OFFSET))
          .isInstanceOf(IOException.class);
    }
  }

  @Test
  void a_file_that_is_put_back_is_served_after_a_restart() throws IOException {
    Path file = SegmentFiles.path(ORDERS, 0, SegmentFiles.LOG);
    byte[] copy;
    try (Lab lab = write(Outcome.COMMIT, 1)) {
      copy = new Damage(disk).bytes(file);
      delete(0, ".log");
      meet(lab, 0);
      assertThat(CommittedReader.all(lab.orders())).doesNotContainKey(0L);
    }
    new Damage(disk).append(file, copy);

    try (Lab lab = Lab.open(disk, DATA, SETTINGS).harmed()) {
      assertThat(CommittedReader.all(lab.orders())).containsKeys(0L, 1L);
      assertThat(LogLosses.of(lab.orders()).all()).isEmpty();
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {0, 2})
  void a_replica_restores_a_deleted_segment_from_another(long baseOffset) throws IOException {
    Map<String, String> twoBatches = Map.of("segment.bytes", "160");
    try (Replica leader = Replica.open(new SimDisk(2), DATA, twoBatches);
        Replica follower = Replica.open(disk, DATA, twoBatches)) {
      LogReplica.of(leader.log).becomeLeader(1);
      LogReplica.of(follower.log).becomeFollower(1);
      Writers writers = new Writers();
      for (long offset = 0; offset < 6; offset++) {
        writers.plain(1, START_MS).to(leader.log, 1);
        LogReplica.of(follower.log).appendAsFollower(1, Lab.bytesAt(leader.log, offset, 1));
      }
      leader.commitAll(1);
      follower.commitAll(1);
      follower.log.flush();
      delete(baseOffset, ".");
      ColdCheck scrub = new ColdCheck(follower.log);
      while (scrub.hasNext()) {
        scrub.step(1000);
      }

      OffsetRange lost = new OffsetRange(baseOffset, baseOffset + 2);
      assertThat(LogHealing.of(follower.log).ranges()).containsExactly(lost);
      assertThat(follower.restoreFrom(leader, lost, Method.COMPLETE)).isTrue();
      assertThat(CommittedReader.all(follower.log))
          .hasSize(6)
          .isEqualTo(CommittedReader.all(leader.log));
    }
  }

  @Test
  void a_directory_that_has_lost_all_its_files_records_no_loss() throws IOException {
    Lab lab = write(Outcome.COMMIT, 1);
    for (long baseOffset = 0; baseOffset < 9; baseOffset += 2) {
      delete(baseOffset, ".");
    }
    meet(lab, 0);

    assertThat(LogLosses.of(lab.orders()).all().plus(LogHealing.of(lab.orders()).ranges()))
        .isEmpty();
    assertThat(disk.list(ORDERS)).noneMatch(name -> name.endsWith(SegmentFiles.LOG));
  }
}
