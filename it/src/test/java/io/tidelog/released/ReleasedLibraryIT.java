package io.tidelog.released;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.library.Cursor;
import io.tidelog.library.Log;
import io.tidelog.library.LogDirectory;
import io.tidelog.library.LogFullException;
import io.tidelog.library.LogRecord;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** A directory that a release's library wrote keeps its records, options and cursors. */
class ReleasedLibraryIT {
  @TempDir Path parent;

  static Stream<Arguments> directories() {
    return Stream.concat(
        Release.V0_6.andLatest().stream()
            .flatMap(release ->
                Stream.of(
                    Arguments.of(release, "library.zip"),
                    Arguments.of(release, "library-killed.zip"))),
        Release.V0_7.andLatest().stream()
            .map(release -> Arguments.of(release, "library-snapshot.zip")));
  }

  @ParameterizedTest
  @MethodSource("directories")
  void the_logs_keep_their_records_options_and_cursors(Release release, String zip)
      throws Exception {
    try (LogDirectory directory = LogDirectory.open(release.extract(zip, parent))) {
      assertThat(LibraryFiles.read(directory)).isEqualTo(release.lines("library-read.txt"));
      for (Log log : directory.logs()) {
        assertThat(log.options()).isEqualTo(LibraryFiles.OPTIONS.get(log.name()));
      }
    }
  }

  @ParameterizedTest
  @MethodSource("directories")
  void the_outbox_continues_at_its_cursors_and_keeps_its_cap(Release release, String zip)
      throws Exception {
    Path data = release.extract(zip, parent);
    try (LogDirectory directory = LogDirectory.open(data)) {
      Log outbox = directory.log("outbox");
      String overHalfTheCap = "x".repeat(40_000);
      assertThat(outbox.append("key", overHalfTheCap)).isEqualTo(8);
      assertThatThrownBy(() -> outbox.append("key", overHalfTheCap))
          .isInstanceOf(LogFullException.class);
      Cursor fast = outbox.cursor("fast");
      assertThat(fast.poll(10, Duration.ZERO))
          .extracting(LogRecord::valueAsString)
          .containsExactly("outbox-6", "outbox-7", overHalfTheCap);
      fast.commit();
    }
    try (LogDirectory directory = LogDirectory.open(data)) {
      Log outbox = directory.log("outbox");
      assertThat(outbox.cursor("fast").committed()).isEqualTo(9);
      assertThat(outbox.cursor("slow").poll(1, Duration.ZERO))
          .extracting(LogRecord::valueAsString)
          .containsExactly("outbox-3");
    }
  }

  @ParameterizedTest
  @MethodSource("directories")
  void a_read_only_open_finds_the_same_records(Release release, String zip) throws Exception {
    List<String> records = new ArrayList<>();
    try (LogDirectory directory = LogDirectory.openReadOnly(release.extract(zip, parent))) {
      for (String name : new TreeSet<>(LibraryFiles.OPTIONS.keySet())) {
        Log log = directory.find(name, 0).orElseThrow();
        log.readFrom(log.startOffset()).forEach(record -> records.add(LibraryFiles.line(record)));
      }
    }
    assertThat(records)
        .isEqualTo(
            release.lines("library-read.txt").stream()
                .filter(line -> line.matches("  \\d.*"))
                .toList());
  }

  @ParameterizedTest
  @MethodSource("directories")
  void a_broker_serves_the_logs_with_their_options_as_topic_configs(Release release, String zip)
      throws Exception {
    assertThat(LibraryFiles.served(release.extract(zip, parent)))
        .isEqualTo(release.lines("library-served.txt"));
  }

  /** A release removes this empty file as the last step of a snapshot. */
  @Test
  void a_snapshot_that_the_release_did_not_finish_is_rejected() throws Exception {
    Path data = Release.V0_7.extract("library-snapshot.zip", parent);
    Files.createFile(data.resolve("snapshot-in-progress"));

    assertThatThrownBy(() -> LogDirectory.open(data)).hasMessageContaining("unfinished snapshot");
  }
}
