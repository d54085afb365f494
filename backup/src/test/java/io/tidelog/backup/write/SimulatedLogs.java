package io.tidelog.backup.write;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.backup.format.ClientView;
import io.tidelog.backup.format.LogId;
import io.tidelog.backup.format.Point;
import io.tidelog.backup.format.Run;
import io.tidelog.metadata.Features;
import io.tidelog.metadata.Ids;
import io.tidelog.metadata.MetadataRecords;
import io.tidelog.metadata.NodeIdentity;
import io.tidelog.record.RecordBatch;
import io.tidelog.replica.SoleReplica;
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
import io.tidelog.storage.runtime.Scheduler;
import io.tidelog.storage.store.CleanerSettings;
import io.tidelog.storage.store.LogStore;
import io.tidelog.storage.store.StoreEvents;
import io.tidelog.storage.store.StoreSettings;
import io.tidelog.storage.store.Surroundings;
import io.tidelog.storage.view.LogSlice;
import io.tidelog.storage.view.LogView;
import io.tidelog.storage.view.ReadUpTo;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.MetadataProvenance;

/** Real logs on a simulated disk, which change at random, also between two reads of the backup. */
final class SimulatedLogs implements AutoCloseable {
  static final Path DATA = Path.of("/data");
  static final List<String> TOPICS = List.of("compacted", "plain");

  final SimClock clock = new SimClock();
  final SimDisk disk = new SimDisk(1, clock);

  /** What a read_committed consumer got at the cuts, by their time. */
  final Map<Long, Map<String, Object>> states = new HashMap<>();

  /** The time of the last cut at which a log had each of the {@link #recordsOf records}. */
  final Map<String, Long> lastHeldMs = new HashMap<>();

  boolean changesWhileRead = true;
  String unreadable;
  boolean isOffline;
  String segmentMs = "604800000";
  ReadHook beforeRead = (topic, offset) -> {};

  interface ReadHook {
    void accept(String topic, long offset) throws IOException;
  }

  private final SplittableRandom random;
  private final Steps background = new Steps();
  private final LogStore store;
  private final LocalReader reader = new LocalReader();
  private final Map<String, Integer> sequences = new HashMap<>();
  private long producerId;
  private int epoch;
  private int values;

  /** Runs background work only when it is asked to. */
  static final class Steps implements Scheduler.Driven {
    private final Queue<Runnable> due = new ConcurrentLinkedQueue<>();

    @Override
    public void execute(Runnable work) {
      due.add(work);
    }

    @Override
    public void after(long delayMs, Runnable work) {
      if (delayMs == 0) {
        due.add(work);
      }
    }

    @Override
    public void every(long periodMs, Runnable work) {}

    @Override
    public void close() {}
  }

  SimulatedLogs(SplittableRandom random) throws IOException {
    this.random = random;
    store =
        LogStore.open(
            List.of(DATA),
            settings(),
            new Surroundings(disk, clock, random.split(), background, StoreEvents.SILENT));
    for (String topic : TOPICS) {
      create(topic);
    }
  }

  static StoreSettings settings() {
    return StoreSettings.of(partition -> LogSettings.of(configsOf(partition.topic())), 1, 1, 1, 1)
        .withCleaner(
            new CleanerSettings(
                CleanerSettings.Schedule.ON_REQUEST, 1, 1 << 16, 0.9, 8192, Double.MAX_VALUE, 1));
  }

  static Map<String, String> configsOf(String topic) {
    return topic.equals("plain")
        ? Map.of("retention.bytes", "8000")
        : Map.of("cleanup.policy", "compact", "delete.retention.ms", "60000");
  }

  private void create(String topic) throws IOException {
    store.create(
        new TopicPartition(topic, 0), TopicId.random(random), LogSettings.of(configsOf(topic)));
  }

  PartitionLog log(String topic) {
    return store.find(new TopicPartition(topic, 0)).orElseThrow();
  }

  void setDeleteRetentionMs(String value) throws IOException {
    log("compacted")
        .apply(LogSettings.of(Map.of("cleanup.policy", "compact", "delete.retention.ms", value)));
  }

  void append(String topic, String key, String value) throws IOException {
    log(topic)
        .append(
            MemoryRecords.withRecords(Compression.NONE, record(key, value), record(key, value))
                .buffer(),
            epoch,
            AppendSource.CLIENT);
  }

  /** Compaction leaves such a batch whole. */
  void appendOne(String topic, String key) throws IOException {
    log(topic)
        .append(
            MemoryRecords.withRecords(Compression.NONE, record(key, "value")).buffer(),
            epoch,
            AppendSource.CLIENT);
  }

  private SimpleRecord record(String key, String value) {
    return new SimpleRecord(
        clock.millis(), key.getBytes(UTF_8), value == null ? null : value.getBytes(UTF_8));
  }

  void change() throws IOException {
    String topic = TOPICS.get(random.nextInt(2));
    String key = "k" + random.nextInt(5);
    int choice = random.nextInt(100);
    LogView plain = log("plain").view();
    if (choice < 55) {
      append(topic, key, random.nextInt(4) == 0 ? null : "v" + values++);
    } else if (choice < 65) {
      appendTransactional(topic, key);
    } else if (choice < 77) {
      endTransaction();
    } else if (choice < 95) {
      compactAndExpire();
    } else if (choice < 97) {
      log("plain").advanceStart(random.nextLong(plain.start(), plain.end() + 1));
    } else if (choice < 99) {
      endTransaction();
      truncateTo(Math.max(plain.start(), plain.end() - 6));
    } else {
      endTransaction();
      deleteAndCreate(topic);
    }
  }

  void appendTransactional(String topic, String key) throws IOException {
    int sequence = sequences.merge(topic, 1, Integer::sum) - 1;
    TransactionGuard guard =
        log(topic)
            .transactions()
            .guardTransaction(
                new FirstBatch(
                    producerId, (short) 0, sequence, TransactionProtocol.ofLevel((short) 1)))
            .orElse(TransactionGuard.NONE);
    log(topic)
        .append(
            MemoryRecords.withTransactionalRecords(
                    Compression.NONE, producerId, (short) 0, sequence, record(key, "t" + values++))
                .buffer(),
            epoch,
            AppendSource.CLIENT,
            guard);
  }

  int epoch() {
    return epoch;
  }

  Map<String, Object> state() throws IOException {
    return stateOf(store);
  }

  void truncateTo(long offset) throws IOException {
    log("plain").truncateTo(offset);
    epoch++;
  }

  void deleteAndCreate(String topic) throws IOException {
    store.delete(new TopicPartition(topic, 0));
    create(topic);
  }

  /** The records of the batches that the logs serve. */
  Set<String> heldRecords() throws IOException {
    Set<String> held = new HashSet<>();
    for (String topic : TOPICS) {
      PartitionLog log = log(topic);
      for (long next = log.view().start(); next < log.view().end(); ) {
        ByteBuffer bytes = reader.take(log.read(next, 1 << 20, ReadUpTo.HIGH_WATERMARK));
        held.addAll(recordsOf(bytes));
        List<RecordBatch> batches = Run.batchesOf(bytes);
        next = batches.get(batches.size() - 1).nextOffset();
      }
    }
    return held;
  }

  /** Describes each record but markers and metadata. */
  static Set<String> recordsOf(ByteBuffer batches) {
    Set<String> records = new HashSet<>();
    for (var batch : MemoryRecords.readableRecords(batches.duplicate()).batches()) {
      for (var record : batch) {
        if (record.hasKey() && !batch.isControlBatch()) {
          records.add(
              Utils.utf8(record.key()) + "@" + record.offset() + " of " + record.timestamp());
        }
      }
    }
    return records;
  }

  void compactAndExpire() throws IOException {
    for (String topic : TOPICS) {
      log(topic).rollIfNotEmpty();
    }
    store.enforceRetention();
    store.compactor().compact(new TopicPartition("compacted", 0));
    while (!background.due.isEmpty()) {
      background.due.remove().run();
    }
  }

  private void endTransaction() throws IOException {
    endTransaction(random.nextBoolean() ? Outcome.COMMIT : Outcome.ABORT);
  }

  void endTransaction(Outcome outcome) throws IOException {
    for (String topic : sequences.keySet()) {
      log(topic)
          .appendMarker(
              new EndTransactionMarker(
                  producerId, (short) 0, 0, outcome, TransactionProtocol.ofLevel((short) 1)),
              epoch);
    }
    sequences.clear();
    producerId++;
  }

  /** The committed values by offset, or by key if the topic is compacted. */
  static Map<String, Object> stateOf(LogStore store) throws IOException {
    Map<String, Object> state = new TreeMap<>();
    for (String topic : TOPICS) {
      PartitionLog log = store.find(new TopicPartition(topic, 0)).orElseThrow();
      state.put(topic, log.topicId() + " from " + log.view().start());
      for (long next = log.view().start(); next < log.view().end(); ) {
        LogSlice slice = log.read(next, 1 << 20, ReadUpTo.HIGH_WATERMARK);
        ByteBuffer bytes = ByteBuffer.allocate(slice.sizeBytes());
        slice.read(bytes, 0);
        slice.release();
        assertThat(bytes.position()).isPositive();
        for (var batch : MemoryRecords.readableRecords(bytes.flip()).batches()) {
          next = batch.nextOffset();
          if (batch.isControlBatch()
              || (batch.isTransactional()
                  && log.transactions()
                          .transactionOutcome(batch.producerId(), batch.baseOffset())
                          .orElse(Outcome.ABORT)
                      == Outcome.ABORT)) {
            continue;
          }
          for (var record : batch) {
            String value =
                record.hasValue() ? Utils.utf8(record.value()) + "@" + record.offset() : null;
            if (record.offset() >= log.view().start()) {
              state.compute(
                  topic.equals("plain") ? "" + record.offset() : Utils.utf8(record.key()),
                  (key, old) -> value);
            }
          }
        }
      }
    }
    return state;
  }

  /** The logs as one broker of their cluster reads them. */
  Source seenBy(int nodeId) {
    return seenBy(nodeId, Optional.empty(), () -> {});
  }

  /** The logs as a client reads them: in small pieces, so that it can stop inside a log. */
  Source seenByClient(ClientSource.BeforeRead eachRead) {
    ClientView.Scope all = new ClientView.Scope(Set.of(), Set.of(), false);
    return seenBy(
        1,
        Optional.of(
            new ClientView(all, List.of(), List.of(), List.of(), ClientView.Producers.NONE)),
        eachRead);
  }

  private Source seenBy(int nodeId, Optional<ClientView> client, ClientSource.BeforeRead eachRead) {
    return new Source() {
      @Override
      public Optional<ClientView> view() {
        return client;
      }

      @Override
      public boolean thinsPoints() {
        return true;
      }

      @Override
      public NodeIdentity node() {
        return new NodeIdentity("cluster", nodeId, Map.of(DATA, new Uuid(7, 7)));
      }

      @Override
      public MetadataImage image() {
        MetadataDelta delta = new MetadataDelta.Builder().setImage(MetadataImage.EMPTY).build();
        Features.initialRecords(MetadataImage.EMPTY, List.of())
            .forEach(one -> delta.replay(one.message()));
        for (String topic : TOPICS) {
          delta.replay(MetadataRecords.topic(topic, idOf(topic).topicId()).message());
          configsOf(topic)
              .forEach((name, value) ->
                  delta.replay(MetadataRecords.topicConfig(topic, name, value).message()));
        }
        delta.replay(MetadataRecords.topicConfig("plain", "segment.ms", segmentMs).message());
        return delta.apply(MetadataProvenance.EMPTY);
      }

      @Override
      public Point.Kind kind() {
        return client.isPresent() ? Point.Kind.CLIENT : Point.Kind.RUNNING_NODE;
      }

      @Override
      public Source.Cut cut() throws IOException {
        states.put(clock.millis(), stateOf(store));
        clock.advanceMs(1);
        heldRecords().forEach(record -> lastHeldMs.put(record, clock.millis()));
        return new Source.Cut(
            image(),
            TOPICS.stream()
                .map(topic ->
                    isOffline
                        ? Source.Log.offline(idOf(topic))
                        : Source.Log.of(idOf(topic), 1, new SoleReplica(0, 1, epoch, log(topic))))
                .toList());
      }

      @Override
      public ByteBuffer read(Source.Log log, long offset, int maxBytes) throws IOException {
        eachRead.run();
        for (int i = changesWhileRead && random.nextInt(8) == 0 ? 8 : 0; i > 0; i--) {
          change();
        }
        String topic = log.id().topic();
        beforeRead.accept(topic, offset);
        if (topic.equals(unreadable)
            || log.leaderEpoch() != epoch
            || !log.id().equals(idOf(topic))
            || offset < log(topic).view().start()) {
          throw new IOException("injected");
        }
        return reader.read(
            new SoleReplica(0, 1, epoch, log(topic)), offset, client.isPresent() ? 200 : maxBytes);
      }
    };
  }

  LogId idOf(String topic) {
    return new LogId(topic, Ids.uuid(log(topic).topicId()), 0);
  }

  @Override
  public void close() throws IOException {
    store.close();
  }
}
