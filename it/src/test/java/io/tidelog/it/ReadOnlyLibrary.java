package io.tidelog.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.library.Header;
import io.tidelog.library.Isolation;
import io.tidelog.library.Log;
import io.tidelog.library.LogDirectory;
import io.tidelog.library.LogRecord;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Compares what the library reads from a directory with what consumers got from its broker. */
final class ReadOnlyLibrary {
  private ReadOnlyLibrary() {}

  /** For a stopped broker. */
  static void assertReadsWithoutChange(Path data, Served served, List<Long> timesMs)
      throws IOException {
    Map<Path, List<Object>> before = files(data);
    assertReads(data, served, timesMs);
    assertThat(files(data)).isEqualTo(before);
  }

  static void assertReads(Path data, Served served, List<Long> timesMs) throws IOException {
    try (LogDirectory directory = LogDirectory.openReadOnly(data)) {
      assertRecords(directory, served.committed());
    }
    try (LogDirectory directory = LogDirectory.openReadOnly(data, Isolation.READ_UNCOMMITTED)) {
      assertRecords(directory, served.records());
      for (Log log : directory.logs()) {
        assertThat(served.offsets())
            .containsEntry(log.toString(), log.startOffset() + " to " + log.endOffset());
        for (long timeMs : timesMs) {
          long offset = log.readFrom(Instant.ofEpochMilli(timeMs)).position();
          assertThat(served.offsets().get(log + " at " + timeMs))
              .as("%s at %d", log, timeMs)
              .endsWith(offset == log.endOffset() ? "null" : "offset=" + offset + ")");
        }
      }
    }
  }

  private static void assertRecords(LogDirectory directory, Map<String, List<String>> consumed) {
    assertThat(directory.logs()).extracting(Log::toString).hasSameElementsAs(consumed.keySet());
    for (Log log : directory.logs()) {
      // The library has no timestamp type and no leader epoch.
      List<String> expected =
          consumed.get(log.toString()).stream()
              .map(line -> line.replaceFirst(" \\w+ (\\S+) epoch \\S+", " $1"))
              .toList();
      assertThat(log.readFrom(0).stream().map(ReadOnlyLibrary::line).toList()).isEqualTo(expected);
    }
  }

  private static String line(LogRecord record) {
    StringBuilder headers = new StringBuilder();
    for (Header header : record.headers()) {
      headers.append(header.key()).append('=').append(Served.text(header.value())).append(' ');
    }
    return "%d %d key %s value %s headers %s"
        .formatted(
            record.offset(),
            record.timestamp().toEpochMilli(),
            Served.text(record.key()),
            Served.text(record.value()),
            headers);
  }

  private static Map<Path, List<Object>> files(Path data) throws IOException {
    Map<Path, List<Object>> files = new TreeMap<>();
    try (Stream<Path> all = Files.walk(data)) {
      for (Path path : all.toList()) {
        int bytes = Files.isDirectory(path) ? 0 : Arrays.hashCode(Files.readAllBytes(path));
        files.put(path, List.of(Files.getLastModifiedTime(path), bytes));
      }
    }
    return files;
  }
}
