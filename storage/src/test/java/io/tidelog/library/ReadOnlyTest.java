package io.tidelog.library;

import static io.tidelog.library.SimLibrary.DATA;
import static io.tidelog.library.SimLibrary.offsets;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.disk.Disk;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.checkpoint.OffsetCheckpoint;
import io.tidelog.storage.checkpoint.SideFile;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.producer.EndTransactionMarker.Outcome;
import io.tidelog.storage.producer.TransactionProtocol;
import io.tidelog.storage.store.CommittedReader;
import io.tidelog.storage.store.Damage;
import io.tidelog.storage.store.Lab;
import io.tidelog.storage.store.Writers;
import io.tidelog.storage.tools.repair.Repair;
import io.tidelog.storage.tools.verify.VerifyOptions;
import io.tidelog.testkit.CrashSweep;
import io.tidelog.testkit.Sample;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ReadOnlyTest {
  private static final Path ORDERS = DATA.resolve("orders-0");
  private static final Path FIRST = SegmentFiles.path(ORDERS, 0, SegmentFiles.LOG);

  private final SimDisk disk = new SimDisk(1);
  private final Set<Long> markers = new HashSet<>();
  private final Damage damage = new Damage(disk);
  private final SimLibrary library = new SimLibrary(disk);

  private Log read() throws IOException {
    return read(disk, Isolation.READ_COMMITTED);
  }

  private static Log read(Disk from, Isolation isolation) throws IOException {
    return LogDirectory.openReadOnly(from, DATA, isolation).log("orders");
  }

  private Log write(int count, LogOptions options) throws IOException {
    Log log = library.open().log("orders", options);
    for (int i = 0; i < count; i++) {
      log.append("k", "v".repeat(1000));
    }
    return log;
  }

  private static Map<Long, String> values(RecordReader reader) {
    return reader.stream().collect(Collectors.toMap(LogRecord::offset, LogRecord::valueAsString));
  }

  /** Overlapping transactions with unordered timestamps; some are still open. */
  private void writeTransactions(PartitionLog log, int seed) throws IOException {
    SplittableRandom random = new SplittableRandom(seed);
    Writers writers = new Writers();
    for (int i = 0; i < 200; i++) {
      long timeMs = SimClock.START_MS + i + random.nextInt(20);
      switch (random.nextInt(4)) {
        case 0 -> writers.plain(2, timeMs).to(log, 0);
        case 1 ->
            markers.add(
                log.appendMarker(
                        writers.end(
                            random.nextInt(3),
                            random.nextBoolean() ? Outcome.ABORT : Outcome.COMMIT,
                            TransactionProtocol.V1),
                        0)
                    .baseOffset());
        default -> writers.transactional(random.nextInt(3), 2, timeMs).to(log, 0);
      }
    }
    log.advanceStart(7);
  }

  @ParameterizedTest
  @ValueSource(strings = {"none", ".txnindex", ".index", ".timeindex", ".snapshot"})
  void it_returns_what_the_engine_does_whichever_side_files_are_corrupt_or_missing(String suffix)
      throws IOException {
    disk.createDirectories(DATA);
    try (Lab lab =
        Lab.open(disk, DATA, Map.of("segment.bytes", "2000", "index.interval.bytes", "200"))
            .harmed()) {
      PartitionLog engine = lab.orders();
      writeTransactions(engine, suffix.length());
      TreeMap<Long, String> committed = new TreeMap<>(CommittedReader.all(engine));
      List<Lab.Entry> all =
          Lab.entries(engine, 1000).stream()
              .filter(entry -> !markers.contains(entry.offset()))
              .toList();
      engine.flush();
      SplittableRandom random = new SplittableRandom(1);
      for (String name : disk.list(ORDERS)) {
        Path file = ORDERS.resolve(name);
        if (name.endsWith(suffix) && disk.sizeBytes(file) > 0) {
          damage.invert(file, random.nextInt((int) disk.sizeBytes(file)));
          if (random.nextInt(3) == 0) {
            disk.delete(file);
          }
        }
      }
      long changes = disk.changes();

      Log log = read();
      Log uncommitted = read(disk, Isolation.READ_UNCOMMITTED);
      assertThat(log.endOffset()).isEqualTo(engine.view().stable());
      assertThat(offsets(uncommitted.readFrom(0)))
          .isEqualTo(all.stream().map(Lab.Entry::offset).toList());
      for (long from = 0; from < engine.view().end(); from += 3) {
        assertThat(values(log.readRange(from, from + 50)))
            .isEqualTo(committed.subMap(from, from + 50));
        long timeMs = SimClock.START_MS + from;
        assertThat(
                uncommitted.readFrom(Instant.ofEpochMilli(timeMs)).stream()
                    .findFirst()
                    .map(LogRecord::offset))
            .isEqualTo(
                all.stream()
                    .filter(entry -> entry.timestampMs() >= timeMs)
                    .findFirst()
                    .map(Lab.Entry::offset));
      }
      assertThat(disk.changes()).isEqualTo(changes);
    }
  }

  @Test
  void a_marker_that_a_crash_has_corrupted_exposes_no_aborted_record() throws IOException {
    disk.createDirectories(DATA);
    PartitionLog engine = Lab.open(disk, DATA, Map.of()).orders();
    Writers writers = new Writers();
    for (Outcome outcome : List.of(Outcome.ABORT, Outcome.COMMIT)) {
      writers.transactional(1, 1, SimClock.START_MS).to(engine, 0);
      engine.appendMarker(writers.end(1, outcome, TransactionProtocol.V1), 0);
    }
    damage.invert(FIRST, (int) engine.sizeBytes() / 2 - 5);
    disk.delete(SegmentFiles.path(ORDERS, 0, SegmentFiles.TXN_INDEX));

    RecordReader reader = read().readFrom(0);
    assertThatThrownBy(reader::take).hasMessageContaining("may have lost its marker");
    assertThat(reader.skipCorrupt() + reader.skipCorrupt()).isEqualTo(2);
    assertThat(offsets(reader)).containsExactly(2L);
  }

  /** Segments that are large enough for a summary, and transactions that span them. */
  @ParameterizedTest
  @ValueSource(strings = {"none", ".txnindex", ".timeindex", ".summary", ".snapshot"})
  void a_summary_confirms_no_index_that_has_lost_its_last_entries(String suffix)
      throws IOException {
    disk.createDirectories(DATA);
    TreeMap<Long, String> committed;
    List<Lab.Entry> all;
    try (Lab lab = Lab.open(disk, DATA, Map.of("segment.bytes", "200000"))) {
      PartitionLog engine = lab.orders();
      SplittableRandom random = new SplittableRandom(1);
      Writers writers = new Writers();
      for (int i = 0; i < 600; i++) {
        long timeMs = SimClock.START_MS - random.nextInt(100_000);
        int producer = random.nextInt(3);
        writers.transactional(producer, 60, timeMs).to(engine, 0);
        if (random.nextInt(1 + 40 * producer) == 0) {
          Outcome outcome = random.nextBoolean() ? Outcome.ABORT : Outcome.COMMIT;
          markers.add(
              engine
                  .appendMarker(writers.end(producer, outcome, TransactionProtocol.V1), 0)
                  .baseOffset());
        }
      }
      committed = new TreeMap<>(CommittedReader.all(engine));
      all =
          Lab.entries(engine, 1 << 20).stream()
              .filter(entry -> !markers.contains(entry.offset()))
              .toList();
    }
    assertThat(disk.list(ORDERS))
        .filteredOn(name -> name.endsWith(".summary"))
        .hasSizeGreaterThan(1);
    for (String name : disk.list(ORDERS)) {
      if (name.endsWith(suffix)) {
        int entryBytes = suffix.equals(".txnindex") ? 34 : 12;
        long entries = disk.sizeBytes(ORDERS.resolve(name)) / entryBytes;
        damage.cut(ORDERS.resolve(name), entries / 2 * entryBytes);
      }
    }

    assertThat(values(read().readFrom(0)).equals(committed)).isTrue();
    Log uncommitted = read(disk, Isolation.READ_UNCOMMITTED);
    long latestMs = Long.MIN_VALUE;
    for (Lab.Entry entry : all) {
      if (entry.timestampMs() > latestMs) {
        latestMs = entry.timestampMs();
        assertThat(uncommitted.readFrom(Instant.ofEpochMilli(latestMs)).position())
            .isEqualTo(entry.offset());
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"corrupt marker", "missing segment"})
  void a_marker_that_is_lost_with_its_index_exposes_no_aborted_record(String how)
      throws IOException {
    disk.createDirectories(DATA);
    try (Lab lab = Lab.open(disk, DATA, Map.of())) {
      Writers writers = new Writers();
      for (Outcome outcome : List.of(Outcome.ABORT, Outcome.COMMIT)) {
        writers.transactional(1, 1, SimClock.START_MS).to(lab.orders(), 0);
        lab.orders().rollIfNotEmpty();
        lab.orders().appendMarker(writers.end(1, outcome, TransactionProtocol.V1), 0);
        lab.orders().rollIfNotEmpty();
      }
    }
    disk.delete(SegmentFiles.path(ORDERS, 1, SegmentFiles.TXN_INDEX));
    if (how.equals("corrupt marker")) {
      damage.invert(SegmentFiles.path(ORDERS, 1, SegmentFiles.LOG), 30);
    } else {
      deleteSegment(1);
      disk.delete(SegmentFiles.path(ORDERS, 1, SegmentFiles.SNAPSHOT));
    }

    assertThatThrownBy(() -> read().read(0)).hasMessageContaining("may have lost its marker");
    assertThat(read().read(2)).isPresent();
  }

  @Test
  void an_old_copy_keeps_its_records_and_rejects_writes() throws IOException {
    LogOptions options = LogOptions.defaults().keepFor(Duration.ofHours(1));
    write(2, options);
    library.close();
    long changes = disk.changes();

    LogDirectory directory = LogDirectory.openReadOnly(disk, DATA, Isolation.READ_COMMITTED);
    Log log = directory.log("orders");
    assertThat(log.options()).isEqualTo(options);
    assertThat(offsets(log.readFrom(0))).containsExactly(0L, 1L);
    assertThatThrownBy(() -> log.append("k", "v")).hasMessageContaining("opened read-only");
    assertThatThrownBy(() -> log.deleteBefore(1)).hasMessageContaining("opened read-only");
    assertThatThrownBy(() -> directory.delete("orders")).hasMessageContaining("opened read-only");
    assertThatThrownBy(() -> directory.log("odrers")).hasMessageContaining("no partition odrers-0");
    directory.close();

    assertThatThrownBy(() -> log.read(0)).hasMessageContaining("is closed");
    assertThat(disk.changes()).isEqualTo(changes);
  }

  @Test
  void it_ignores_later_appends_and_names_a_segment_that_was_deleted() throws IOException {
    Log live = write(5, LogOptions.defaults().segmentBytes(4096));
    Log log = read();
    live.append("k", "later");
    live.deleteBefore(3);

    assertThat(offsets(log.readFrom(3))).containsExactly(3L, 4L);
    assertThatThrownBy(() -> log.read(0))
        .isInstanceOf(NoSuchFileException.class)
        .hasMessageContainingAll(FIRST.toString(), "Open the directory again");
    assertThatThrownBy(log.readFrom(5)::take).isInstanceOf(NoSuchElementException.class);
  }

  @Test
  void it_does_not_continue_in_a_segment_that_compaction_has_replaced(@TempDir Path data)
      throws Exception {
    try (LogDirectory directory = LogDirectory.open(data)) {
      Log live = directory.log("orders", LogOptions.defaults().compacted());
      live.append("k", "old");
      try (LogDirectory files = LogDirectory.openReadOnly(data)) {
        Log log = files.log("orders");
        assertThat(log.read(0)).isPresent();
        for (String value : List.of("new", "newer", "newest")) {
          live.append("k", value);
          live.compact();
          assertThatThrownBy(() -> log.read(0)).hasMessageContaining("compacted");
        }
      }
    }
  }

  @Test
  void a_torn_tail_ends_the_read() throws IOException {
    write(3, LogOptions.defaults());
    damage.cut(FIRST, disk.sizeBytes(FIRST) - 1);
    assertThat(offsets(read().readFrom(0))).containsExactly(0L, 1L);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void a_corrupt_batch_is_reported_with_its_offset(int offset) throws Exception {
    write(3, LogOptions.defaults());
    library.close();
    damage.invert(FIRST, 1100 * offset + 500);

    RecordReader reader = read().readFrom(0);
    assertThat(reader.stream().limit(offset).toList()).hasSize(offset);
    assertThatThrownBy(reader::take)
        .hasMessageContaining("offsets %d to %d cannot be read", offset, offset);
    assertThat(reader.skipCorrupt()).isEqualTo(1);
    assertThat(offsets(reader)).hasSize(2 - offset);
  }

  /** The segments have three records each. */
  @ParameterizedTest
  @CsvSource({"3, 6", "6, 8"})
  void a_missing_segment_is_reported_with_its_offsets(long from, long to) throws Exception {
    write(8, LogOptions.defaults().segmentBytes(4096));
    library.close();
    deleteSegment(from);

    RecordReader reader = read().readFrom(0);
    assertThat(reader.stream().limit(from).toList()).hasSize((int) from);
    assertThatThrownBy(reader::take)
        .hasMessageContaining("offsets %d to %d are missing", from, to - 1);
    assertThatThrownBy(() -> read().read(from + 1)).hasMessageContaining("are missing");
    assertThat(reader.skipCorrupt()).isEqualTo(to - from);
    assertThat(offsets(reader)).hasSize((int) (8 - to));
  }

  @Test
  void the_missing_first_segment_of_a_compacted_log_is_reported_until_a_repair() throws Exception {
    write(8, LogOptions.defaults().segmentBytes(4096).compacted());
    library.close();
    deleteSegment(0);

    Log log = read();
    RecordReader reader = log.readFrom(log.startOffset());
    assertThatThrownBy(reader::take).hasMessageContaining("offsets 0 to 2 are missing");
    assertThat(log.readFrom(Instant.EPOCH).position()).isZero();
    assertThat(reader.skipCorrupt()).isEqualTo(3);
    assertThat(offsets(reader)).containsExactly(3L, 4L, 5L, 6L, 7L);

    new Repair(disk, DATA, VerifyOptions.batches()).apply(Path.of("/quarantine"), step -> {});
    assertThat(offsets(read().readFrom(0))).containsExactly(3L, 4L, 5L, 6L, 7L);
  }

  @ParameterizedTest
  @CsvSource({"false, 3", "true, 3", "true, 0"})
  void a_search_by_time_stops_where_a_segment_is_missing_before_its_result(
      boolean isCompacted, long missing, @TempDir Path data) throws Exception {
    LogOptions options = LogOptions.defaults().segmentBytes(4096);
    try (LogDirectory directory = LogDirectory.open(data)) {
      Log log = directory.log("orders", isCompacted ? options.compacted() : options);
      // Compaction removes the first record of each segment, and no two of them fit into one.
      for (int i = 0; i < 11; i++) {
        String key = i % 3 == 0 ? "replaced" : "k" + i;
        log.append(NewRecord.of(key, "v".repeat(1000)).withTimestamp(Instant.ofEpochSecond(i)));
      }
      if (isCompacted) {
        log.compact();
        assertThat(log.readFrom(missing + 3).take().offset()).isEqualTo(missing + 4);
      }
    }
    Files.delete(SegmentFiles.path(data.resolve("orders-0"), missing, SegmentFiles.LOG));

    try (LogDirectory files = LogDirectory.openReadOnly(data)) {
      Log log = files.log("orders");
      RecordReader reader = log.readFrom(Instant.ofEpochSecond(missing + 1));

      assertThatThrownBy(reader::take)
          .hasMessageContaining("offsets %d to %d are missing", missing, missing + 2);
      assertThat(log.readFrom(Instant.ofEpochSecond(8)).take().offset()).isEqualTo(8);
    }
  }

  @ParameterizedTest
  @CsvSource({"9, false", "3, true"})
  void a_search_by_time_stops_at_a_missing_segment_before_the_end_or_an_empty_one(
      long missing, boolean isNextEmpty, @TempDir Path data) throws Exception {
    try (LogDirectory directory = LogDirectory.open(data)) {
      Log log = directory.log("orders", LogOptions.defaults().segmentBytes(4096).compacted());
      for (int i = 0; i < 11; i++) {
        log.append(NewRecord.of("k" + i, "v".repeat(1000)).withTimestamp(Instant.ofEpochSecond(i)));
      }
    }
    Path folder = data.resolve("orders-0");
    Files.delete(SegmentFiles.path(folder, missing, SegmentFiles.LOG));
    if (isNextEmpty) { // as compaction can leave it
      for (String suffix : List.of(SegmentFiles.LOG, ".index", ".timeindex")) {
        Files.write(SegmentFiles.path(folder, missing + 3, suffix), new byte[0]);
      }
    }

    try (LogDirectory files = LogDirectory.openReadOnly(data)) {
      RecordReader reader = files.log("orders").readFrom(Instant.ofEpochSecond(missing + 1));

      assertThatThrownBy(reader::take).hasMessageContaining("offsets %d to", missing);
    }
  }

  @Test
  void a_search_by_time_stops_at_a_malformed_batch(@TempDir Path data) throws Exception {
    try (LogDirectory directory = LogDirectory.open(data)) {
      for (int i = 0; i < 3; i++) {
        directory
            .log("orders")
            .append(NewRecord.of("k", "v").withTimestamp(Instant.ofEpochSecond(i)));
      }
    }
    Path segment = SegmentFiles.path(data.resolve("orders-0"), 0, SegmentFiles.LOG);
    ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(segment));
    int second = RecordBatch.at(bytes, 0).sizeBytes();
    bytes.put(second + RecordBatch.HEADER_BYTES, (byte) 100); // the length of its record
    bytes.putInt(second + RecordBatch.CRC_AT, (int) RecordBatch.at(bytes, second).computeCrc());
    Files.write(segment, bytes.array());

    try (LogDirectory files = LogDirectory.openReadOnly(data)) {
      RecordReader reader = files.log("orders").readFrom(Instant.ofEpochSecond(1));

      assertThatThrownBy(reader::take).hasMessageContaining("at offset 1");
      reader.skipCorrupt();
      assertThat(reader.take().offset()).isEqualTo(2);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_log_with_retention_begins_after_its_missing_first_segment(boolean isCompacted)
      throws Exception {
    LogOptions options = LogOptions.defaults().segmentBytes(4096).dropAbove(1 << 20);
    write(8, isCompacted ? options.compacted() : options);
    library.close();
    deleteSegment(0);

    assertThat(read().startOffset()).isEqualTo(3);
    assertThat(offsets(read().readFrom(0))).containsExactly(3L, 4L, 5L, 6L, 7L);
  }

  @ParameterizedTest
  @ValueSource(strings = {"compacted", "once compacted", "repaired", "copied alone"})
  void a_gap_that_may_be_intended_is_skipped(String history) throws Exception {
    LogOptions plain = LogOptions.defaults().segmentBytes(4096);
    write(8, history.equals("compacted") ? plain.compacted() : plain);
    library.close();
    deleteSegment(3);
    switch (history) {
      case "compacted" -> // Kafka leaves no list of the segments.
          disk.delete(ORDERS.resolve(SideFile.SEGMENTS.fileName()));
      case "once compacted" ->
          new OffsetCheckpoint(disk, DATA, OffsetCheckpoint.Kind.CLEANER)
              .write(Map.of(new TopicPartition("orders", 0), 0L));
      case "repaired" ->
          new Repair(disk, DATA, VerifyOptions.batches()).apply(Path.of("/quarantine"), step -> {});
      case "copied alone" -> {
        for (String name : disk.list(DATA)) {
          if (!disk.isDirectory(DATA.resolve(name))) {
            disk.delete(DATA.resolve(name));
          }
        }
      }
      default -> {}
    }

    assertThat(offsets(read().readFrom(0))).containsExactly(0L, 1L, 2L, 6L, 7L);
  }

  private void deleteSegment(long baseOffset) throws IOException {
    disk.delete(SegmentFiles.path(ORDERS, baseOffset, SegmentFiles.LOG));
  }

  @Test
  void a_crash_during_compaction_hides_no_key() throws Exception {
    CrashSweep.<String>of(
            (files, acknowledge) -> {
              SimLibrary writer = new SimLibrary(files);
              Log log =
                  writer.open().log("orders", LogOptions.defaults().compacted().segmentBytes(4096));
              for (int i = 0; i < 18; i++) {
                log.append("k" + i, "v");
                acknowledge.accept("k" + i);
                log.append("same", "v".repeat(1000));
                writer.background.advanceMs(i % 6 == 5 ? 16_000 : 0);
              }
              assertThat(log.read(1)).as("compacted").isEmpty();
              writer.close();
            })
        .seeds(2)
        .sample(Sample.oneIn(2))
        .afterEachCut((files, keys) -> {
          if (!keys.isEmpty()) {
            assertThat(
                    read(files, Isolation.READ_COMMITTED).readFrom(0).stream()
                        .map(LogRecord::keyAsString)
                        .filter(keys::contains)
                        .toList())
                .isEqualTo(keys);
          }
        });
  }
}
