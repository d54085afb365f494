package io.tidelog.testclient;

import io.tidelog.record.Codecs;
import io.tidelog.record.HeaderCursor;
import io.tidelog.record.RecordBatch;
import io.tidelog.record.RecordCursor;
import io.tidelog.record.UnpackLimits;
import io.tidelog.record.compress.KafkaCodecs;
import io.tidelog.replica.Partition;
import io.tidelog.replica.Topic;
import io.tidelog.storage.segment.AbortedTransaction;
import io.tidelog.storage.text.Escape;
import io.tidelog.storage.text.Plural;
import io.tidelog.storage.view.LogSlice;
import io.tidelog.storage.view.LogView;
import io.tidelog.storage.view.ReadUpTo;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Collects the committed records of one topic from its leaders. Not thread-safe. */
@NullMarked
final class TopicReader implements AutoCloseable {
  static final int MAX_RECORDS = 100_000;

  private static final int MAX_BYTES = 64 << 20;
  private static final int READ_BYTES = 1 << 20;
  private static final int SHOWN_LINES = 10;
  private static final int SHOWN_CHARS = 200;

  /** The objects of a record or a header, and their places in lists. */
  private static final int RECORD_BYTES = 160;

  private static final int HEADER_BYTES = 96;

  private final RunningBrokers brokers;
  private final String name;
  private final Wait wait;
  private final List<Position> positions = new ArrayList<>();
  private final TestMemory.Claim heap = TestMemory.OF_JVM.claim();
  private final Map<StoredRecord, Boolean> verdicts = new IdentityHashMap<>();
  private Uuid topicId = Uuid.ZERO_UUID;
  private int count;
  private long bytes;

  private static final class Position {
    final int index;
    final List<StoredRecord> records = new ArrayList<>();

    /** The high watermark at the first read. */
    final long firstEnd;

    long next;
    long aborted;
    boolean isHeld;

    Position(int index, long firstEnd) {
      this.index = index;
      this.firstEnd = firstEnd;
    }
  }

  private record Chunk(ByteBuffer batches, List<AbortedTransaction> aborted) {
    static Chunk copyAndRelease(LogSlice slice) {
      try {
        ByteBuffer batches = ByteBuffer.allocate(slice.sizeBytes());
        slice.read(batches, 0);
        return new Chunk(batches.flip(), slice.aborted());
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      } finally {
        slice.release();
      }
    }

    boolean isAborted(RecordBatch batch) {
      return batch.isTransactional()
          && aborted.stream()
              .anyMatch(one ->
                  one.producerId() == batch.producerId()
                      && one.firstOffset() <= batch.lastOffset()
                      && batch.baseOffset() <= one.lastOffset());
    }
  }

  TopicReader(RunningBrokers brokers, String name, Wait wait) {
    this.brokers = brokers;
    this.name = name;
    this.wait = wait;
  }

  /** Continues each partition up to its last stable offset. */
  void readOn() throws NotYet, InterruptedException {
    Topic topic = brokers.find(name).orElse(null);
    if (topic == null) {
      throw new NotYet(brokers.unknownTopic(name));
    }
    if (!topic.id().equals(topicId)) {
      topicId = topic.id();
      positions.clear();
      verdicts.clear();
      heap.close();
      count = 0;
      bytes = 0;
    }
    for (int index = 0; index < topic.partitionCount(); index++) {
      RunningBrokers.Leader leader = brokers.leaderOf(topic, index);
      LogView view = leader.partition().offsets();
      if (index == positions.size()) {
        positions.add(new Position(index, view.highWatermark()));
      }
      readOn(leader, view, positions.get(index), Integer.MAX_VALUE);
    }
  }

  /** Whether a partition has neither a committed record nor an open transaction. */
  static boolean isEmpty(RunningBrokers brokers, Topic topic, int index, Wait wait)
      throws NotYet, InterruptedException {
    RunningBrokers.Leader leader = brokers.leaderOf(topic, index);
    LogView view = leader.partition().offsets();
    Position position = new Position(index, view.highWatermark());
    try (TopicReader reader = new TopicReader(brokers, topic.name(), wait)) {
      reader.readOn(leader, view, position, 1);
    }
    return position.records.isEmpty() && !position.isHeld;
  }

  private void readOn(RunningBrokers.Leader leader, LogView view, Position position, int enough)
      throws NotYet, InterruptedException {
    position.isHeld = view.stable() < view.highWatermark();
    position.next = Math.max(position.next, view.start());
    while (position.next < view.stable() && count < enough) {
      Chunk chunk = read(leader, position.next);
      if (chunk.batches.hasRemaining()) {
        heap.add(chunk.batches.capacity());
        synchronized (TestMemory.OF_JVM.decoding) {
          take(chunk, position, enough);
        }
        heap.add(-chunk.batches.capacity());
      } else {
        position.next = view.stable(); // Compaction has removed the last offsets.
      }
    }
  }

  private Chunk read(RunningBrokers.Leader leader, long offset)
      throws NotYet, InterruptedException {
    Partition partition = leader.partition();
    String what = "Reading %s-%d at offset %d".formatted(name, partition.index(), offset);
    boolean isRemote = partition.isRemote(offset);
    ReadUpTo bound = ReadUpTo.LAST_STABLE_OFFSET;
    CompletableFuture<Chunk> copied =
        leader
            .broker()
            .run(() ->
                (isRemote
                        ? partition.readRemote(offset, READ_BYTES, bound)
                        : CompletableFuture.completedFuture(
                            partition.read(offset, READ_BYTES, bound)))
                    .thenApply(Chunk::copyAndRelease));
    Chunk chunk = wait.result(what, copied);
    if (!partition.isStillLeader()) {
      throw new NotYet(what + " met a change of the leader.");
    } else if (isRemote && !chunk.batches.hasRemaining()) {
      throw new NotYet(what + " is over the quota or the memory limit of remote reads.");
    }
    return chunk;
  }

  private void take(Chunk chunk, Position position, int enough) {
    try (Codecs codecs = KafkaCodecs.create()) {
      RecordCursor cursor = new RecordCursor(codecs);
      for (int at = 0; at < chunk.batches.limit() && count < enough; ) {
        RecordBatch batch = validBatch(chunk.batches, at, position);
        if (batch.isControl() || chunk.isAborted(batch)) {
          position.aborted += batch.isControl() ? 0 : batch.recordCount();
          charge(0, batch.sizeBytes());
        } else {
          cursor.open(batch, UnpackLimits.DEFAULT);
          while (count < enough && cursor.next()) {
            if (cursor.offset() >= position.next) {
              charge(1, cursor.sizeBytes());
              heap.add((long) RECORD_BYTES + cursor.sizeBytes());
              position.records.add(copy(cursor, position.index));
            }
          }
        }
        position.next = batch.nextOffset();
        at += batch.sizeBytes();
      }
    }
  }

  private RecordBatch validBatch(ByteBuffer batches, int at, Position position) {
    if (batches.limit() - at >= RecordBatch.HEADER_BYTES) {
      RecordBatch batch = RecordBatch.at(batches, at);
      if (batch.magic() == RecordBatch.MAGIC
          && batch.isComplete()
          && batch.crc() == batch.computeCrc()) {
        return batch;
      }
    }
    throw new IllegalStateException(
        "Cannot read %s-%d at offset %d: the batch is corrupt, or in message format 0 or 1."
            .formatted(name, position.index, position.next));
  }

  private void charge(int records, int sizeBytes) {
    count += records;
    bytes += sizeBytes;
    if (count > MAX_RECORDS || bytes > MAX_BYTES) {
      throw new IllegalStateException(
          "The topic %s holds more than %s, which is the limit of one read. Use a consumer."
              .formatted(
                  name,
                  count > MAX_RECORDS
                      ? Plural.grouped(MAX_RECORDS, "record")
                      : (MAX_BYTES >> 20) + " MiB"));
    }
  }

  private StoredRecord copy(RecordCursor record, int partition) {
    List<StoredRecord.Header> headers = new ArrayList<>();
    for (HeaderCursor header = record.headers(); header.next(); ) {
      String key = header.keyText();
      heap.add((long) HEADER_BYTES + key.length()); // A character may take two bytes.
      headers.add(new StoredRecord.Header(key, copy(header.value())));
    }
    return new StoredRecord(
        name,
        partition,
        record.offset(),
        record.timestamp(),
        copy(record.key()),
        copy(record.value()),
        headers);
  }

  private static byte @Nullable [] copy(@Nullable ByteBuffer view) {
    if (view == null) {
      return null;
    }
    byte[] copied = new byte[view.remaining()];
    view.get(view.position(), copied);
    return copied;
  }

  /** Whether an open transaction still hides offsets that existed at the first read. */
  boolean isHeld() {
    return positions.stream().anyMatch(one -> one.next < one.firstEnd);
  }

  List<StoredRecord> records() {
    return positions.stream().flatMap(one -> one.records.stream()).toList();
  }

  /** Tests each record once, so the condition must be the same in all calls. */
  List<StoredRecord> matching(Predicate<StoredRecord> condition) {
    return records().stream()
        .filter(one -> verdicts.computeIfAbsent(one, condition::test))
        .toList();
  }

  /** What the topic holds, and what a test may have expected to count. */
  String describe(int matching) {
    List<String> lines = new ArrayList<>();
    lines.add(
        "It has "
            + Plural.grouped(count, "committed record")
            + (matching < count ? ", with " + matching + " matching" : "")
            + (count == 0 ? "." : ":"));
    records().stream()
        .limit(SHOWN_LINES)
        .forEach(one ->
            lines.add(
                "  " + Escape.of(one.start(SHOWN_CHARS).toString(), SHOWN_CHARS, at -> false)));
    if (count > SHOWN_LINES) {
      lines.add("  and " + (count - SHOWN_LINES) + " more");
    }
    long aborted = positions.stream().mapToLong(one -> one.aborted).sum();
    if (aborted > 0) {
      lines.add("It also has " + Plural.grouped(aborted, "aborted record") + ".");
    }
    positions.stream()
        .filter(one -> one.isHeld)
        .limit(SHOWN_LINES)
        .forEach(one ->
            lines.add(
                "An open transaction hides the records of %s-%d from offset %d on."
                    .formatted(name, one.index, one.next)));
    return String.join("\n", lines);
  }

  /** Frees the budget of its records. */
  @Override
  public void close() {
    heap.close();
  }
}
