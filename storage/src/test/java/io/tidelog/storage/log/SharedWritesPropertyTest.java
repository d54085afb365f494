package io.tidelog.storage.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.disk.DiskFile;
import io.tidelog.record.Compression;
import io.tidelog.record.InvalidBatchException;
import io.tidelog.storage.append.Offer;
import io.tidelog.storage.producer.AppendSource;
import io.tidelog.storage.producer.FirstBatch;
import io.tidelog.storage.producer.ProducerStateException;
import io.tidelog.storage.producer.TransactionProtocol;
import io.tidelog.storage.store.Lab;
import io.tidelog.storage.store.Produced;
import io.tidelog.storage.store.Produced.Producer;
import io.tidelog.testkit.Property;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Batches that are appended together get the answers, and leave the files, that they do one by one;
 * of which other tests show that they are Kafka's.
 */
@Tag("simulated")
class SharedWritesPropertyTest {
  private static final Path DATA = Path.of("/data");
  private static final long TRANSACTIONAL_ID = 2;

  private enum Kind {
    PLAIN,
    PACKED,
    DAMAGED,
    NEXT,
    AGAIN,
    GAP,
    NEW_EPOCH,
    OLD_EPOCH,
    OTHER_FLAG,
    /** Ends a group, as the next two do. */
    END,
    GUARD,
    NEW_LEADER
  }

  private record Op(Kind kind, int producer, int records, int laterMs) {
    static Op random(RandomGenerator random) {
      Kind kind =
          switch (random.nextInt(4)) {
            case 0 -> Kind.PLAIN;
            case 1 -> Kind.values()[random.nextInt(Kind.values().length)];
            default -> Kind.NEXT;
          };
      return new Op(kind, random.nextInt(3), 1 + random.nextInt(4), random.nextInt(-20, 40));
    }
  }

  @ParameterizedTest
  @CsvSource({
    "segment.bytes, 1500",
    "segment.ms, 200",
    "segment.index.bytes, 72",
    "compression.type, lz4",
    "message.timestamp.type, LogAppendTime"
  })
  void appending_together_is_appending_one_by_one(String name, String value) {
    Map<String, String> settings = Map.of(name, value, "index.interval.bytes", "50");
    Property.<Op>named("together as one by one")
        .runs(60)
        .operations(120, Op::random)
        .holds(operations ->
            assertThat(live(operations, settings, SharedWritesPropertyTest::together))
                .isEqualTo(live(operations, settings, SharedWritesPropertyTest::oneByOne)));
  }

  private interface Way {
    List<String> append(PartitionLog log, List<ByteBuffer> batches, int epoch) throws IOException;
  }

  private interface Outcome {
    Object get() throws IOException;
  }

  private static List<String> together(PartitionLog log, List<ByteBuffer> batches, int epoch)
      throws IOException {
    List<Offer> offers = batches.stream().map(batch -> new Offer(batch, epoch)).toList();
    log.appendAll(offers);
    List<String> told = new ArrayList<>();
    for (Offer offer : offers) {
      told.add(tell(offer::outcome));
    }
    return told;
  }

  private static List<String> oneByOne(PartitionLog log, List<ByteBuffer> batches, int epoch)
      throws IOException {
    List<String> told = new ArrayList<>();
    for (ByteBuffer batch : batches) {
      told.add(tell(() -> log.append(batch, epoch, AppendSource.CLIENT)));
    }
    return told;
  }

  private static String tell(Outcome outcome) throws IOException {
    try {
      return outcome.get().toString();
    } catch (InvalidBatchException | ProducerStateException refused) {
      return refused.toString();
    }
  }

  /** All answers, then all files. */
  private static List<String> live(List<Op> operations, Map<String, String> settings, Way way)
      throws IOException {
    List<String> seen = new ArrayList<>();
    try (SimDisk disk = new SimDisk(1)) {
      disk.createDirectories(DATA);
      try (Lab lab = Lab.open(disk, DATA, settings)) {
        PartitionLog log = lab.orders();
        Senders senders = new Senders(log);
        List<ByteBuffer> group = new ArrayList<>();
        int epoch = 0;
        for (Op op : operations) {
          if (op.kind.compareTo(Kind.END) < 0) {
            group.add(senders.batch(op));
            continue;
          }
          seen.addAll(way.append(log, group, epoch));
          seen.add(log.view().toString());
          group.clear();
          epoch += op.kind == Kind.NEW_LEADER ? 1 : 0;
          if (op.kind == Kind.GUARD) {
            seen.add(
                tell(() -> log.transactions().guardTransaction(senders.first(op)).isPresent()));
          }
        }
        seen.addAll(way.append(log, group, epoch));
      }
      files(disk).forEach((name, bytes) -> seen.add(name + " " + bytes));
    }
    return seen;
  }

  private static Map<String, String> files(SimDisk disk) throws IOException {
    Path folder = DATA.resolve(Lab.ORDERS.folderName());
    Map<String, String> files = new TreeMap<>();
    for (String name : disk.list(folder)) {
      try (DiskFile file = disk.openReadOnly(folder.resolve(name))) {
        ByteBuffer bytes = ByteBuffer.allocate((int) file.sizeBytes());
        file.read(bytes, 0);
        files.put(name, HexFormat.of().formatHex(bytes.array()));
      }
    }
    return files;
  }

  /** Three producers, of which one has a transaction open; they count what should be taken. */
  private static final class Senders {
    private final Map<Long, Integer> next = new HashMap<>(Map.of(TRANSACTIONAL_ID, 1));
    private final Map<Long, Integer> lastRecords = new HashMap<>();
    private final short[] epochs = {1, 1, 1};
    private long nowMs = SimClock.START_MS;

    Senders(PartitionLog log) throws IOException {
      Produced.beginTransaction(log, new Producer(TRANSACTIONAL_ID, (short) 1), 0, nowMs);
    }

    FirstBatch first(Op op) {
      int sequence = next.getOrDefault((long) op.producer, 0);
      return new FirstBatch(op.producer, epochs[op.producer], sequence, TransactionProtocol.V1);
    }

    ByteBuffer batch(Op op) {
      nowMs += op.laterMs;
      long id = op.producer;
      if (op.kind == Kind.NEW_EPOCH && id != TRANSACTIONAL_ID) {
        epochs[op.producer]++;
        next.remove(id);
      }
      Producer producer = new Producer(id, epochs[op.producer]);
      int sequence = next.getOrDefault(id, 0);
      int before = Math.min(sequence, lastRecords.getOrDefault(id, 1));
      return switch (op.kind) {
        case PLAIN -> Produced.at(Compression.NONE, nowMs, nowMs - 5);
        case PACKED -> Produced.at(Compression.LZ4, nowMs, nowMs + 1);
        case DAMAGED -> Produced.at(Compression.NONE, nowMs).put(62, (byte) 77);
        case AGAIN -> of(producer, sequence - before, Math.max(1, before));
        case GAP -> of(producer, sequence + 1, 1);
        case OLD_EPOCH -> of(new Producer(id, (short) 0), sequence, 1);
        case OTHER_FLAG ->
            id == TRANSACTIONAL_ID
                ? Produced.by(producer, sequence, nowMs, 1)
                : Produced.transactional(producer, sequence, nowMs);
        default -> {
          int records = id == TRANSACTIONAL_ID ? 1 : op.records;
          next.put(id, sequence + records);
          lastRecords.put(id, records);
          yield of(producer, sequence, records);
        }
      };
    }

    private ByteBuffer of(Producer producer, int sequence, int records) {
      return producer.id() == TRANSACTIONAL_ID
          ? Produced.transactional(producer, sequence, nowMs)
          : Produced.by(producer, sequence, nowMs, records);
    }
  }
}
