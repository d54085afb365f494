package io.tidelog.library;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.disk.Disk;
import io.tidelog.storage.checkpoint.PartitionFolder;
import io.tidelog.storage.checkpoint.PendingTopics;
import io.tidelog.storage.checkpoint.StoredCursors;
import io.tidelog.storage.config.Durability;
import io.tidelog.storage.store.ManualScheduler;
import io.tidelog.storage.store.StoreEvents;
import io.tidelog.storage.store.Surroundings;
import io.tidelog.testkit.CountingDisk;
import io.tidelog.testkit.CrashSweep;
import io.tidelog.testkit.DiskCall.Kind;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A new log or a commit costs the same beside many others. */
class ManyLogsTest {
  private static final Set<Kind> SYNCS =
      Set.of(Kind.SYNC, Kind.SYNC_DIRECTORY, Kind.SYNC_FILE_SYSTEM);

  private static LogDirectory open(Disk disk) throws IOException {
    SimClock clock = new SimClock();
    return LogDirectory.open(
        SimLibrary.DATA,
        Durability.FSYNC,
        new Surroundings(
            disk, clock, new SplittableRandom(1), new ManualScheduler(clock), StoreEvents.SILENT));
  }

  @Test
  void a_new_log_writes_a_bounded_amount_and_is_listed_whatever_its_name() throws IOException {
    CountingDisk disk = new CountingDisk(new SimDisk(1));
    disk.countOnly(file -> true);
    try (LogDirectory directory = open(disk)) {
      for (int i = 0; i < 500; i++) {
        directory.log("device" + i);
      }
      assertThat(disk.take().writtenBytes() / 500).isBetween(1L, 2048L);
      for (int length = 1; length <= 249; length += 4) {
        directory.log("x".repeat(length));
      }
      assertThat(new PendingTopics(disk, SimLibrary.DATA).read()).hasSize(directory.logs().size());
    }
  }

  /** What the directory itself needs is less than one sync for each of so many logs. */
  @ParameterizedTest
  @CsvSource({"true, 1, 1", "false, 7, 6"})
  void the_syncs_for_each_log_stay_within_their_budget(boolean hasSyncfs, int toCopy, int toClose)
      throws IOException {
    int logs = 60;
    AtomicInteger syncs = new AtomicInteger();
    SimDisk disk = new SimDisk(1);
    disk.failWhen(call -> {
      syncs.addAndGet(SYNCS.contains(call.kind()) ? 1 : 0);
      return false;
    });
    try (LogDirectory directory = open(hasSyncfs ? disk.withFileSystemSync() : disk)) {
      for (int i = 0; i < logs; i++) {
        directory.log("device" + i);
      }
      assertThat(syncs.getAndSet(0) / logs).isBetween(1, 4);
      for (Log log : directory.logs()) {
        directory.log(log.name(), LogOptions.defaults().fsync(false)).append("k", "v");
      }
      assertThat(syncs.getAndSet(0) / logs).isBetween(1, 2);
      directory.snapshot(Path.of("/copy"));
      assertThat(syncs.getAndSet(0) / logs).isBetween(1, toCopy);
    }
    assertThat(syncs.get() / logs).isBetween(1, toClose);
  }

  @Test
  void a_power_cut_leaves_every_log_of_a_long_list_listed() throws Exception {
    CrashSweep.<String>of(
            (disk, acknowledge) -> {
              try (LogDirectory directory = open(disk)) {
                for (String name : List.of("replaces", "overwrites".repeat(20))) {
                  directory.log(name);
                  acknowledge.accept(name);
                }
              }
            })
        .startingWith(disk -> {
          try (LogDirectory directory = open(disk)) {
            for (int i = 0; i < 16; i++) {
              directory.log("device" + i);
            }
          }
        })
        .seeds(3)
        .afterEachCut((disk, acknowledged) ->
            assertThat(new PendingTopics(disk, SimLibrary.DATA).read().keySet())
                .isEqualTo(PartitionFolder.live(disk, SimLibrary.DATA).keySet())
                .hasSizeGreaterThanOrEqualTo(16 + acknowledged.size()));
  }

  @Test
  void a_commit_reads_one_line_and_follows_it_when_other_cursors_change() throws IOException {
    CountingDisk disk = new CountingDisk(new SimDisk(1));
    disk.countOnly(file -> file.endsWith(StoredCursors.FILE_NAME));
    try (LogDirectory directory = open(disk)) {
      Log log = directory.log("news");
      log.appendAll(Collections.nCopies(3, NewRecord.of("k", "v")));
      log.cursor("a");
      Cursor cursor = log.cursor("b");
      commit(cursor, 1);
      disk.take();
      commit(cursor, 2);
      assertThat(disk.take().readBytes()).isEqualTo(256);
      log.deleteCursor("a");
      log.cursor("c");
      commit(cursor, 3);
      assertThat(new StoredCursors(disk, SimLibrary.DATA.resolve("news-0")).read())
          .isEqualTo(Map.of("b", 3L, "c", 0L));
    }
  }

  private static void commit(Cursor cursor, long offset) throws IOException {
    cursor.seek(offset);
    cursor.commit();
  }
}
