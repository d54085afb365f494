package io.tidelog.library;

import static io.tidelog.library.SimLibrary.DATA;
import static io.tidelog.library.SimLibrary.offsets;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.disk.NioDisk;
import io.tidelog.storage.checkpoint.StoredCursors;
import io.tidelog.storage.tools.repair.Repair;
import io.tidelog.storage.tools.verify.VerifyOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class CursorTest {
  private static final Path FILE = DATA.resolve("log-0/log-cursors");
  private static final String SEGMENT = "log-0/00000000000000000000.log";
  private static final LogOptions SPOOL = LogOptions.defaults().deleteWhenRead().segmentBytes(4096);

  @TempDir Path quarantine;
  private SimLibrary library;

  @BeforeEach
  void open() throws IOException {
    library = SimLibrary.opened();
  }

  @AfterEach
  void close() throws IOException {
    library.close();
  }

  /** Two records fill a segment of {@link #SPOOL}. */
  private Log filled(LogOptions options, int records) throws IOException {
    Log log = library.directory.log("log", options);
    for (int i = 0; i < records; i++) {
      log.append(null, new byte[1900]);
    }
    return log;
  }

  private static List<Long> poll(Cursor cursor, int count) throws Exception {
    return offsets(cursor.poll(count, Duration.ZERO));
  }

  @Test
  void a_cursor_continues_at_its_commit_and_can_be_moved_listed_and_deleted() throws Exception {
    Log log = filled(LogOptions.defaults(), 5);
    Cursor first = log.cursor("b");
    assertThat(poll(first, 2)).containsExactly(0L, 1L);
    first.commit();
    assertThat(poll(first, 9)).containsExactly(2L, 3L, 4L);
    assertThat(poll(log.cursor("b"), 9)).as("a restarted worker").containsExactly(2L, 3L, 4L);
    assertThat(poll(first, 9)).isEmpty();
    first.commit(3);
    first.seek(1);
    assertThat(poll(first, 1)).containsExactly(1L);
    log.cursor("a");

    log = library.cutPower(1).log("log");
    assertThat(log.cursors()).hasToString("[a at 0, lag 5, b at 3, lag 2]");
    Cursor second = log.cursor("b");
    assertThat(poll(second, 9)).containsExactly(3L, 4L);
    assertThat(log.deleteCursor("b")).isTrue();
    assertThat(log.deleteCursor("b")).isFalse();
    assertThat(log.cursor("b").committed()).isZero();
    assertThatThrownBy(second::commit).hasMessageContaining("was deleted");
    assertThatThrownBy(() -> second.commit(6)).isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> second.seek(6)).isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> poll(second, 0)).isInstanceOf(IllegalArgumentException.class);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_commit_costs_one_sync_and_an_idle_one_none(boolean syncsAppends) throws Exception {
    Log log = filled(LogOptions.defaults().fsync(syncsAppends), 1);
    log.flush();
    Cursor cursor = log.cursor("c");
    for (int i = 0; i < 3; i++) {
      log.append("k", "v");
      poll(cursor, 9);
      library.syncs.clear();
      cursor.commit();
      cursor.commit();
      assertThat(library.syncs).containsExactly(syncsAppends ? FILE : DATA.resolve(SEGMENT));
    }
  }

  @Test
  void only_what_all_cursors_have_committed_is_deleted() throws Exception {
    Log log = filled(SPOOL, 7);
    library.background.advanceMs(60_000);
    assertThat(log.startOffset()).as("without a cursor").isZero();
    Cursor quick = log.cursor("quick");
    Cursor slow = log.cursor("slow");
    poll(quick, 9);
    quick.commit();
    poll(slow, 9);
    slow.commit(3);
    library.background.runDue();
    assertThat(log.startOffset()).isEqualTo(2);
    log.deleteCursor("slow");
    library.background.runDue();
    assertThat(log.startOffset()).isEqualTo(6);
    assertThat(library.usedBytes("log")).isLessThan(4096);
  }

  @ParameterizedTest
  @ValueSource(ints = {4096, 1 << 20})
  void a_spool_recovers_from_a_disk_that_has_no_byte_free(int segmentBytes) throws Exception {
    Log log = filled(SPOOL.segmentBytes(segmentBytes), 200);
    Cursor cursor = log.cursor("c");
    library.disk.limitSpace(0);
    assertThatThrownBy(() -> log.append(null, new byte[9000]))
        .isInstanceOf(LogFullException.class)
        .hasMessageNotContaining("tidelog.");
    assertThat(poll(cursor, 500)).hasSize(200);
    cursor.commit();
    assertThatThrownBy(() -> log.append(null, new byte[9000])).isInstanceOf(LogFullException.class);
    library.background.advanceMs(2000);
    assertThat(log.append(null, new byte[9000])).isEqualTo(200);
    assertThat(poll(cursor, 500)).containsExactly(200L);
  }

  @Test
  void a_log_that_was_read_frees_a_full_disk_for_another() throws Exception {
    Cursor cursor = filled(LogOptions.defaults().deleteWhenRead(), 200).cursor("c");
    Log other = library.directory.log("other");
    poll(cursor, 500);
    cursor.commit();
    library.disk.limitSpace(0);
    assertThatThrownBy(() -> other.append("k", "v")).isInstanceOf(LogFullException.class);
    library.background.advanceMs(2000);
    assertThat(other.append("k", "v")).isZero();
  }

  @Test
  void a_cursor_is_told_how_many_offsets_it_has_missed() throws Exception {
    Log log = filled(LogOptions.defaults(), 5);
    Cursor cursor = log.cursor("c");
    log.deleteBefore(3);
    assertThat(cursor.lag()).isEqualTo(2);
    assertThat(poll(cursor, 9)).containsExactly(3L, 4L);
    cursor.rewind();
    assertThat(poll(cursor, 9)).containsExactly(3L, 4L);
    assertThat(log.cursor("c").missed()).isEqualTo(3);
    assertThat(library.warnings).singleElement().asString().contains("has missed 3 offsets");
  }

  @Test
  void a_poll_returns_the_records_before_a_corrupt_one_and_one_call_skips_it() throws Exception {
    filled(LogOptions.defaults(), 3);
    library.close();
    library.corrupt(SEGMENT, 3000);
    Cursor cursor = library.open().log("log").cursor("c");
    assertThat(cursor.skipCorrupt()).isZero();
    assertThat(poll(cursor, 9)).containsExactly(0L);
    assertThatThrownBy(() -> poll(cursor, 9)).isInstanceOf(IOException.class);
    assertThat(cursor.position()).isEqualTo(1);
    assertThat(cursor.skipCorrupt()).isEqualTo(1);
    assertThat(poll(cursor, 9)).containsExactly(2L);
  }

  @ParameterizedTest
  @CsvSource({
    "false,3000,0,2",
    "true,3000,0,2",
    "false,100,1,2",
    "true,5000,0,1",
    "false,5000,0,1"
  })
  void a_cursor_is_told_of_the_offsets_that_a_repair_has_removed(
      boolean isCompacted, int corruptByte, long first, long second) throws Exception {
    Log log =
        library.directory.log(
            "log", isCompacted ? LogOptions.defaults().compacted() : LogOptions.defaults());
    for (int i = 0; i < 3; i++) {
      log.append("k" + i, "v".repeat(1900));
    }
    log.cursor("c");
    library.close();
    library.corrupt(SEGMENT, corruptByte);
    Repair repair = new Repair(library.disk, DATA, VerifyOptions.batches());
    assertThat(repair.apply(Path.of("/quarantine"), step -> {}).beyond()).isEmpty();

    log = library.open().log("log");
    log.append("k3", "v");
    Cursor cursor = log.cursor("c");
    assertThat(poll(cursor, 9)).containsExactly(first, second, 3L);
    assertThat(cursor.missed()).isEqualTo(1);
    assertThat(library.warnings).anyMatch(warning -> warning.contains("has missed 1 offsets"));
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 4})
  void a_cursor_is_told_of_a_compacted_segment_that_a_repair_has_given_up(
      int base, @TempDir Path data) throws Exception {
    try (LogDirectory directory = LogDirectory.open(data)) {
      Log log = directory.log("log", LogOptions.defaults().compacted().segmentBytes(4096));
      for (int i = 0; i < 6; i++) {
        log.append("k" + i, "v".repeat(1900));
      }
      log.cursor("c");
      log.compact();
    }
    Files.delete(data.resolve("log-0/%020d.log".formatted(base)));
    new Repair(new NioDisk(), data, VerifyOptions.batches()).apply(quarantine, step -> {});
    try (LogDirectory directory = LogDirectory.open(data)) {
      Cursor cursor = directory.log("log").cursor("c");
      assertThat(poll(cursor, 9)).hasSize(4);
      assertThat(cursor.missed()).isEqualTo(2);
    }
  }

  @Test
  void a_cursor_stops_at_a_missing_segment_until_it_skips_it() throws Exception {
    filled(SPOOL, 6).cursor("c");
    library.close();
    library.disk.delete(DATA.resolve("log-0/00000000000000000002.log"));
    Cursor cursor = library.open().log("log").cursor("c");
    assertThat(poll(cursor, 9)).containsExactly(0L, 1L);
    assertThatThrownBy(() -> poll(cursor, 9)).hasMessageContaining("offsets 2 to 3 are missing");
    assertThat(cursor.skipCorrupt()).isEqualTo(2);
    assertThat(poll(cursor, 9)).containsExactly(4L, 5L);
  }

  @Test
  void a_cursor_beyond_a_log_that_has_lost_its_end_reads_the_new_records() throws Exception {
    Cursor cursor = filled(LogOptions.defaults(), 3).cursor("c");
    poll(cursor, 9);
    cursor.commit();
    library.disk = library.disk.crash(1);
    try (var segment = library.disk.open(DATA.resolve(SEGMENT))) {
      segment.truncate(segment.sizeBytes() / 3);
    }
    Log log = library.open().log("log");
    assertThat(library.warnings).anyMatch(warning -> warning.contains("Cursor c of log-0 was at"));
    for (int i = 0; i < 3; i++) {
      log.append("k", "new");
    }
    assertThat(poll(library.cutPower(2).log("log").cursor("c"), 9)).containsExactly(1L, 2L, 3L);
  }

  @Test
  void every_flipped_bit_and_every_truncation_of_the_file_is_found() throws Exception {
    Log log = filled(SPOOL, 1);
    log.cursor("a");
    log.cursor("b");
    StoredCursors file = new StoredCursors(library.disk, FILE.getParent());
    for (int position = 0; position < 512; position++) {
      library.corrupt("log-0/log-cursors", position);
      assertThatThrownBy(file::read).hasMessageContaining("line " + (1 + position / 256));
      library.corrupt("log-0/log-cursors", position);
    }
    for (int size = 511; size >= 0; size--) {
      try (var opened = library.disk.open(FILE)) {
        opened.truncate(size);
      }
      assertThatThrownBy(file::read).hasMessageContaining("log-cursors line");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_corrupt_file_is_reported_and_deletes_nothing(boolean whileOpen) throws Exception {
    Cursor cursor = filled(SPOOL, 7).cursor("c");
    poll(cursor, 9);
    cursor.commit();
    library.corrupt("log-0/log-cursors", 20);
    Log log = (whileOpen ? library.directory : library.reopen()).log("log");
    library.background.advanceMs(60_000);
    assertThat(library.warnings).anyMatch(warning -> warning.contains("log-cursors line 1"));
    assertThatThrownBy(() -> log.cursor("other")).hasMessageContaining("log-cursors line 1");
    assertThatThrownBy(log::cursors).hasMessageContaining("create every cursor again");
    assertThat(log.append("k", "v")).isEqualTo(7);
    library.close();
    library.disk.delete(FILE);
    assertThat(poll(library.open().log("log").cursor("c"), 9)).hasSize(8);
  }

  @Test
  void a_name_is_any_short_text_and_never_a_path() throws Exception {
    Log log = filled(LogOptions.defaults(), 1);
    List<String> files = library.disk.list(DATA);
    List<String> names = List.of(" a ", "../../up", "a/b\\c", "é".repeat(100), "\u2028");
    for (String name : names) {
      log.cursor(name);
    }
    for (String name : List.of("", "a\n", "a\tb", "é".repeat(101), "\ud800")) {
      assertThatThrownBy(() -> log.cursor(name)).isInstanceOf(IllegalArgumentException.class);
    }
    assertThat(library.disk.list(DATA)).isEqualTo(files);
    assertThat(library.reopen().log("log").cursors()).map(Cursor::name).isEqualTo(names);
  }

  @Test
  @Tag("long")
  void a_log_has_a_thousand_cursors_at_most() throws Exception {
    Log log = filled(LogOptions.defaults(), 1);
    for (int i = 0; i < StoredCursors.MAX_CURSORS; i++) {
      log.cursor("c" + i);
    }
    assertThatThrownBy(() -> log.cursor("more")).hasMessageContaining("1000 cursors");
    assertThat(library.reopen().log("log").cursors()).hasSize(1000);
  }
}
