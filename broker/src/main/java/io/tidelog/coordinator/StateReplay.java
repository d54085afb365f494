package io.tidelog.coordinator;

import io.tidelog.replica.Partition;
import io.tidelog.storage.view.LogSlice;
import io.tidelog.storage.view.LogView;
import io.tidelog.storage.view.ReadUpTo;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.BooleanSupplier;
import java.util.function.ObjLongConsumer;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.requests.TransactionResult;
import org.apache.kafka.coordinator.common.runtime.CoordinatorLoader.LoadSummary;
import org.apache.kafka.coordinator.common.runtime.CoordinatorPlayback;
import org.apache.kafka.coordinator.common.runtime.Deserializer;
import org.apache.kafka.coordinator.common.runtime.Deserializer.UnknownRecordTypeException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replays one log into a coordinator's state. It stops at a lost range until that is restored or
 * given up, because skipping it would move committed offsets back. Used once, by one thread.
 *
 * <p>The coordinator keeps a snapshot of every state between the committed and the written offset.
 * To bound the heap, the replay commits every {@value #COMMIT_INTERVAL} offsets and at the high
 * watermark.
 *
 * @param <U> the coordinator's record type
 */
public final class StateReplay<U> {
  private static final Logger LOG = LoggerFactory.getLogger(StateReplay.class);
  private static final long COMMIT_INTERVAL = 16_384;
  private static final int READ_BYTES = 1 << 20;

  private final Partition partition;
  private final CoordinatorPlayback<U> playback;
  private final Deserializer<U> records;
  private final int bufferBytes;
  private final MissingMarkers missing;
  private ByteBuffer buffer = ByteBuffer.allocate(0);
  private long readFrom;
  private long written;
  private long committed;
  private long recordCount;
  private long sizeBytes;
  private boolean hasPassedFiller;
  private boolean isReading;

  StateReplay(
      Partition partition,
      CoordinatorPlayback<U> playback,
      Deserializer<U> records,
      int bufferBytes) {
    this.partition = partition;
    this.playback = playback;
    this.records = records;
    this.bufferBytes = bufferBytes;
    this.missing = new MissingMarkers(partition, playback);
  }

  /**
   * Replays the whole log. Returns false if {@code wanted} turned false before the end.
   *
   * @throws IllegalStateException if a record is unreadable; the message names its log and offset
   */
  boolean run(BooleanSupplier wanted) throws IOException {
    return run(partition.offsets().start(), wanted);
  }

  /**
   * Passes each record of a log and its offset to a reader, starting at an offset.
   *
   * @return whether it has passed offsets that were given up
   */
  public static <U> boolean read(
      Partition partition, long from, Deserializer<U> records, ObjLongConsumer<U> reader)
      throws IOException {
    CoordinatorPlayback<U> playback =
        new CoordinatorPlayback<>() {
          @Override
          public void replay(long offset, long producerId, short producerEpoch, U record) {
            reader.accept(record, offset);
          }

          @Override
          public void replayEndTransactionMarker(long id, short epoch, TransactionResult result) {}

          @Override
          public void updateLastWrittenOffset(long offset) {}

          @Override
          public void updateLastCommittedOffset(long offset) {}
        };
    StateReplay<U> replay = new StateReplay<>(partition, playback, records, READ_BYTES);
    if (!replay.run(from, () -> !partition.isFenced()) || partition.isFenced()) {
      throw Errors.NOT_COORDINATOR.exception();
    }
    return replay.hasPassedFiller;
  }

  private boolean run(long from, BooleanSupplier wanted) throws IOException {
    long offset = from;
    readFrom = from;
    partition.requireEnd();
    for (long end = partition.offsets().end(); offset < end; end = partition.offsets().end()) {
      if (!wanted.getAsBoolean()) {
        return false;
      }
      offset = replayFrom(offset, end);
    }
    // A log may end after its last record, and the next append goes there.
    if (offset > written) {
      missing.finish();
      reached(offset);
    }
    return true;
  }

  /** Replays the next batches. Returns the offset after them. */
  private long replayFrom(long from, long end) throws IOException {
    readFrom = from;
    isReading = true;
    MemoryRecords read = read(from);
    isReading = false;
    long offset = from;
    for (RecordBatch batch : read.batches()) {
      missing.before(batch);
      replay(batch);
      offset = batch.nextOffset();
      if (offset == end) {
        missing.finish();
      }
      reached(offset);
    }
    return read.sizeInBytes() == 0 ? end : offset;
  }

  /** Whether {@link #run} threw in a read of the log, for example at a file that was deleted. */
  boolean hasFailedToRead() {
    return isReading;
  }

  /** Repeats the last read of a {@link #run} that threw. */
  boolean isStillUnreadable() {
    try {
      partition.requireEnd();
      read(Math.max(readFrom, partition.offsets().start()));
      return false;
    } catch (IOException | RuntimeException _) {
      return true;
    }
  }

  private MemoryRecords read(long offset) throws IOException {
    LogSlice slice = partition.read(offset, bufferBytes, ReadUpTo.LOG_END);
    try {
      if (buffer.capacity() < slice.sizeBytes()) {
        buffer = ByteBuffer.allocate(slice.sizeBytes());
      }
      buffer.clear().limit(slice.sizeBytes());
      slice.read(buffer, 0);
      sizeBytes += slice.sizeBytes();
      return MemoryRecords.readableRecords(buffer.flip());
    } finally {
      slice.release();
    }
  }

  private void replay(RecordBatch batch) {
    hasPassedFiller |=
        batch.maxTimestamp() == RecordBatch.NO_TIMESTAMP
            && !batch.hasProducerId()
            && !batch.iterator().hasNext();
    for (Record entry : batch) {
      recordCount++;
      try {
        if (batch.isControlBatch()) {
          replayMarker(batch, ControlRecordType.parse(entry.key()));
        } else {
          playback.replay(
              entry.offset(),
              batch.producerId(),
              batch.producerEpoch(),
              records.deserialize(entry.key(), entry.value()));
        }
      } catch (UnknownRecordTypeException e) {
        LOG.warn(
            "{} at offset {}: skipped a record of unknown type {}",
            partition.topicPartition(),
            entry.offset(),
            e.unknownType());
      } catch (RuntimeException e) {
        throw new IllegalStateException(
            "%s at offset %d: the coordinator cannot replay the record: %s"
                .formatted(partition.topicPartition(), entry.offset(), e.getMessage()),
            e);
      }
    }
  }

  private void replayMarker(RecordBatch batch, ControlRecordType marker) {
    if (marker == ControlRecordType.COMMIT || marker == ControlRecordType.ABORT) {
      playback.replayEndTransactionMarker(
          batch.producerId(),
          batch.producerEpoch(),
          marker == ControlRecordType.COMMIT ? TransactionResult.COMMIT : TransactionResult.ABORT);
    }
  }

  /**
   * Reports that all records below {@code offset} are replayed. Never commits past the high
   * watermark.
   */
  private void reached(long offset) {
    LogView view = partition.offsets();
    boolean commit =
        offset == view.highWatermark()
            || (offset < view.highWatermark() && offset - committed >= COMMIT_INTERVAL);
    if (commit || offset > view.highWatermark()) {
      playback.updateLastWrittenOffset(offset);
      written = offset;
    }
    if (commit) {
      playback.updateLastCommittedOffset(offset);
      committed = offset;
    }
  }

  /** The statistics of the load; the times are in milliseconds since the epoch. */
  LoadSummary summary(long askedMs, long startMs, long endMs) {
    return new LoadSummary(startMs, endMs, startMs - askedMs, recordCount, sizeBytes);
  }
}
