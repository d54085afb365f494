package io.tidelog.console.bytes;

import static io.tidelog.console.bytes.Logs.api;
import static io.tidelog.console.bytes.Logs.bytes;
import static io.tidelog.console.bytes.Logs.column;
import static io.tidelog.console.bytes.Logs.ok;
import static io.tidelog.console.bytes.Logs.record;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.tidelog.console.testing.TestConsole;
import io.tidelog.storage.ids.SegmentFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The log pages work on the files of a directory without a broker, and change none of them. */
class DirectoryLogTest {
  /** A double cannot tell this from its neighbours. */
  private static final long HUGE = (1L << 60) + 1;

  private static final int MANY = 120;

  @TempDir static Path data;
  private static TestConsole console;
  private static Map<Path, String> before;

  @BeforeAll
  static void start() throws IOException {
    for (int i = 0; i < 3; i++) {
      write("huge", HUGE, batch(HUGE + i, 1000 + i));
    }
    write("old", 0, legacy(0, 0));
    write("old", 0, legacy(1, 1));
    write("old", 0, batch(2, 1000));
    write("open", 0, batch(0, 1000));
    write(
        "open",
        0,
        bytes(
            MemoryRecords.withTransactionalRecords(
                1, Compression.NONE, 7, (short) 0, 0, 0, record(1001, "k", "v"))));
    for (int i = 0; i < MANY; i++) {
      write("many", 10L * i, batch(10L * i, 1000 + i));
    }
    writeWithPreallocatedIndexes();
    write("torn", 0, batch(0, 1000));
    write("torn", 0, Arrays.copyOf(batch(1, 1000), 20));
    Files.writeString(data.resolve("recovery-point-offset-checkpoint"), "0\n0\n");
    before = contents();
    console = TestConsole.onDirectory(data);
  }

  /** As Kafka leaves an active segment when it is killed. The second entry is wrong. */
  private static void writeWithPreallocatedIndexes() throws IOException {
    int size = batch(0, 0).length;
    for (int i = 0; i < 10; i++) {
      write("padded", 0, batch(i, 1000 + i));
    }
    ByteBuffer offsets =
        ByteBuffer.allocate(800).putInt(3).putInt(3 * size).putInt(7).putInt(7 * size + 1);
    Path directory = data.resolve("padded-0");
    Files.write(SegmentFiles.path(directory, 0, SegmentFiles.OFFSET_INDEX), offsets.array());
    ByteBuffer times = ByteBuffer.allocate(1200).putLong(1003).putInt(3);
    Files.write(SegmentFiles.path(directory, 0, SegmentFiles.TIME_INDEX), times.array());
  }

  @AfterAll
  static void no_file_has_changed() throws IOException {
    console.close();
    assertThat(contents()).isEqualTo(before);
  }

  private static byte[] batch(long offset, long timestampMs) {
    return bytes(
        MemoryRecords.withRecords(offset, Compression.NONE, 0, record(timestampMs, "k", "v")));
  }

  private static byte[] legacy(int magic, long offset) {
    return bytes(
        MemoryRecords.withRecords(
            (byte) magic,
            offset,
            Compression.NONE,
            TimestampType.CREATE_TIME,
            record(5, "k", "v")));
  }

  private static void write(String topic, long baseOffset, byte[] bytes) throws IOException {
    Path directory = Files.createDirectories(data.resolve(topic + "-0"));
    Files.write(SegmentFiles.path(directory, baseOffset, SegmentFiles.LOG), bytes, CREATE, APPEND);
  }

  private static Map<Path, String> contents() throws IOException {
    Map<Path, String> contents = new TreeMap<>();
    try (Stream<Path> paths = Files.walk(data)) {
      for (Path path : paths.filter(Files::isRegularFile).toList()) {
        contents.put(
            path, Files.getLastModifiedTime(path) + Arrays.toString(Files.readAllBytes(path)));
      }
    }
    return contents;
  }

  private static JsonNode get(String topic, String resource) {
    return ok(console.get(api(topic, resource)));
  }

  @Test
  void offsets_above_2_to_the_53_stay_exact() {
    assertThat(get("huge", "log").at("/offsets/logEnd").textValue()).isEqualTo("" + (HUGE + 3));
    assertThat(get("huge", "lookup?time=1001").get("offset").textValue())
        .isEqualTo("" + (HUGE + 1));
    assertThat(bytes(get("huge", "batch?offset=" + (HUGE + 2)).at("/view/stored")))
        .isEqualTo(batch(HUGE + 2, 1002));
  }

  @Test
  void old_message_formats_are_not_called_corrupt() {
    assertThat(column(get("old", "batches?segment=0").get("batches"), "kind"))
        .containsExactly("LEGACY", "LEGACY", "BATCH");
    JsonNode view = get("old", "batch?offset=1").get("view");
    assertThat(bytes(view.get("stored"))).isEqualTo(legacy(1, 1));
    assertThat(column(view.get("checks"), "result")).containsOnly("PASSED");
    assertThat(column(Logs.verify(console, "old").get("findings"), "code"))
        .contains("old-format")
        .doesNotContain("batch-damaged");
  }

  @Test
  void an_open_transaction_is_found_in_the_batches() {
    JsonNode log =
        await()
            .pollDelay(Duration.ZERO)
            .until(() -> get("open", "log"), found -> !found.get("openTransactions").isNull());

    assertThat(log.at("/offsets/lastStable").asText()).isEqualTo("1");
    assertThat(column(log.get("transactions"), "producerId")).containsExactly("7");
  }

  @Test
  void many_segments_are_grouped_and_paged() {
    JsonNode log = get("many", "log?segment=555");

    assertThat(log.get("timeline").size()).isBetween(24, LogOverviews.MAX_BLOCKS);
    assertThat(column(log.get("timeline"), "segments").stream().mapToInt(Integer::parseInt).sum())
        .isEqualTo(MANY);
    JsonNode last = log.get("timeline").get(log.get("timeline").size() - 1);
    assertThat(last.get("segments").asInt()).as("the active segment stands alone").isOne();
    assertThat(log.at("/segments/selected").asText()).isEqualTo("550");
    assertThat(column(log.at("/segments/rows"), "baseOffset")).hasSize(10).contains("550");
    assertThat(column(log.at("/segments/rows"), "state")).containsOnly("DELETABLE");
  }

  @Test
  void an_offset_in_a_gap_leads_to_the_next_batch() {
    JsonNode trace = get("many", "lookup?offset=555");

    assertThat(trace.get("offset").asText()).isEqualTo("560");
    assertThat(trace.get("message").asText()).startsWith("No batch holds offset 555");
  }

  @Test
  void preallocated_entries_are_ignored_and_a_wrong_entry_is_reported() {
    JsonNode trace = get("padded", "lookup?offset=8");

    assertThat(trace.at("/offsetIndex/entries").asInt()).isEqualTo(2);
    assertThat(trace.at("/offsetIndex/problem").asText()).startsWith("Entry 1 does not match");
    assertThat(column(trace.at("/scan/batches"), "baseOffset")).startsWith("3").endsWith("8");
    assertThat(get("padded", "log").at("/segments/rows/0/maxTimestamp").asLong()).isEqualTo(1009);
  }

  @Test
  void a_partial_header_is_a_corrupt_range() {
    JsonNode opened = get("torn", "batch?segment=0&position=" + (batch(0, 0).length + 5));

    assertThat(opened.at("/batch/kind").asText()).isEqualTo("CORRUPT");
    assertThat(bytes(opened.at("/view/stored"))).isEqualTo(Arrays.copyOf(batch(1, 1000), 20));
  }
}
