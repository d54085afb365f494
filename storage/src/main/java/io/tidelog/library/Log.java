package io.tidelog.library;

import io.tidelog.log.AppendSource;
import io.tidelog.log.Appended;
import io.tidelog.log.LogClosedException;
import io.tidelog.log.LogView;
import io.tidelog.log.OffsetAtTime;
import io.tidelog.log.PartitionLog;
import io.tidelog.log.ReadUpTo;
import io.tidelog.record.Codecs;
import io.tidelog.record.InvalidBatchException;
import io.tidelog.record.RecordBatch;
import io.tidelog.record.RecordBatchWriter;
import io.tidelog.record.compress.KafkaCodecs;
import io.tidelog.store.LogStore;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;

/**
 * An append-only sequence of records, each at its own offset. Thread-safe. After its directory is
 * closed, appends and reads throw {@link IllegalStateException}.
 */
public final class Log {
  /** The largest encoded size of the records of one append: 64 MiB. */
  public static final int MAX_APPEND_BYTES = 64 << 20;

  private final PartitionLog log;
  private final LogStore store;
  private final InstantSource clock;
  private final OffsetWaiter waiter;

  private Log(PartitionLog log, LogStore store, InstantSource clock, OffsetWaiter waiter) {
    this.log = log;
    this.store = store;
    this.clock = clock;
    this.waiter = waiter;
  }

  static Log over(PartitionLog log, LogStore store, InstantSource clock) {
    OffsetWaiter waiter = new OffsetWaiter(log);
    log.addListener(waiter);
    return new Log(log, store, clock, waiter);
  }

  /** The name, which is the topic's name for a broker. */
  public String name() {
    return log.topicPartition().topic();
  }

  /** The partition: 0 for a log that the library created. */
  public int partition() {
    return log.topicPartition().partition();
  }

  /** The lowest offset that can be read. */
  public long startOffset() {
    return log.view().localStart();
  }

  /** The offset after the last record that can be read. */
  public long endOffset() {
    return log.view().stable();
  }

  /** Appends a record with a key and a value in UTF-8, which may be null. Returns its offset. */
  public long append(String key, String value) throws IOException {
    return append(NewRecord.of(key, value));
  }

  /** Appends a record. The key and the value may be null. Returns its offset. */
  public long append(byte[] key, byte[] value) throws IOException {
    return append(NewRecord.of(key, value));
  }

  /** Like {@link #appendAll} with one record. */
  public long append(NewRecord record) throws IOException {
    return appendAll(List.of(record));
  }

  /**
   * Appends records at consecutive offsets. A crash keeps all or none of them. When this returns,
   * readers see them and they are as durable as was requested in {@link LogDirectory#open}.
   *
   * @return the offset of the first record
   * @throws IllegalArgumentException if there is no record, the records exceed {@link
   *     #MAX_APPEND_BYTES}, or a timestamp is more than an hour ahead; nothing was written
   * @throws IOException if the disk is full or fails, or the thread is interrupted while it waits
   *     for the fsync. Except on a full disk, the records may still be in the log.
   */
  public long appendAll(List<NewRecord> records) throws IOException {
    ByteBuffer batch = encode(records);
    requireNoOpenTransaction();
    try {
      // The epoch must not exceed the broker's, and the library does not know that one.
      Appended appended = log.append(batch, Math.max(0, log.latestEpoch()), AppendSource.CLIENT);
      while (!waiter.awaitBeyond(appended.lastOffset(), Long.MAX_VALUE)) {
        // The wait ends with the fsync, or with an exception.
      }
      return appended.baseOffset();
    } catch (InvalidBatchException e) {
      throw new IllegalArgumentException("Cannot append to " + this + ": " + e.getMessage(), e);
    } catch (LogClosedException e) {
      throw failure(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException(
          "Interrupted before the fsync of " + this + ". The records are written but not durable.");
    }
  }

  private ByteBuffer encode(List<NewRecord> records) {
    if (records.isEmpty()) {
      throw new IllegalArgumentException("Cannot append to " + this + ": the list is empty.");
    }
    long nowMs = clock.millis();
    try (Codecs codecs = KafkaCodecs.create()) {
      RecordBatchWriter writer = new RecordBatchWriter(codecs);
      for (NewRecord record : records) {
        if (writer.unpackedBytes() + record.payloadBytes() > MAX_APPEND_BYTES) {
          throw new IllegalArgumentException(
              "Cannot append to %s: the records exceed %d bytes."
                  .formatted(this, MAX_APPEND_BYTES));
        }
        record.appendTo(writer, nowMs);
      }
      RecordBatch batch = writer.finish();
      return batch.buffer().slice(batch.position(), batch.sizeBytes());
    }
  }

  /** Only a broker can end a transaction, and no reader gets past an open one. */
  private void requireNoOpenTransaction() throws IOException {
    LogView view = log.view();
    if (view.stable() < view.highWatermark()) {
      throw new IOException(
          "Cannot append to %s: a Kafka producer left a transaction open at offset %d. Run tidelog serve until the transaction ends or times out."
              .formatted(this, view.stable()));
    }
  }

  /**
   * Returns a reader that begins at an offset, or at {@link #startOffset} if that is higher.
   *
   * @throws IllegalArgumentException if the offset is negative or beyond the end of the log
   */
  public RecordReader readFrom(long offset) {
    checkOffset(offset, log.view().end());
    return new RecordReader(log, waiter, offset);
  }

  /**
   * Returns a reader that begins at the first record whose timestamp is at or after a time, or at
   * {@link #endOffset} if there is none.
   */
  public RecordReader readFrom(Instant time) throws IOException {
    long end = endOffset();
    try {
      OffsetAtTime found = log.offsetAtTime(epochMs(time), ReadUpTo.LAST_STABLE_OFFSET);
      return readFrom(found.offset() < 0 ? end : found.offset());
    } catch (LogClosedException e) {
      throw failure(e);
    }
  }

  /** Saturates, so that Instant.MIN and Instant.MAX work. */
  private static long epochMs(Instant time) {
    if (time.isBefore(Instant.EPOCH)) {
      return 0;
    }
    return time.isAfter(Instant.ofEpochMilli(Long.MAX_VALUE))
        ? Long.MAX_VALUE
        : time.toEpochMilli();
  }

  /** Makes all records so far durable. Only {@code PAGE_CACHE} durability needs this. */
  public void flush() throws IOException {
    try {
      log.flush();
    } catch (LogClosedException e) {
      throw failure(e);
    }
  }

  /**
   * Durably deletes the records below an offset. Disk space is freed in whole segments.
   *
   * @throws IllegalArgumentException if the offset is negative or beyond {@link #endOffset}
   */
  public void deleteBefore(long offset) throws IOException {
    checkOffset(offset, endOffset());
    try {
      log.advanceStart(offset);
    } catch (LogClosedException e) {
      throw failure(e);
    }
    store.enforceRetention();
  }

  private void checkOffset(long offset, long end) {
    if (offset < 0 || offset > end) {
      throw new IllegalArgumentException(
          "Invalid offset %d for %s: expected 0 to %d.".formatted(offset, this, end));
    }
  }

  /** The disk failure that closed a log. Throws IllegalStateException if the user closed it. */
  static IOException failure(LogClosedException closed) {
    if (closed.getCause() == null) {
      throw new IllegalStateException(closed.getMessage(), closed);
    }
    return new IOException(closed.getMessage(), closed.getCause());
  }

  @Override
  public String toString() {
    return log.topicPartition().toString();
  }

  /** Whether a reader waits for a record, or an append for its fsync. */
  boolean hasWaiter() {
    return waiter.hasWaiter();
  }
}
