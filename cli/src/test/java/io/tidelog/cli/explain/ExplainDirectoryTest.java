package io.tidelog.cli.explain;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.cli.CommandRun;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.Streams;
import io.tidelog.disk.NioDisk;
import io.tidelog.record.RecordBatch;
import io.tidelog.record.RecordBatchWriter;
import io.tidelog.record.compress.KafkaCodecs;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.ids.TopicId;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.producer.AppendSource;
import io.tidelog.storage.producer.FirstBatch;
import io.tidelog.storage.producer.TransactionProtocol;
import io.tidelog.storage.store.LogStore;
import io.tidelog.storage.store.StoreSettings;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** {@code tidelog explain} on a directory that nobody serves, line by line. */
class ExplainDirectoryTest {
  private static final long TIME_MS = 1_700_000_000_000L;

  @TempDir static Path data;
  private static Path log;

  /** Segment 0 has two batches, one of them from the future; segment 3 an open transaction. */
  @BeforeAll
  static void write() throws IOException {
    LogSettings settings =
        LogSettings.of(
            Map.of(
                "segment.bytes",
                "163",
                "segment.ms",
                Long.toString(Long.MAX_VALUE),
                "index.interval.bytes",
                "1",
                "message.timestamp.after.max.ms",
                Long.toString(Long.MAX_VALUE)));
    TopicPartition orders = new TopicPartition("orders", 0);
    log = data.resolve("orders-0/00000000000000000000.log");
    try (LogStore store =
        LogStore.open(data, StoreSettings.of(t -> settings, 300_000, 300_000, 60_000, 1))) {
      PartitionLog opened = store.create(orders, new TopicId(1, 2), settings);
      append(opened, writer -> writer.append(TIME_MS, utf8("k"), utf8("one")));
      append(
          opened,
          writer ->
              writer
                  .append(TIME_MS, utf8("k"), utf8("two"))
                  .append(4_000_000_000_000L, null, utf8("future")));
      FirstBatch first = new FirstBatch(77, (short) 1, 0, TransactionProtocol.V1);
      opened.append(
          batch(writer ->
              writer
                  .producer(77, (short) 1, 0)
                  .transactional()
                  .append(TIME_MS + 5, null, utf8("open"))),
          0,
          AppendSource.CLIENT,
          opened.transactions().guardTransaction(first).orElseThrow());
    }
  }

  private static void append(PartitionLog log, UnaryOperator<RecordBatchWriter> contents)
      throws IOException {
    log.append(batch(contents), 0, AppendSource.CLIENT);
  }

  private static ByteBuffer batch(UnaryOperator<RecordBatchWriter> contents) {
    try (KafkaCodecs codecs = KafkaCodecs.create()) {
      RecordBatch batch = contents.apply(new RecordBatchWriter(codecs).begin()).finish();
      return ByteBuffer.allocate(batch.sizeBytes())
          .put(batch.buffer().slice(batch.position(), batch.sizeBytes()))
          .flip();
    }
  }

  private static ByteBuffer utf8(String text) {
    return ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8));
  }

  private static CommandRun explain(String... args) {
    String[] all = new String[args.length + 1];
    all[0] = "explain";
    System.arraycopy(args, 0, all, 1, args.length);
    return CommandRun.of(all);
  }

  /** The command at a moment of the test's choice. */
  private static String retentionAt(long nowMs, String... args) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    PrintStream print = new PrintStream(out, false, StandardCharsets.UTF_8);
    Streams streams =
        new Streams(
            new ByteArrayInputStream(new byte[0]), print, print, Streams.ErrorOutput.REDIRECTED);
    InstantSource clock = InstantSource.fixed(Instant.ofEpochMilli(nowMs));
    int exitCode =
        new CommandLine(new ExplainRetentionCommand(new NioDisk(), clock, streams)).execute(args);
    print.flush();
    assertThat(exitCode).isEqualTo(ExitCode.OK);
    return out.toString(StandardCharsets.UTF_8);
  }

  @Test
  void retention_names_the_record_that_holds_a_segment_and_the_time_when_it_goes() {
    String[] args = {"orders-0", "--dir", data.toString(), "--setting", "retention.ms=3600000"};

    assertThat(retentionAt(TIME_MS + 60_000, args).lines())
        .containsExactly(
            "log partition=orders-0 startOffset=0 endOffset=4 cleanup.policy=delete"
                + " retention.ms=3600000 retention.bytes=-1 retentionClock=record defaultsAssumed"
                + " now=2023-11-14T22:14:20Z",
            "segment baseOffset=0 endOffset=3 bytes=163 reason=young"
                + " decidingTimestamp=2096-10-02T07:06:40Z decidingOffset=2"
                + " goesAt=2096-10-02T08:06:40.001Z why=Kept: its newest record (offset 2, batch at"
                + " byte 72) has timestamp 2096-10-02T07:06:40Z (26620 d 8 h in the future). With"
                + " retention.ms (1 h) it expires at 2096-10-02T08:06:40.001Z (in 26620 d 9 h).",
            "segment baseOffset=3 endOffset=4 bytes=72 reason=young"
                + " decidingTimestamp=2023-11-14T22:13:20.005Z decidingOffset=3"
                + " goesAt=2096-10-02T08:06:40.001Z why=Kept: its newest record (offset 3, batch at"
                + " byte 0) has timestamp 2023-11-14T22:13:20.005Z (59 s ago). With retention.ms"
                + " (1 h) it expires at 2023-11-14T23:13:20.006Z (in 59 min). Segments are deleted"
                + " oldest first, so this one waits for segment 0, whose newest timestamp is"
                + " 2096-10-02T07:06:40Z.");
  }

  @Test
  void retention_in_json_has_the_same_facts() {
    String[] args = {"orders-0", "--dir", data.toString(), "--json"};
    assertThat(retentionAt(TIME_MS, args).lines().skip(1).findFirst().orElseThrow())
        .startsWith(
            "{\"kind\":\"segment\",\"baseOffset\":0,\"endOffset\":3,\"bytes\":163,"
                + "\"reason\":\"young\",\"decidingTimestamp\":4000000000000,\"decidingOffset\":2,"
                + "\"goesAt\":4000604800001,\"why\":\"Kept: ");
  }

  @Test
  void compaction_says_whether_it_is_time_and_what_goes() {
    CommandRun run =
        explain(
            "compaction",
            "orders-0",
            "--dir",
            data.toString(),
            "--setting",
            "cleanup.policy=compact",
            "--setting",
            "segment.bytes=163");
    assertThat(run.exitCode()).isEqualTo(ExitCode.OK);
    assertThat(run.lines()).hasSize(3);
    assertThat(run.lines().get(0))
        .startsWith(
            "log partition=orders-0 startOffset=0 endOffset=4 cleanup.policy=compact"
                + " defaultsAssumed verdict=due_by_ratio firstDirtyOffset=0"
                + " dirtyFrom=never_compacted firstUncleanableOffset=3 limit=active_segment"
                + " cleanBytes=0 dirtyBytes=163 dirtyRatio=1.000 min.cleanable.dirty.ratio=0.5"
                + " allKeysHeld notBefore=")
        .endsWith(
            " why=Compaction is due: the dirty ratio is 1.000 (163 of 163 bytes below offset 3),"
                + " above min.cleanable.dirty.ratio (0.5). Segment 3 is not cleanable: it is the"
                + " active segment, which rolls after 91 more bytes (segment.bytes) or at an age of"
                + " 7 d (segment.ms).");
    assertThat(run.lines().subList(1, 3))
        .containsExactly(
            "segment baseOffset=0 endOffset=3 bytes=163 state=dirty records=3 goes=2 tombstones=0"
                + " markers=0 why=The next pass removes 2 of 3 records.",
            "segment baseOffset=3 endOffset=4 bytes=72 state=stays why=Not cleanable: it is"
                + " the active segment.");
  }

  @Test
  void compaction_in_json_has_the_same_facts() {
    CommandRun run = explain("compaction", "orders-0", "--json", "--dir", data.toString());
    assertThat(run.lines().get(0))
        .startsWith("{\"kind\":\"log\",\"partition\":\"orders-0\",")
        .contains("\"verdict\":\"not_compacted\",\"firstDirtyOffset\":0,")
        .contains("\"why\":\"The topic is not compacted: cleanup.policy is delete.");
    assertThat(run.lines().get(1))
        .startsWith("{\"kind\":\"segment\",\"baseOffset\":0,\"endOffset\":3,\"bytes\":163,");
  }

  @Test
  void a_setting_or_an_offset_that_cannot_be_is_refused() {
    CommandRun setting =
        explain("retention", "orders-0", "--dir", data.toString(), "--setting=foo=bar");
    assertThat(setting.exitCode()).isEqualTo(ExitCode.USAGE);
    assertThat(setting.err()).contains("--setting: unknown topic config foo");

    CommandRun offset = explain("offset", "orders-0", "-1", "--dir", data.toString());
    assertThat(offset.exitCode()).isEqualTo(ExitCode.USAGE);
    assertThat(offset.err()).contains("OFFSET is -1, expected 0 or more");
  }

  @Test
  void lso_names_the_producer_the_offset_and_the_command() {
    CommandRun run = explain("lso", "orders-0", "--dir", data.toString());

    assertThat(run.exitCode()).isEqualTo(ExitCode.OK);
    assertThat(run.lines())
        .containsExactly(
            "log partition=orders-0 lastStableOffset=3 endOffset=4 why=\"The transaction that starts"
                + " at offset 3 is open; read_committed consumers stop there.\"",
            "open producerId=77 producerEpoch=1 firstOffset=3 since=2023-11-14T22:13:20.005Z"
                + " lastTimestamp=2023-11-14T22:13:20.005Z coordinatorEpoch=-1 toEnd=\"While a"
                + " broker runs, the producer ends it, or the coordinator aborts it after"
                + " transaction.timeout.ms. If it hangs, run:"
                + " tidelog transactions abort --bootstrap-server HOST:PORT --topic orders"
                + " --partition 0 --start-offset 3 --execute\"");
  }

  @Test
  void lso_takes_a_topic_and_the_other_commands_suggest_its_partition() {
    assertThat(explain("lso", "orders", "--dir", data.toString()).lines())
        .isNotEmpty()
        .isEqualTo(explain("lso", "orders-0", "--dir", data.toString()).lines());
    assertThat(explain("retention", "paid", "--dir", data.toString()).err()).contains("paid-0");
  }

  @Test
  void offset_shows_the_way_to_the_record_and_who_gets_it() {
    CommandRun run = explain("offset", "orders-0", "2", "--dir", data.toString());

    assertThat(run.exitCode()).isEqualTo(ExitCode.OK);
    assertThat(run.lines())
        .containsExactly(
            "offset offset=2 is=record startOffset=0 lastStableOffset=3 endOffset=4 leaderEpoch=0"
                + " why=All consumers receive this record.",
            "  lookup file=" + log + " indexEntry=0 scanFrom=72 scannedBytes=0",
            "  batch position=72 bytes=91 baseOffset=1 lastOffset=2 records=2 leaderEpoch=0"
                + " maxTimestamp=2096-10-02T07:06:40Z",
            "  record index=1 timestamp=2096-10-02T07:06:40Z key=null value=\"future\"",
            "  search index=offset target=2 entries=1 entry=0",
            "  probe index=offset entry=0 key=2 value=72",
            "  scan from=72 batches=1",
            "  scanned position=72 bytes=91 is=batch lastOffset=2");
    assertThat(explain("offset", "orders-0", "3", "--dir", data.toString()).lines().get(0))
        .endsWith(
            "why=read_committed consumers do not receive this record yet: it is not below the"
                + " last stable offset.");
    assertThat(explain("offset", "orders-0", "4", "--dir", data.toString()).lines())
        .singleElement()
        .asString()
        .contains("is=past_end");
  }

  @Test
  void a_time_leads_to_the_first_record_at_or_after_it_and_shows_both_searches() {
    String dir = "--dir=" + data;
    assertThat(explain("offset", "orders-0", "2030-01-01T00:00:00Z", dir).out())
        .startsWith("offset offset=2 is=record")
        .contains("time=2030-01-01T00:00:00Z", "search index=time target=1893456000000 entries=1")
        .contains("probe index=time entry=0 key=4000000000000 value=2", "search index=offset");
    assertThat(explain("offset", "orders-0", "2020-01-01", dir).out())
        .startsWith("offset offset=0 is=record");
    assertThat(explain("offset", "orders-0", "2100-01-01T00:00:00Z", dir).out())
        .contains("offset=4 is=past_end", "No record has a timestamp at or after 2100-01-01");
    assertThat(onTerminal("explain", "offset", "orders-0", "2096-10-02T07:06:40Z", dir))
        .contains(
            "                entry 0: 2096-10-02T07:06:40Z at offset 2, the result",
            "  Offset index  search for offset 2 among 1 entry",
            "                byte 72: offsets 1 to 2");
    CommandRun invalid = explain("offset", "orders-0", "noon", dir);
    assertThat(invalid.exitCode()).isEqualTo(ExitCode.USAGE);
    assertThat(invalid.err()).contains("\"noon\" is invalid");
  }

  @Test
  void a_search_by_time_reports_the_missing_segment_that_it_passed(@TempDir Path own)
      throws IOException {
    writeThreeSegments(own, "delete");
    Files.delete(own.resolve("orders-0/00000000000000000001.log"));

    CommandRun run = explain("offset", "orders-0", "2023-11-14T22:13:21Z", "--dir=" + own);
    assertThat(run.out())
        .startsWith("offset offset=2 is=record")
        .contains("No segment has offset 1,");
    assertThat(run.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(explain("offset", "orders-0", "2020-01-01", "--dir=" + own).exitCode())
        .isEqualTo(ExitCode.OK);
  }

  @Test
  void a_missing_first_segment_is_not_explained_as_a_deletion(@TempDir Path own)
      throws IOException {
    writeThreeSegments(own, "delete");
    Files.delete(own.resolve("orders-0/00000000000000000000.log"));

    assertThat(explain("offset", "orders-0", "0", "--dir=" + own).out())
        .contains("the log started at 0: its oldest segments are missing");
  }

  @Test
  void a_search_by_time_reports_a_missing_first_segment_if_the_policy_is_unreadable(
      @TempDir Path own) throws IOException {
    writeThreeSegments(own, "compact");
    Files.delete(own.resolve("orders-0/00000000000000000000.log"));
    Path metadata = Files.createDirectory(own.resolve("__cluster_metadata-0"));
    Files.writeString(metadata.resolve("00000000000000000000.log"), "no batch ".repeat(20));
    Files.writeString(metadata.resolve("00000000000000000009.log"), "no batch ".repeat(20));

    CommandRun run = explain("offset", "orders-0", "2020-01-01", "--dir=" + own);
    assertThat(run.out()).contains("No segment has offset 0,");
    assertThat(run.exitCode()).isEqualTo(ExitCode.FAILED);
  }

  @Test
  void a_search_by_time_reports_a_missing_last_segment(@TempDir Path own) throws IOException {
    writeThreeSegments(own, "delete");
    Files.delete(own.resolve("orders-0/00000000000000000002.log"));

    CommandRun run = explain("offset", "orders-0", "2023-11-14T22:13:22Z", "--dir=" + own);
    assertThat(run.out()).contains("No segment has offset 2,");
    assertThat(run.exitCode()).isEqualTo(ExitCode.FAILED);
  }

  @Test
  void a_gap_is_no_alarm_in_a_partition_without_its_checkpoints(
      @TempDir Path own, @TempDir Path alone) throws IOException {
    writeThreeSegments(own, "delete");
    Files.delete(own.resolve("orders-0/00000000000000000001.log"));
    Files.move(own.resolve("orders-0"), alone.resolve("orders-0"));

    assertThat(explain("offset", "orders-0", "2023-11-14T22:13:21Z", "--dir=" + alone).exitCode())
        .isEqualTo(ExitCode.OK);
  }

  @Test
  void a_missing_segment_is_not_blamed_on_compaction(@TempDir Path own) throws IOException {
    writeThreeSegments(own, "compact");
    Files.delete(own.resolve("orders-0/00000000000000000001.log"));

    assertThat(explain("offset", "orders-0", "1", "--dir=" + own).out())
        .contains("A segment is missing here");
  }

  /** Each has one record, a second after the last. */
  private static void writeThreeSegments(Path directory, String policy) throws IOException {
    LogSettings settings =
        LogSettings.of(
            Map.of(
                "segment.bytes",
                "100",
                "retention.ms",
                "-1",
                "cleanup.policy",
                policy,
                "min.compaction.lag.ms",
                "" + Long.MAX_VALUE));
    try (LogStore store =
        LogStore.open(directory, StoreSettings.of(_ -> settings, 300_000, 300_000, 60_000, 1))) {
      PartitionLog opened =
          store.create(new TopicPartition("orders", 0), new TopicId(1, 2), settings);
      for (int i = 0; i < 3; i++) {
        long timeMs = TIME_MS + i * 1000L;
        append(opened, writer -> writer.append(timeMs, utf8("k"), utf8("one")));
      }
    }
  }

  @Test
  void a_search_by_time_reports_the_corrupt_batch_that_it_passed(@TempDir Path copy)
      throws IOException {
    byte[] bytes = Files.readAllBytes(log);
    bytes[70] ^= 1;
    Files.write(Files.createDirectory(copy.resolve("orders-0")).resolve(log.getFileName()), bytes);

    CommandRun run = explain("offset", "orders-0", "2020-01-01", "--dir=" + copy);
    assertThat(run.out())
        .startsWith("offset offset=1 is=record")
        .contains("The search could not read offset 0");
    assertThat(run.exitCode()).isEqualTo(ExitCode.FAILED);
  }

  @Test
  void bytes_says_which_field_a_byte_is_in() throws IOException {
    CommandRun run = explain("bytes", log + "@69");

    assertThat(run.exitCode()).isEqualTo(ExitCode.OK);
    assertThat(run.lines())
        .containsExactly(
            "byte position=69 value=0x6e in=batch at byte 0 field=record 0, value fieldAt=68"
                + " fieldBytes=3 fieldValue=\"one\" file=record batches summary=offsets 0 to 0, 1"
                + " record in 72 bytes, compression none, leader epoch 0, CRC matches");

    Path damaged = data.resolve("00000000000000000000.log.0.cut");
    byte[] bytes = Files.readAllBytes(log);
    bytes[16] = 7;
    Files.write(damaged, bytes);
    CommandRun damage = explain("bytes", "--json", damaged + "@40");
    assertThat(damage.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(damage.lines())
        .containsExactly(
            "{\"kind\":\"byte\",\"position\":40,\"value\":\"0xe5\",\"in\":\"corrupt range from byte 0 to"
                + " 71\",\"field\":\"none\",\"fieldAt\":0,\"fieldBytes\":72,\"fieldValue\":\"byte"
                + " 40 of the corrupt range, where the header field maxTimestamp is expected\","
                + "\"file\":\"record batches\",\"summary\":\"the next valid batch begins at byte"
                + " 72\",\"damage\":\""
                + damaged
                + " at byte 0: format version (magic) is 7, expected 2\"}");
  }

  private static List<String> onTerminal(String... args) {
    CommandRun run = CommandRun.onTerminal(args);
    assertThat(run.exitCode()).as(run.err()).isEqualTo(ExitCode.OK);
    return run.lines();
  }

  @Test
  void on_a_terminal_retention_and_compaction_are_tables() {
    assertThat(onTerminal("explain", "retention", "orders-0", "--dir=" + data))
        .containsSequence(
            "SEGMENT  BYTES  AGE COUNTS FROM       DELETABLE             REASON",
            "0          163  2096-10-02T07:06:40Z  2096-10-09T07:06:40Z  timestamp in the future",
            "3           72  2023-11-14T22:13:20Z  2096-10-09T07:06:40Z  waits for an older segment")
        .anyMatch(line -> line.startsWith("Segment 0. Kept: its newest record (offset 2,"))
        .allMatch(line -> line.length() <= 100);
    assertThat(
            onTerminal(
                "explain",
                "compaction",
                "orders-0",
                "--dir=" + data,
                "--setting=cleanup.policy=compact"))
        .endsWith(
            "SEGMENT  BYTES  STATE        RECORDS  REMOVED  TOMBSTONES  MARKERS  DELETE HORIZON",
            "0          163  dirty              3        2           0        0  -",
            "3           72  uncleanable        -        -           -        -  -",
            "",
            "A pass now would remove 2 of 3 cleanable records.");
  }

  @Test
  void on_a_terminal_lso_offset_and_bytes_are_labelled_lines() {
    assertThat(onTerminal("explain", "lso", "orders-0", "--dir=" + data))
        .contains("Open transaction at offset 3", "  Producer      id 77, epoch 1")
        .endsWith(
            "    tidelog transactions abort --bootstrap-server HOST:PORT --topic orders"
                + " --partition 0 --start-offset 3 --execute");
    assertThat(onTerminal("explain", "offset", "orders-0", "2", "--dir=" + data))
        .contains("Offset 2. All consumers receive this record.", "  Value         \"future\"");
    assertThat(onTerminal("explain", "bytes", log + "@69"))
        .contains(
            "Byte 69 has the value 0x6e.", "  Field         record 0, value (bytes 68 to 70)");
  }

  @Test
  void json_is_the_same_on_a_terminal() {
    String[] args = {"explain", "offset", "orders-0", "2", "--json", "--dir=" + data};
    assertThat(onTerminal(args)).isEqualTo(CommandRun.of(args).lines());
  }

  @Test
  void what_cannot_be_explained_is_told_with_its_exit_code() {
    assertThat(explain("bytes", log + "@99999").exitCode()).isEqualTo(ExitCode.USAGE);
    assertThat(explain("bytes", log.toString()).exitCode()).isEqualTo(ExitCode.USAGE);
    assertThat(explain("bytes", data.resolve("none.log") + "@0").exitCode())
        .isEqualTo(ExitCode.UNREACHABLE);
    CommandRun none = explain("offset", "nothing-0", "1", "--dir", data.toString());
    assertThat(none.exitCode()).isEqualTo(ExitCode.UNREACHABLE);
    assertThat(none.err()).contains("no such partition");
    assertThat(explain("lso", "nothing", "--dir", data.toString()).exitCode())
        .isEqualTo(ExitCode.USAGE);
    assertThat(
            explain(
                    "retention",
                    "orders-0",
                    "--dir",
                    data.toString(),
                    "--setting",
                    "retention.ms=x")
                .exitCode())
        .isEqualTo(ExitCode.USAGE);
    assertThat(List.of(explain("lso", "orders-0", "--bootstrap", "127.0.0.1:1").exitCode()))
        .containsExactly(ExitCode.UNREACHABLE);
  }
}
