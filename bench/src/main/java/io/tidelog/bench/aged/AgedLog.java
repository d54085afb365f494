package io.tidelog.bench.aged;

import io.tidelog.bench.run.PageCache;
import io.tidelog.bench.wire.Payload;
import io.tidelog.disk.NioDisk;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.ids.TopicId;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.producer.AppendSource;
import io.tidelog.storage.producer.EndTransactionMarker;
import io.tidelog.storage.producer.EndTransactionMarker.Outcome;
import io.tidelog.storage.producer.FirstBatch;
import io.tidelog.storage.producer.TransactionGuard;
import io.tidelog.storage.producer.TransactionProtocol;
import io.tidelog.storage.runtime.ThreadScheduler;
import io.tidelog.storage.store.LogStore;
import io.tidelog.storage.store.StoreSettings;
import io.tidelog.storage.store.Surroundings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/**
 * One partition with the records of six weeks. The engine writes it once, and each broker gets a
 * copy. It consists of rounds: plain batches alternate with those of a transaction, and then its
 * marker follows. Only the older half of the log has aborts.
 */
final class AgedLog {
  static final String TOPIC = "aged";

  /** The active segment is then younger than segment.ms, so that a new record does not roll it. */
  private static final Duration AGE = Duration.ofDays(42);

  /** The active segment is nearly full, which is the worst case. */
  private static final double SEGMENTS = 9.9;

  private static final Payload BATCH = Payload.KIB_16;
  private static final int BATCHES_PER_ROUND = 8;
  private static final int OFFSETS_PER_ROUND = BATCHES_PER_ROUND * BATCH.records() + 1;
  private static final int ROUNDS_PER_ABORT = 10;

  /** No broker assigns this id during a run. */
  private static final long PRODUCER_ID = 1_000_000;

  private static final short EPOCH = 0;

  private final Path data;
  private final int segmentBytes;
  private final int rounds;
  private final long startMs = System.currentTimeMillis() - AGE.toMillis();

  /** The start of a round. All its records have this timestamp. */
  record Round(long offset, long timestampMs) {}

  private AgedLog(Path data, int segmentBytes) {
    this.data = data;
    this.segmentBytes = segmentBytes;
    this.rounds = (int) (SEGMENTS * segmentBytes / BATCHES_PER_ROUND / BATCH.batch().sizeInBytes());
  }

  static AgedLog write(Path data, int segmentBytes) throws IOException, InterruptedException {
    AgedLog aged = new AgedLog(data, segmentBytes);
    byte[] value = BATCH.value(new Random(1));
    // The markers take their timestamps from the engine's clock.
    AtomicLong nowMs = new AtomicLong(aged.startMs);
    Surroundings environment =
        new Surroundings(
            new NioDisk(),
            () -> Instant.ofEpochMilli(nowMs.get()),
            new Random(1),
            ThreadScheduler.start(
                1, (message, cause) -> System.err.println(message + ": " + cause)),
            (kind, message) -> {});
    try (LogStore store = LogStore.open(List.of(data), StoreSettings.DEFAULTS, environment)) {
      PartitionLog log =
          store.create(
              new TopicPartition(TOPIC, 0), new TopicId(1, 1), LogSettings.of(aged.configs()));
      for (int round = 0; round < aged.rounds; round++) {
        nowMs.set(aged.round(round).timestampMs());
        aged.appendRound(log, round, value);
      }
    }
    PageCache.evict(files(data));
    return aged;
  }

  private void appendRound(PartitionLog log, int index, byte[] value) throws IOException {
    long timestampMs = round(index).timestampMs();
    SimpleRecord[] records = new SimpleRecord[BATCH.records()];
    Arrays.fill(records, new SimpleRecord(timestampMs, value));
    for (int i = 0; i < BATCHES_PER_ROUND / 2; i++) {
      int sequence = (index * BATCHES_PER_ROUND / 2 + i) * records.length;
      MemoryRecords transactional =
          MemoryRecords.withTransactionalRecords(
              Compression.NONE, PRODUCER_ID, EPOCH, sequence, records);
      TransactionGuard guard =
          log.transactions()
              .guardTransaction(
                  new FirstBatch(PRODUCER_ID, EPOCH, sequence, TransactionProtocol.V1))
              .orElse(TransactionGuard.NONE);
      log.append(transactional.buffer(), EPOCH, AppendSource.CLIENT, guard);
      log.append(
          MemoryRecords.withRecords(Compression.NONE, records).buffer(),
          EPOCH,
          AppendSource.CLIENT);
    }
    Outcome outcome =
        index < rounds / 2 && index % ROUNDS_PER_ABORT == 0 ? Outcome.ABORT : Outcome.COMMIT;
    log.appendMarker(
        new EndTransactionMarker(PRODUCER_ID, EPOCH, EPOCH, outcome, TransactionProtocol.V1),
        EPOCH);
  }

  Map<String, String> configs() {
    return Map.of("retention.ms", "-1", "segment.bytes", Integer.toString(segmentBytes));
  }

  long endOffset() {
    return round(rounds).offset();
  }

  /** A round near the middle of a segment. In the older half, its transaction is aborted. */
  Round roundIn(int segment) {
    int index = (int) ((segment + 0.5) / SEGMENTS * rounds);
    return round(index - index % ROUNDS_PER_ABORT);
  }

  private Round round(long index) {
    return new Round(index * OFFSETS_PER_ROUND, startMs + AGE.toMillis() * index / rounds);
  }

  /**
   * Replaces the empty partition of a stopped broker, which has no other topic. Closed segments
   * become hard links.
   */
  void copyTo(Path brokerData) throws IOException, InterruptedException {
    Path active = activeSegment(data);
    for (Path file : files(data)) {
      Path copy = brokerData.resolve(data.relativize(file));
      if (isSegment(file) && !file.equals(active)) {
        Files.deleteIfExists(copy);
        Files.createLink(copy, file);
      } else if (!file.endsWith("partition.metadata")) {
        Files.copy(
            file, copy, StandardCopyOption.REPLACE_EXISTING, StandardCopyOption.COPY_ATTRIBUTES);
      }
    }
    for (String checkpoint :
        List.of("recovery-point-offset-checkpoint", "replication-offset-checkpoint")) {
      Files.writeString(
          brokerData.resolve(checkpoint), "0\n1\n" + TOPIC + " 0 " + endOffset() + "\n");
    }
    PageCache.evict(files(brokerData));
  }

  /** The partition's files in a data directory, by name. */
  static List<Path> files(Path data) throws IOException {
    try (Stream<Path> files = Files.list(data.resolve(TOPIC + "-0"))) {
      return files.sorted().toList();
    }
  }

  static List<Path> segments(Path data) throws IOException {
    return files(data).stream().filter(AgedLog::isSegment).toList();
  }

  static Path activeSegment(Path data) throws IOException {
    return Collections.max(segments(data));
  }

  private static boolean isSegment(Path file) {
    return file.toString().endsWith(".log");
  }
}
