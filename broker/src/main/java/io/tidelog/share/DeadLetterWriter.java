package io.tidelog.share;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidelog.config.Printable;
import io.tidelog.coordinator.share.ShareGroupSettings;
import io.tidelog.coordinator.share.ShareServices.DeadLetterTopic;
import io.tidelog.record.InvalidBatchException;
import io.tidelog.record.RecordBatch;
import io.tidelog.record.RecordCursor;
import io.tidelog.record.UnpackLimits;
import io.tidelog.record.compress.KafkaCodecs;
import io.tidelog.replica.Partition;
import io.tidelog.share.InFlightRecords.Letters;
import io.tidelog.storage.view.LogSlice;
import io.tidelog.storage.view.ReadUpTo;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.record.internal.DefaultRecord;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One attempt to write one batch of dead letters, in Kafka's format (KIP-1191). */
final class DeadLetterWriter {
  static final int MAX_LETTERS = 1000;

  private static final Logger LOG = LoggerFactory.getLogger(DeadLetterWriter.class);
  private static final int BATCH_BYTES = 1 << 20;
  private static final UnpackLimits UNPACK_LIMITS =
      new UnpackLimits(
          (int) Math.min(UnpackLimits.DEFAULT.memoryBytes(), Runtime.getRuntime().maxMemory() / 8),
          UnpackLimits.DEFAULT.batchBytes());
  private static final String REJECTED = "Offset rejected by client.";
  private static final String EXHAUSTED = "Offset delivery count exceeded the threshold.";

  private final ShareHost host;
  private final String group;
  private final Partition source;
  private final List<Letters> due;
  private final long timestampMs;
  private final List<SimpleRecord> records = new ArrayList<>();
  private DeadLetterTopic topic;
  private int sizeBytes = RecordBatch.HEADER_BYTES;

  /** The next letter: its index in {@link #due}, and its offset. */
  private int index;

  private long offset;
  private boolean isFull;

  /** Why a letter lacks its key and value; null if none does. */
  private String omission;

  DeadLetterWriter(ShareHost host, String group, Partition source, List<Letters> due) {
    this.host = host;
    this.group = group;
    this.source = source;
    this.due = due;
    this.offset = due.get(0).first();
    this.timestampMs = host.around().clock().millis();
  }

  /** Completes with the offset up to which the letters are written: at least the first one's. */
  CompletableFuture<Long> write(ShareGroupSettings settings) {
    if (settings.deadLetterTopic().isEmpty()) {
      return CompletableFuture.completedFuture(Long.MAX_VALUE); // The group wants none any more.
    }
    Executor background = host.around().scheduler()::execute;
    return host.services()
        .deadLetterTopic(settings.deadLetterTopic())
        .thenComposeAsync(
            found -> {
              topic = found;
              return settings.copiesDeadLetters() ? addCopies(background) : addBare(Long.MAX_VALUE);
            },
            background)
        .thenCompose(added ->
            host.services()
                .appendDeadLetters(
                    new TopicPartition(topic.name(), source.index() % topic.partitions()),
                    MemoryRecords.withRecords(
                        Compression.NONE, records.toArray(SimpleRecord[]::new))))
        .thenApply(appended -> finish());
  }

  private long finish() {
    host.counters().deadLetters.add(records.size());
    if (omission != null) {
      LOG.warn(
          "Share group {} wrote dead letters of {} without their keys and values: {}",
          Printable.of(group),
          source.topicPartition(),
          omission);
    }
    return offset - 1;
  }

  private CompletableFuture<Void> addCopies(Executor background) {
    long logStart = source.offsets().start();
    if (offset < logStart || offset >= source.offsets().end()) {
      omission = "offset " + offset + " is no longer in the log";
      return addBare(offset < logStart ? logStart : Long.MAX_VALUE);
    }
    if (source.isRemote(offset)) {
      return source
          .readRemote(offset, BATCH_BYTES, ReadUpTo.HIGH_WATERMARK)
          .thenComposeAsync(this::addCopies, background);
    }
    try {
      LogSlice slice = source.read(offset, BATCH_BYTES, ReadUpTo.LOG_END);
      return slice.sizeBytes() == 0 ? addBare(offset + 1) : addCopies(slice);
    } catch (IOException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  private CompletableFuture<Void> addCopies(LogSlice slice) {
    try (KafkaCodecs codecs = KafkaCodecs.create()) {
      ByteBuffer bytes = ByteBuffer.allocate(slice.sizeBytes());
      if (slice.sizeBytes() == 0 || slice.read(bytes, 0) < slice.sizeBytes()) {
        throw new EOFException(
            "Could not read offset " + offset + " of " + source.topicPartition());
      }
      RecordCursor cursor = new RecordCursor(codecs);
      for (int position = 0; position < slice.sizeBytes() && !isFull; ) {
        RecordBatch batch = RecordBatch.at(bytes, position);
        if (batch.lastOffset() >= offset && !batch.isControl()) {
          addCopies(batch, cursor);
        }
        addBareBelow(batch.nextOffset());
        position += batch.sizeBytes();
      }
      return CompletableFuture.completedFuture(null);
    } catch (IOException e) {
      return CompletableFuture.failedFuture(e);
    } finally {
      slice.release();
    }
  }

  private void addCopies(RecordBatch batch, RecordCursor cursor) {
    try {
      cursor.open(batch, UNPACK_LIMITS);
      while (!isFull && cursor.next()) {
        addBareBelow(cursor.offset()); // Compaction has removed these.
        if (!isFull && cursor.offset() == offset) {
          add(cursor.key(), cursor.value());
        }
      }
    } catch (InvalidBatchException unreadable) {
      omission = unreadable.getMessage();
    }
  }

  private CompletableFuture<Void> addBare(long end) {
    addBareBelow(end);
    return CompletableFuture.completedFuture(null);
  }

  private void addBareBelow(long end) {
    while (!isFull && offset < end) {
      add(null, null);
    }
  }

  private void add(ByteBuffer key, ByteBuffer value) {
    Header[] headers = headers(due.get(index));
    int total = sizeBytes + DefaultRecord.sizeInBytes(records.size(), 0, key, value, headers);
    if (!records.isEmpty() && total > Math.min(BATCH_BYTES, topic.maxMessageBytes())) {
      isFull = true;
    } else if (total > topic.maxMessageBytes() && (key != null || value != null)) {
      omission = "offset " + offset + " exceeds max.message.bytes of " + topic.name();
      add(null, null);
    } else {
      records.add(
          new SimpleRecord(
              timestampMs, Utils.toNullableArray(key), Utils.toNullableArray(value), headers));
      sizeBytes = total;
      if (offset++ == due.get(index).last()) {
        isFull = ++index == due.size();
        offset = isFull ? offset : due.get(index).first();
      }
    }
  }

  private Header[] headers(Letters letters) {
    return new Header[] {
      header("topic", source.topicPartition().topic()),
      header("partition", source.index()),
      header("offset", offset),
      header("group", group),
      header("delivery.count", letters.deliveryCount()),
      header("message", letters.isRejected() ? REJECTED : EXHAUSTED)
    };
  }

  private static Header header(String name, Object value) {
    return new RecordHeader("__dlq.errors." + name, value.toString().getBytes(UTF_8));
  }
}
