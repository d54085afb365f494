package io.tidelog.storage.store;

import static io.tidelog.testkit.SimClock.START_MS;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.ids.TopicId;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.replica.LogReplica;
import io.tidelog.storage.runtime.Scheduler;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import io.tidelog.testkit.kafka.LogHistory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;

/** The disk of a cleanly stopped node with one log, whose active segment is mostly full. */
final class StoredLog {
  static final TopicPartition PARTITION = new TopicPartition("orders", 0);
  private static final TopicId ID = new TopicId(7, 7);
  private static final Path DATA = Path.of("/data");
  private static final Path DIRECTORY = DATA.resolve("orders-0");
  static final int INDEXED_FETCH_BYTES = 10_000;

  enum Writer {
    TIDELOG,
    COMPACTION,
    KAFKA,
    KAFKA_3_FOLLOWER
  }

  final SimDisk disk = new SimDisk(1);
  final LogHistory history;
  final List<ByteBuffer> batches;
  final Writer writer;
  private final int segments;
  private final int segmentBytes;

  StoredLog(Writer writer, LogHistory history, int segments, int segmentBytes, Path scratch)
      throws IOException {
    this.writer = writer;
    this.history = history;
    this.segments = segments;
    this.segmentBytes = segmentBytes;
    this.batches = history.batches((long) ((segments - 0.2) * segmentBytes), START_MS);
    switch (writer) {
      case TIDELOG, COMPACTION -> writeWithTidelog();
      case KAFKA, KAFKA_3_FOLLOWER ->
          writeWithKafka(Files.createTempDirectory(scratch, "data").resolve("orders-0"));
    }
  }

  Map<String, String> config() {
    return Map.of(
        "segment.bytes",
        Integer.toString(segmentBytes),
        "segment.ms",
        "8640000000",
        "retention.ms",
        "8640000000",
        "cleanup.policy",
        writer == Writer.COMPACTION ? "compact" : "delete");
  }

  /** Opens this disk, or a copy. */
  LogStore open(Disk on, SimClock clock, Scheduler scheduler, boolean isReplica)
      throws IOException {
    LogSettings log = LogSettings.of(config());
    StoreSettings settings = StoreSettings.of(any -> log, 3_000, 300_000, 60_000, 1);
    return LogStore.open(
        List.of(DATA),
        isReplica ? settings.inCluster() : settings,
        new Surroundings(on, clock, new SplittableRandom(1), scheduler, StoreEvents.SILENT));
  }

  private void writeWithTidelog() throws IOException {
    SimClock clock = new SimClock();
    ManualScheduler scheduler = new ManualScheduler(clock);
    try (LogStore store = open(disk, clock, scheduler, true)) {
      PartitionLog log = store.create(PARTITION, ID, LogSettings.of(config()));
      LogReplica.of(log).becomeFollower(0);
      LogReplica.of(log).appendAsFollower(0, joined(batches));
      LogReplica.of(log).raiseHighWatermark(0, batches.size());
      long before = log.sizeBytes();
      scheduler.advanceMs(120_000);
      assertThat(log.sizeBytes() < before).isEqualTo(writer == Writer.COMPACTION);
    }
  }

  private static ByteBuffer joined(List<ByteBuffer> batches) {
    ByteBuffer all = ByteBuffer.allocate(batches.stream().mapToInt(ByteBuffer::remaining).sum());
    batches.forEach(batch -> all.put(batch.duplicate()));
    return all.flip();
  }

  private void writeWithKafka(Path directory) throws IOException {
    try (KafkaLog log = KafkaLog.openClean(directory, ID, config())) {
      for (ByteBuffer batch : batches) {
        log.unified().appendAsFollower(MemoryRecords.readableRecords(batch.duplicate()), 0);
        log.commitTo(log.end());
      }
    }
    disk.createDirectories(DIRECTORY);
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
      for (Path file : files) {
        put(DIRECTORY.resolve(file.getFileName()), ByteBuffer.wrap(Files.readAllBytes(file)));
      }
    }
    for (String name : disk.list(DIRECTORY)) {
      if (writer == Writer.KAFKA_3_FOLLOWER && name.endsWith(".log")) {
        indexByFetch(name.replace(".log", ""));
      }
    }
    String end = "0\n1\norders 0 " + batches.size() + "\n";
    put(DATA.resolve("recovery-point-offset-checkpoint"), UTF_8.encode(end));
    put(DATA.resolve("replication-offset-checkpoint"), UTF_8.encode(end));
    put(DATA.resolve("log-start-offset-checkpoint"), UTF_8.encode("0\n0\n"));
    put(DATA.resolve(".kafka_cleanshutdown"), UTF_8.encode("{\"version\":0,\"brokerEpoch\":1}"));
  }

  /**
   * Up to Kafka 3.9.0 a follower indexes a whole fetch: the last offset of its last batch, with the
   * position of its first batch. The timestamps must rise.
   */
  private void indexByFetch(String base) throws IOException {
    ByteBuffer log = disk.readFirst(DIRECTORY.resolve(base + ".log"), segmentBytes);
    ByteBuffer offsets = ByteBuffer.allocate(segmentBytes / 100);
    ByteBuffer times = ByteBuffer.allocate(segmentBytes / 100);
    int fetchStart = 0;
    int position = 0;
    for (RecordBatch batch : MemoryRecords.readableRecords(log).batches()) {
      position += batch.sizeInBytes();
      if (position - fetchStart >= INDEXED_FETCH_BYTES || position == log.limit()) {
        int relativeOffset = (int) (batch.lastOffset() - Long.parseLong(base));
        if (fetchStart > 0) {
          offsets.putInt(relativeOffset).putInt(fetchStart);
          times.putLong(batch.maxTimestamp()).putInt(relativeOffset);
        }
        fetchStart = position;
      }
    }
    put(DIRECTORY.resolve(base + ".index"), offsets.flip());
    put(DIRECTORY.resolve(base + ".timeindex"), times.flip());
  }

  private void put(Path path, ByteBuffer bytes) throws IOException {
    try (DiskFile file = disk.exists(path) ? disk.open(path) : disk.create(path)) {
      file.truncate(0);
      file.write(bytes, 0);
      file.sync();
    }
  }

  @Override
  public String toString() {
    return "%s by %s | %d x %d KiB".formatted(history, writer, segments, segmentBytes >> 10);
  }
}
