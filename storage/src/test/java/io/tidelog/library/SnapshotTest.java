package io.tidelog.library;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.disk.Disk;
import io.tidelog.storage.checkpoint.MetaProperties;
import io.tidelog.storage.checkpoint.SnapshotMarker;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.readonly.ReadOnlyPartition;
import io.tidelog.storage.store.Lab;
import io.tidelog.storage.tools.repair.Repair;
import io.tidelog.storage.tools.verify.Severity;
import io.tidelog.storage.tools.verify.Verifier;
import io.tidelog.storage.tools.verify.VerifyOptions;
import io.tidelog.testkit.CrashSweep;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** {@link LibraryModel} also takes snapshots, during other operations. */
class SnapshotTest {
  private static final Path COPY = Path.of("/copy");

  private static Log fill(SimLibrary library, int records) throws IOException {
    Log log = library.directory.log("log", LogOptions.defaults().compacted().segmentBytes(4096));
    for (int i = 0; i < records; i++) {
      log.append("k" + i, "v".repeat(1500));
    }
    log.cursor("reader");
    return log;
  }

  @ParameterizedTest
  @CsvSource({"false", "true"})
  void a_power_cut_leaves_a_whole_snapshot_or_one_that_does_not_open(boolean hasSyncfs)
      throws Exception {
    CrashSweep.<Boolean>of(
            (disk, acknowledge) -> {
              SimLibrary library = new SimLibrary(hasSyncfs ? disk.withFileSystemSync() : disk);
              library.open();
              fill(library, 3);
              library.directory.snapshot(COPY);
              acknowledge.accept(true);
              library.close();
            })
        .seeds(2)
        .afterEachCut((disk, finished) -> {
          if (!disk.exists(COPY) || disk.list(COPY).isEmpty()) {
            assertThat(finished).isEmpty();
          } else if (disk.exists(COPY.resolve(SnapshotMarker.FILE_NAME))) {
            assertThat(finished).isEmpty();
            assertThatThrownBy(() -> new SimLibrary(disk).open(COPY))
                .hasMessageContaining("unfinished snapshot");
            assertThatThrownBy(() -> Lab.open(disk, COPY, Map.of()))
                .hasMessageContaining("unfinished snapshot");
            assertThatThrownBy(
                    () -> LogDirectory.openReadOnly(disk, COPY, Isolation.READ_COMMITTED))
                .hasMessageContaining("unfinished snapshot");
            assertToolsNameItUnfinished(disk);
          } else {
            try (SimLibrary copy = new SimLibrary(disk)) {
              Log log = copy.open(COPY).log("log");
              assertThat(SimLibrary.offsets(log.readFrom(0))).containsExactly(0L, 1L, 2L);
              assertThat(log.cursors()).hasSize(1);
              assertThat(log.options().isCompacted()).isTrue();
              assertThat(copy.warnings).isEmpty();
            }
          }
        });
  }

  private static void assertToolsNameItUnfinished(Disk disk) throws IOException {
    Path log = COPY.resolve("log-0");
    for (Path checked : disk.exists(log) ? List.of(COPY, log) : List.of(COPY)) {
      assertThat(Verifier.verify(disk, checked, VerifyOptions.batches()).findings())
          .extracting(finding -> finding.kind().code())
          .contains("snapshot-unfinished");
    }
    Repair.Plan plan = new Repair(disk, COPY, VerifyOptions.batches()).plan();
    assertThat(plan.steps()).isEmpty();
    assertThat(plan.beyond())
        .extracting(finding -> finding.kind().code())
        .containsExactly("snapshot-unfinished");
    assertThatThrownBy(() -> ReadOnlyPartition.find(disk, COPY, new TopicPartition("log", 0)))
        .hasMessageContaining("unfinished snapshot");
  }

  /** Whichever log is copied first, one of the two directions moves records into it too late. */
  @ParameterizedTest
  @CsvSource({"a, b", "b, a"})
  void a_record_that_moves_to_another_log_meanwhile_is_in_one_of_them(String source, String sink)
      throws Exception {
    try (SimLibrary library = SimLibrary.opened()) {
      LogOptions options = LogOptions.defaults().deleteWhenRead().segmentBytes(4096);
      Log from = library.directory.log(source, options);
      Log to = library.directory.log(sink, options);
      Cursor mover = from.cursor("mover");
      for (int i = 0; i < 6; i++) {
        from.append("k" + i, "v".repeat(1500));
      }
      library.beforeSync =
          file -> {
            if (file.startsWith(COPY) && file.toString().endsWith(".log") && mover.lag() > 0) {
              assertThatCode(
                      () -> {
                        for (LogRecord record : mover.poll(6, Duration.ZERO)) {
                          to.append(record.key(), record.value());
                        }
                        mover.commit();
                        library.background.runDue();
                      })
                  .doesNotThrowAnyException();
            }
          };
      library.directory.snapshot(COPY);
      library.background.runDue();

      assertThat(from.startOffset()).as("deleted afterwards").isPositive();
      try (SimLibrary other = new SimLibrary(library.disk)) {
        LogDirectory copy = other.open(COPY);
        assertThat(
                Stream.concat(
                        copy.log(source).cursor("mover").poll(6, Duration.ZERO).stream(),
                        copy.log(sink).readFrom(0).stream())
                    .map(LogRecord::keyAsString)
                    .distinct())
            .hasSize(6);
      }
    }
  }

  @Test
  void no_cursor_is_ahead_of_records_that_moved_to_a_new_log() throws IOException {
    try (SimLibrary library = SimLibrary.opened()) {
      Log inbox = library.directory.log("inbox");
      inbox.append("k", "v");
      Cursor router = inbox.cursor("router");

      Snapshot snapshot = library.directory.beginSnapshot();
      library.directory.log("tenant").append("k", "v");
      router.seek(1);
      router.commit();
      snapshot.writeTo(COPY);

      try (SimLibrary other = new SimLibrary(library.disk)) {
        LogDirectory copy = other.open(COPY);
        assertThat(copy.find("tenant", 0)).isEmpty();
        assertThat(copy.log("inbox").cursor("router").committed()).isZero();
      }
    }
  }

  @Test
  void no_change_after_its_moment_shows_and_the_kept_files_are_deleted() throws Exception {
    try (SimLibrary library = SimLibrary.opened()) {
      Log log = fill(library, 6);
      LogOptions options = log.options();
      Cursor reader = log.cursor("reader");

      Snapshot first = library.directory.beginSnapshot();
      Snapshot second = library.directory.beginSnapshot();
      for (int pass = 0; pass < 2; pass++) {
        fill(library, 6);
        library.background.advanceMs(31_000);
      }
      reader.seek(12);
      reader.commit();
      log.deleteBefore(12);
      library.directory.log("log", options.keepFor(Duration.ofSeconds(1)));
      first.writeTo(COPY);
      library.background.runDue();
      second.writeTo(Path.of("/second"));
      library.background.runDue();

      assertThat(library.disk.list(SimLibrary.DATA.resolve("log-0")))
          .noneMatch(name -> name.matches("[0-9].*\\.deleted"));
      for (Path target : List.of(COPY, Path.of("/second"))) {
        assertVerifies(library.disk, target);
        try (SimLibrary other = new SimLibrary(library.disk)) {
          Log copy = other.open(target).log("log");
          assertThat(SimLibrary.offsets(copy.readFrom(0))).containsExactly(0L, 1L, 2L, 3L, 4L, 5L);
          assertThat(copy.cursor("reader").committed()).isZero();
          assertThat(copy.options()).isEqualTo(options);
          assertThat(other.warnings).isEmpty();
        }
      }
    }
  }

  private static void assertVerifies(Disk disk, Path copy) throws IOException {
    assertThat(Verifier.verify(disk, copy, VerifyOptions.batches()).findings())
        .noneMatch(finding -> finding.kind().severity() != Severity.NOTE);
  }

  @Test
  void a_power_cut_while_files_are_kept_for_a_snapshot_costs_the_source_nothing() throws Exception {
    CrashSweep.<Boolean>of(
            (disk, acknowledge) -> {
              SimLibrary library = new SimLibrary(disk);
              library.open();
              Log log = fill(library, 5);
              Snapshot snapshot = library.directory.beginSnapshot();
              fill(library, 3);
              acknowledge.accept(true);
              library.background.advanceMs(31_000);
              log.deleteBefore(2);
              snapshot.writeTo(COPY);
              library.close();
            })
        .seeds(2)
        .afterEachCut((disk, filled) -> {
          try (SimLibrary library = new SimLibrary(disk)) {
            Log log = library.open().log("log");
            if (!filled.isEmpty()) {
              assertThat(SimLibrary.offsets(log.readFrom(3))).containsExactly(3L, 4L, 5L, 6L, 7L);
            }
            assertThat(library.warnings).noneMatch(warning -> warning.contains("are missing"));
            assertThat(disk.list(SimLibrary.DATA.resolve("log-0")))
                .noneMatch(name -> name.matches(".*[0-9]\\.deleted"));
          }
        });
  }

  /** Each writer appends to its source first. Idle logs widen the time between two marks. */
  @ParameterizedTest
  @CsvSource({"a, z", "z, a"})
  void a_derived_log_is_never_ahead_of_its_source_nor_more_than_one_append_behind(
      String source, String derived) throws Exception {
    try (SimLibrary library = SimLibrary.opened()) {
      library.disk.keepNoStacks();
      LogOptions options = LogOptions.defaults().fsync(false);
      for (int i = 0; i < 30; i++) {
        library.directory.log("m" + i, options);
      }
      AtomicBoolean isDone = new AtomicBoolean();
      Semaphore permits = new Semaphore(0);
      List<FutureTask<Void>> writers = new ArrayList<>();
      for (int i = 0; i < 2; i++) {
        Log first = library.directory.log(source + i, options);
        Log second = library.directory.log(derived + i, options);
        writers.add(
            started(() -> {
              for (permits.acquire(); !isDone.get(); permits.acquire()) {
                first.append("k", "v");
                second.append("k", "v");
              }
              return null;
            }));
      }
      try {
        for (int round = 0; round < 15; round++) {
          Path target = Path.of("/copy" + round);
          long endBefore = library.directory.log(derived + 0).endOffset();
          permits.release(300);
          while (library.directory.log(derived + 0).endOffset() == endBefore
              && permits.availablePermits() > 0) {
            Thread.onSpinWait();
          }
          library.directory.snapshot(target);
          try (LogDirectory copy =
              LogDirectory.openReadOnly(library.disk, target, Isolation.READ_UNCOMMITTED)) {
            for (int i = 0; i < 2; i++) {
              assertThat(copy.log(source + i).endOffset() - copy.log(derived + i).endOffset())
                  .isBetween(0L, 1L);
            }
          }
        }
      } finally {
        isDone.set(true);
        permits.release(2);
        for (FutureTask<Void> writer : writers) {
          writer.get();
        }
      }
    }
  }

  private static <T> FutureTask<T> started(Callable<T> work) {
    FutureTask<T> task = new FutureTask<>(work);
    new Thread(task).start();
    return task;
  }

  /** The roll of a compacted log syncs under the log's locks, and a commit under its cursor's. */
  @Test
  void the_moment_waits_for_no_sync_and_makes_no_disk_call() throws Exception {
    try (SimLibrary library = SimLibrary.opened()) {
      Log log = fill(library, 2);
      Log other = library.directory.log("other");
      other.append("k", "v");
      Cursor cursor = other.cursor("reader");
      cursor.seek(1);
      Semaphore inSync = new Semaphore(0);
      CompletableFuture<Void> mayEnd = new CompletableFuture<>();
      library.beforeSync =
          file -> {
            inSync.release();
            mayEnd.join();
          };
      FutureTask<Long> roll = started(() -> log.append("k", "v".repeat(1500)));
      FutureTask<Void> commit =
          started(() -> {
            cursor.commit();
            return null;
          });
      inSync.acquire(2);

      long calls = library.disk.calls();
      Snapshot snapshot = library.directory.beginSnapshot();
      assertThat(library.disk.calls()).isEqualTo(calls);

      mayEnd.complete(null);
      assertThat(roll.get()).isEqualTo(2);
      commit.get();
      snapshot.writeTo(COPY);
      assertVerifies(library.disk, COPY);
    }
  }

  @Test
  void an_unfinished_restore_does_not_open_either() throws IOException {
    try (SimLibrary library = SimLibrary.opened()) {
      fill(library, 1);
      library.directory.snapshot(COPY);
      library.disk.create(COPY.resolve(MetaProperties.RESTORE_FILE_NAME)).close();

      assertThatThrownBy(() -> new SimLibrary(library.disk).open(COPY))
          .hasMessageContaining("unfinished restore");
      assertThatThrownBy(
              () -> LogDirectory.openReadOnly(library.disk, COPY, Isolation.READ_COMMITTED))
          .hasMessageContaining("unfinished restore");
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {10, 100})
  void every_key_is_there_although_all_are_replaced_and_compacted_meanwhile(int keys)
      throws IOException {
    try (SimLibrary library = SimLibrary.opened()) {
      Log log = fill(library, keys);
      library.beforeSync =
          file -> {
            if (file.startsWith(COPY)
                && file.toString().endsWith(".log")
                && log.endOffset() == keys) {
              assertThatCode(() -> fill(library, keys)).doesNotThrowAnyException();
              library.background.advanceMs(31_000);
            }
          };
      library.directory.snapshot(COPY);

      assertThat(log.read(4)).as("compacted").isEmpty();
      assertVerifies(library.disk, COPY);
      try (SimLibrary copy = new SimLibrary(library.disk)) {
        assertThat(
                copy.open(COPY).log("log").readFrom(0).stream()
                    .map(LogRecord::keyAsString)
                    .distinct())
            .hasSize(keys);
      }
    }
  }

  @Test
  void a_log_is_deleted_only_when_it_is_copied() throws Exception {
    try (SimLibrary library = SimLibrary.opened()) {
      fill(library, 5);
      Snapshot snapshot = library.directory.beginSnapshot();
      Thread.currentThread().interrupt();
      assertThatThrownBy(() -> library.directory.delete("log"))
          .isInstanceOf(InterruptedIOException.class);
      assertThat(Thread.interrupted()).isTrue();

      FutureTask<Boolean> deletion = started(() -> library.directory.delete("log"));
      snapshot.writeTo(COPY);

      assertThat(deletion.get()).isTrue();
      try (SimLibrary copy = new SimLibrary(library.disk)) {
        assertThat(copy.open(COPY).log("log").readFrom(0)).hasSize(5);
        assertThat(copy.warnings).isEmpty();
      }
    }
  }

  @Test
  void a_target_that_is_not_empty_stays_as_it_is() throws IOException {
    try (SimLibrary library = SimLibrary.opened()) {
      fill(library, 1);
      library.disk.createDirectories(COPY.resolve("mine"));
      assertThatThrownBy(() -> library.directory.snapshot(COPY)).hasMessageContaining("not empty");
      assertThat(library.disk.list(COPY)).containsExactly("mine");
      assertThat(library.directory.delete("log")).as("no longer held").isTrue();
    }
  }
}
