package io.tidelog.cli.dump;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.cli.CommandRun;
import io.tidelog.cli.terminal.ExitCode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A segment that Kafka's own writer fills with message formats 0, 1 and 2. */
class LegacyFormatsAreNotCorruptTest {
  private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();

  @TempDir Path data;
  private Path segment;

  @BeforeEach
  void write() throws IOException {
    append(0, 0, Compression.NONE, "a", "b");
    append(1, 2, Compression.gzip().build(), "c", "d");
    append(2, 4, Compression.NONE, "e");
    segment = Files.createDirectory(data.resolve("old-0")).resolve("00000000000000000000.log");
    Files.write(segment, bytes.toByteArray());
  }

  private void append(int magic, long offset, Compression compression, String... values) {
    SimpleRecord[] records =
        Arrays.stream(values)
            .map(value -> new SimpleRecord(1000, null, value.getBytes(StandardCharsets.UTF_8)))
            .toArray(SimpleRecord[]::new);
    ByteBuffer written =
        MemoryRecords.withRecords(
                (byte) magic, offset, compression, TimestampType.CREATE_TIME, records)
            .buffer();
    bytes.write(written.array(), written.arrayOffset(), written.remaining());
  }

  private static List<String> records(CommandRun run) {
    return run.lines().stream().filter(line -> line.startsWith("  record")).toList();
  }

  @Test
  void dump_prints_the_records_of_every_format() {
    CommandRun run = CommandRun.of("dump", segment.toString());

    assertThat(run.exitCode()).isEqualTo(ExitCode.OK);
    assertThat(records(run))
        .containsExactly(
            "  record offset=0 key=null value=\"a\"",
            "  record offset=1 key=null value=\"b\"",
            "  record offset=2 timestamp=1970-01-01T00:00:01Z key=null value=\"c\"",
            "  record offset=3 timestamp=1970-01-01T00:00:01Z key=null value=\"d\"",
            "  record offset=4 timestamp=1970-01-01T00:00:01Z key=null value=\"e\"");
    assertThat(run.out()).contains("baseOffset=2 lastOffset=3 records=2 magic=1 compression=gzip");
  }

  @Test
  void dump_reports_a_corrupt_legacy_message_and_continues() throws IOException {
    byte[] corrupt = bytes.toByteArray();
    corrupt[53] ^= 1;
    Files.write(segment, corrupt);

    CommandRun run = CommandRun.of("dump", segment.toString());

    assertThat(run.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(run.out()).contains("at byte 27: no valid message up to byte 54");
    assertThat(records(run)).hasSize(4);
  }

  @Test
  void explain_names_the_format() {
    String dir = "--dir=" + data;
    for (CommandRun run :
        List.of(
            CommandRun.of("explain", "offset", "old-0", "3", dir),
            CommandRun.of("explain", "bytes", segment + "@60"))) {
      assertThat(run.exitCode()).isEqualTo(ExitCode.OK);
      assertThat(run.out()).contains("message format").doesNotContain("damage", "corrupt");
    }
  }
}
