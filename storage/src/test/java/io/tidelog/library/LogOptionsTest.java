package io.tidelog.library;

import static io.tidelog.library.SimLibrary.DATA;
import static io.tidelog.library.SimLibrary.offsets;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.disk.NioDisk;
import io.tidelog.storage.checkpoint.StoredOptions;
import io.tidelog.testkit.DiskCall;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class LogOptionsTest {
  private static final LogOptions NONE = LogOptions.defaults();
  private static final int CAP = 64 << 10;

  private SimLibrary library;

  @BeforeEach
  void open() throws IOException {
    library = SimLibrary.opened();
  }

  @AfterEach
  void close() throws IOException {
    library.close();
  }

  @Test
  void old_records_expire_also_after_opening_without_options() throws IOException {
    LogOptions options = NONE.keepFor(Duration.ofMinutes(4));
    library.directory.log("log", options);
    Log log = library.cutPower(1).log("log");
    assertThat(log.options()).isEqualTo(options);
    for (int minute = 0; minute < 10; minute++) {
      log.append("k", "v");
      library.background.advanceMs(60_000);
    }
    assertThat(log.startOffset()).isBetween(4L, 6L);
    library.directory.log("log", NONE);
    library.background.advanceMs(600_000);
    assertThat(offsets(log.readFrom(0))).contains(6L, 9L);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_log_that_drops_stays_between_three_quarters_and_all_of_its_cap(boolean hasBackground)
      throws IOException {
    Log log = library.directory.log("log", NONE.dropAbove(CAP));
    for (int i = 0; i < 200; i++) {
      log.append(null, new byte[1000]);
      assertThat(log.sizeBytes()).isBetween(Math.min(1000L * i, CAP * 3 / 4), (long) CAP);
      if (hasBackground) {
        library.background.runDue();
        assertThat(log.sizeBytes()).as("no append has to delete").isLessThan(CAP - 2000);
      }
    }
  }

  @Test
  void a_log_that_rejects_keeps_its_records_and_takes_its_whole_cap_again_once_they_are_read()
      throws Exception {
    Log log = library.directory.log("log", NONE.rejectAbove(CAP).deleteWhenRead());
    Cursor cursor = log.cursor("c");
    for (int round = 0; round < 2; round++) {
      assertThat(log.append(null, new byte[CAP - 100])).isEqualTo(round);
      assertThatThrownBy(() -> log.append(null, new byte[100]))
          .isInstanceOf(LogFullException.class)
          .hasMessageContaining("size cap of 65536 bytes");
      assertThat(cursor.poll(9, Duration.ZERO)).hasSize(1);
      cursor.commit();
    }
    assertThatThrownBy(() -> log.append(null, new byte[CAP]))
        .isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void a_log_at_its_cap_frees_what_is_deleted_or_replaced() throws IOException {
    Log plain = library.directory.log("plain", NONE.rejectAbove(CAP));
    plain.deleteBefore(plain.append(null, new byte[CAP - 100]) + 1);
    assertThat(plain.append(null, new byte[CAP - 100])).isEqualTo(1);

    Log table = library.directory.log("table", NONE.rejectAbove(CAP).compacted());
    for (int i = 0; i < 200; i++) {
      NewRecord row = NewRecord.of("k" + i % 45, "v".repeat(1000));
      try {
        table.append(row);
      } catch (LogFullException full) {
        library.background.runDue();
        table.append(row);
      }
    }
    assertThat(table.endOffset()).isEqualTo(200);
  }

  @Test
  void a_mostly_live_log_at_its_cap_is_compacted_again_and_again(@TempDir Path data)
      throws Exception {
    try (LogDirectory directory = LogDirectory.open(data)) {
      Log table = directory.log("table", NONE.compacted().rejectAbove(128 << 10));
      for (int i = 0; i < 150; ) {
        try {
          var unused = table.appendAsync(NewRecord.of("k" + i % 55, "v".repeat(1900)));
          i++;
        } catch (LogFullException full) {
          Thread.yield();
        }
      }
      assertThat(table.sizeBytes()).isLessThanOrEqualTo(128 << 10);
    }
  }

  @Test
  void a_failed_sync_before_a_roll_closes_a_compacted_log() throws IOException {
    SimLibrary failing = SimLibrary.opened();
    Log log = failing.directory.log("log", NONE.compacted().fsync(false).segmentBytes(4096));
    log.append("k", "v".repeat(3000));
    FutureTask<LogRecord> reader = new FutureTask<>(log.readFrom(1)::take);
    new Thread(reader).start();
    while (!log.writable().hasWaiter()) {
      Thread.yield();
    }
    failing.disk.failWhen(call -> call.kind() == DiskCall.Kind.SYNC);
    assertThatThrownBy(() -> log.append("k", "v".repeat(3000))).isInstanceOf(IOException.class);
    failing.disk.heal();
    assertThatThrownBy(log::flush).isInstanceOf(IOException.class);
    assertThatThrownBy(reader::get).hasCauseInstanceOf(IOException.class);
  }

  /** Linux would report a write-back error to only one of them. */
  @Test
  void the_sync_before_a_roll_waits_for_that_of_a_flush() throws Exception {
    Log log = library.directory.log("log", NONE.compacted().fsync(false).segmentBytes(4096));
    log.append("k", "v".repeat(3000));
    FutureTask<Long> rolling = new FutureTask<>(() -> log.append("k", "v".repeat(3000)));
    AtomicBoolean isFirst = new AtomicBoolean(true);
    library.beforeSync =
        file -> {
          if (file.toString().endsWith(".log") && isFirst.getAndSet(false)) {
            new Thread(rolling).start();
            assertThatThrownBy(() -> rolling.get(500, TimeUnit.MILLISECONDS))
                .isInstanceOf(TimeoutException.class);
          }
        };
    log.flush();
    assertThat(rolling.get()).isEqualTo(1);
  }

  @Test
  void a_program_that_runs_only_briefly_deletes_old_records_too() throws IOException {
    library.directory.log("log", NONE.keepFor(Duration.ofSeconds(1))).append("k", "v");
    library.clock.advanceMs(2000);
    assertThat(library.reopen().log("log").readFrom(0)).isEmpty();
  }

  @Test
  void compacting_now_leaves_the_last_record_of_each_key(@TempDir Path data) throws Exception {
    try (LogDirectory directory = LogDirectory.open(data)) {
      Log log = directory.log("table", NONE.compacted().fsync(false));
      log.compact();
      for (int round = 1; round <= 2; round++) {
        for (int i = 0; i < 100; i++) {
          log.append("k" + i % 2, "v" + i);
        }
        log.compact();
        assertThat(offsets(log.readFrom(0))).containsExactly(100L * round - 2, 100L * round - 1);
      }
      assertThat(log.read(197)).isEmpty();
      assertThat(log.read(198)).map(LogRecord::valueAsString).contains("v98");
      assertThatThrownBy(directory.log("plain")::compact).hasMessageContaining("compacted()");
    }
  }

  @Test
  void compacting_a_corrupt_log_fails_and_names_the_reason(@TempDir Path data) throws Exception {
    try (LogDirectory directory = LogDirectory.open(data)) {
      for (int i = 0; i < 3; i++) {
        directory.log("table", NONE.compacted()).append("k", "v".repeat(100));
      }
    }
    Path segment = data.resolve("table-0/00000000000000000000.log");
    byte[] bytes = Files.readAllBytes(segment);
    bytes[bytes.length / 2] ^= 1;
    Files.write(segment, bytes);
    try (LogDirectory directory = LogDirectory.open(data)) {
      assertThatThrownBy(directory.log("table")::compact)
          .isInstanceOf(IOException.class)
          .hasMessageStartingWith("Cannot compact table-0: ");
    }
  }

  @Test
  void compaction_never_meets_a_record_without_a_key() throws IOException {
    Log log = library.directory.log("log");
    log.append(null, "no key");
    assertThatThrownBy(() -> library.directory.log("log", NONE.compacted()))
        .hasMessageContaining("the record at offset 0 has no key");
    assertThat(log.options()).isEqualTo(NONE);
    log.deleteBefore(1);
    library.directory.log("log", NONE.compacted());
    List<NewRecord> records = List.of(NewRecord.of("k", "v"), NewRecord.of(null, "v"));
    assertThatThrownBy(() -> log.appendAll(records))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("every record needs a key");
    assertThat(log.endOffset()).isEqualTo(1);
  }

  @Test
  void compaction_keeps_the_records_without_a_key_that_a_broker_has_accepted(@TempDir Path data)
      throws Exception {
    try (LogDirectory directory = LogDirectory.open(data)) {
      Log log = directory.log("table");
      log.appendAll(List.of(NewRecord.of("k", "old"), NewRecord.of(null, "no key")));
      log.appendAll(List.of(NewRecord.of((String) null, null), NewRecord.of("k", "new")));
    }
    NONE.compacted().stored().write(new NioDisk(), data.resolve("table-0"));
    try (LogDirectory directory = LogDirectory.open(data)) {
      Cursor cursor = directory.log("table").cursor("c");
      directory.log("table").compact();
      assertThat(offsets(cursor.poll(9, Duration.ZERO))).containsExactly(1L, 2L, 3L);
      assertThat(cursor.missed()).as("a compacted record is not missed").isZero();
    }
  }

  @ParameterizedTest
  @EnumSource
  void each_codec_shrinks_an_append(Codec codec) throws IOException {
    Log log = library.directory.log("log", NONE.compression(codec));
    log.appendAll(Collections.nCopies(100, NewRecord.of("k", "v".repeat(100))));
    assertThat(log.sizeBytes()).isLessThan(2000);
    assertThat(library.reopen().log("log").readFrom(0))
        .hasSize(100)
        .allMatch(record -> record.valueAsString().equals("v".repeat(100)));
  }

  @Test
  void invalid_and_conflicting_options_are_rejected_in_any_order() {
    Map<String, ThrowingCallable> calls =
        Map.of(
            "either dropAbove or rejectAbove", () -> NONE.dropAbove(CAP).rejectAbove(CAP),
            "for a cap of 65536", () -> NONE.segmentBytes(CAP).rejectAbove(CAP),
            "Segments of 20000 bytes", () -> NONE.dropAbove(CAP).segmentBytes(20_000),
            "keep.ms=0: expected 1 or more", () -> NONE.keepFor(Duration.ZERO),
            "expected 65536 or more", () -> NONE.dropAbove(-1),
            "expected 4096 to 1073741824", () -> NONE.segmentBytes(1L << 31));
    calls.forEach((message, call) ->
        assertThatThrownBy(call)
            .isInstanceOf(IllegalArgumentException.class)
            .hasMessageContaining(message));
  }

  @Test
  void a_corrupt_file_of_options_is_reported_and_deletes_nothing() throws IOException {
    LogOptions options = NONE.keepFor(Duration.ofSeconds(1));
    library.directory.log("log", options).append("k", "v");
    library.close();
    Path folder = DATA.resolve("log-0");
    for (long at = library.disk.sizeBytes(folder.resolve("log-options")) - 1; at >= 0; at--) {
      library.corrupt("log-0/log-options", at);
      assertThatThrownBy(() -> StoredOptions.read(library.disk, folder))
          .hasMessageContaining("line");
      library.corrupt("log-0/log-options", at);
    }
    library.corrupt("log-0/log-options", 11);
    Log log = library.open().log("log");
    library.background.advanceMs(600_000);
    assertThat(library.warnings).singleElement().asString().contains("keeps all records");
    assertThatThrownBy(log::options).hasMessageContaining("log-options line");
    assertThat(log.read(0)).isPresent();
    library.directory.log("log", options);
    assertThat(library.reopen().log("log").options()).isEqualTo(options);
  }

  @Test
  void the_same_options_are_not_written_again_so_a_full_disk_opens() throws IOException {
    library.directory.log("log", NONE.deleteWhenRead()).cursor("c");
    library.close();
    library.disk.limitSpace(0);
    assertThat(library.open().log("log", NONE.deleteWhenRead()).cursor("c").lag()).isZero();
    library.disk.limitSpace(1L << 40);
  }

  @Test
  void deleted_records_free_their_space_without_options() throws IOException {
    Log log = library.directory.log("log");
    for (int i = 0; i < 30; i++) {
      log.deleteBefore(log.append(null, new byte[1 << 20]));
      library.background.runDue();
      assertThat(library.usedBytes("log")).isLessThan(6 << 20);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 20_000})
  void deleted_records_free_their_space_on_a_full_disk(int freeBytes) throws IOException {
    Log log = library.directory.log("log");
    log.append(null, new byte[500_000]);
    library.disk.limitSpace(freeBytes);
    assertThatThrownBy(() -> log.append(null, new byte[100_000]))
        .isInstanceOf(LogFullException.class);
    library.background.advanceMs(31_000);
    assertThatThrownBy(() -> log.append(null, new byte[100_000]))
        .isInstanceOf(LogFullException.class);
    log.deleteBefore(1);
    library.background.advanceMs(2000);
    assertThat(log.append(null, new byte[100_000])).isEqualTo(1);
    assertThat(offsets(library.cutPower(1).log("log").readFrom(0))).containsExactly(1L);
  }

  @Test
  void a_deleted_log_takes_its_options_and_cursors_along() throws IOException {
    Log old = library.directory.log("log", NONE.compacted());
    old.append("k", "v");
    old.cursor("c");
    old.deleteBefore(1);
    assertThat(library.directory.delete("log")).isTrue();
    assertThat(library.directory.delete("log")).isFalse();
    assertThatThrownBy(() -> old.append("k", "v")).isInstanceOf(IllegalStateException.class);
    assertThat(library.directory.log("log").append(null, "v")).isZero();
    library.background.runDue();
    Log log = library.cutPower(1).log("log");
    assertThat(offsets(log.readFrom(0))).containsExactly(0L);
    assertThat(log.options()).isEqualTo(NONE);
    assertThat(log.cursors()).isEmpty();
    assertThat(library.disk.list(DATA)).noneMatch(name -> name.endsWith("-delete"));
  }

  @Test
  void the_getters_return_what_was_set() {
    Function<LogOptions, List<Object>> all =
        o ->
            List.of(
                o.keptFor(),
                o.dropAboveBytes(),
                o.rejectAboveBytes(),
                o.deletesWhenRead(),
                o.isCompacted(),
                o.codec(),
                o.maxSegmentBytes(),
                o.syncsEachAppend());
    LogOptions none = LogOptions.defaults();
    assertThat(
            all.apply(none.keepFor(Duration.ofDays(2)).dropAbove(1 << 20).compacted().fsync(false)))
        .containsExactly(
            Optional.of(Duration.ofDays(2)),
            OptionalLong.of(1 << 20),
            OptionalLong.empty(),
            false,
            true,
            Optional.empty(),
            128L << 10,
            Optional.of(false));
    assertThat(
            all.apply(
                none.rejectAbove(1 << 20)
                    .deleteWhenRead()
                    .compression(Codec.LZ4)
                    .segmentBytes(5000)))
        .containsExactly(
            Optional.empty(),
            OptionalLong.empty(),
            OptionalLong.of(1 << 20),
            true,
            false,
            Optional.of(Codec.LZ4),
            5000L,
            Optional.empty());
  }
}
