package io.tidelog.library;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.disk.NioDisk;
import io.tidelog.storage.tools.repair.Repair;
import io.tidelog.storage.tools.verify.VerifyOptions;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/** A log has four records, each in its own segment, and loses all files of the second. */
@ParameterizedClass
@ValueSource(booleans = {false, true})
class MissingSegmentTest {
  @Parameter boolean isCompacted;
  @TempDir Path data;

  @BeforeEach
  void loseTheSecondSegment() throws IOException {
    LogOptions options = LogOptions.defaults().segmentBytes(1 << 20);
    try (LogDirectory directory = LogDirectory.open(data)) {
      Log log = directory.log("log", isCompacted ? options.compacted() : options);
      for (int i = 0; i < 4; i++) {
        log.append("key" + i, "x".repeat(600_000));
      }
    }
    try (DirectoryStream<Path> files =
        Files.newDirectoryStream(data.resolve("log-0"), "%020d.*".formatted(1))) {
      for (Path file : files) {
        Files.delete(file);
      }
    }
  }

  private static void assertStopsUntilSkipped(RecordReader reader) throws Exception {
    assertThat(reader.take().offset()).isZero();
    assertThatThrownBy(reader::take)
        .isInstanceOf(IOException.class)
        .hasMessageContainingAll("offsets 1 to 1 are missing", "tidelog repair", "skipCorrupt()");
    assertThat(reader.skipCorrupt()).isEqualTo(1);
    assertThat(offsets(reader.stream().toList())).containsExactly(2L, 3L);
  }

  private static List<Long> offsets(List<LogRecord> records) {
    return records.stream().map(LogRecord::offset).toList();
  }

  @Test
  void a_reader_stops_there_also_in_a_read_only_directory_and_in_a_snapshot(@TempDir Path copy)
      throws Exception {
    try (LogDirectory directory = LogDirectory.openReadOnly(data)) {
      assertStopsUntilSkipped(directory.log("log").readFrom(0));
    }
    try (LogDirectory directory = LogDirectory.open(data)) {
      assertStopsUntilSkipped(directory.log("log").readFrom(0));
      directory.snapshot(copy);
    }
    try (LogDirectory directory = LogDirectory.openReadOnly(data)) {
      assertStopsUntilSkipped(directory.log("log").readFrom(0));
    }
    try (LogDirectory directory = LogDirectory.open(copy)) {
      assertStopsUntilSkipped(directory.log("log").readFrom(0));
    }
  }

  @Test
  void a_cursor_stops_there_until_a_repair_accepts_the_loss(@TempDir Path quarantine)
      throws Exception {
    try (LogDirectory directory = LogDirectory.open(data)) {
      Cursor cursor = directory.log("log").cursor("c");
      assertThat(offsets(cursor.poll(9, Duration.ZERO))).containsExactly(0L);
      cursor.commit();
      assertThatThrownBy(() -> cursor.poll(9, Duration.ZERO)).hasMessageContaining("are missing");
    }

    new Repair(new NioDisk(), data, VerifyOptions.batches()).apply(quarantine, _ -> {});

    try (LogDirectory directory = LogDirectory.open(data)) {
      Cursor cursor = directory.log("log").cursor("c");
      assertThat(offsets(cursor.poll(9, Duration.ZERO))).containsExactly(2L, 3L);
      assertThat(cursor.missed()).isEqualTo(1);
    }
  }
}
