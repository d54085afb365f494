package io.tidelog.lag;

import io.tidelog.record.RecordBatch;
import io.tidelog.replica.Partition;
import io.tidelog.storage.producer.EndTransactionMarker.Outcome;
import io.tidelog.storage.scan.CorruptLogException;
import io.tidelog.storage.view.LogSlice;
import io.tidelog.storage.view.ReadUpTo;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.utils.internals.BufferSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The first record that a consumer would get from an offset on.
 *
 * @param offset the high watermark if there is none
 * @param timestampMs null if there is no record, or if it was not read
 */
record FirstRecord(long offset, @Nullable Long timestampMs, boolean isCorrupt) {
  private static final int MAX_BATCHES = 200;
  private static final int MAX_BATCH_BYTES = 2 << 20;

  /**
   * Reads the local log. It takes an offset in the remote store for a record.
   *
   * @param checksCrc whether to read the whole batch, and not only its header
   */
  static FirstRecord from(Partition leader, long from, boolean checksCrc) throws IOException {
    long end = leader.offsets().highWatermark();
    long offset = from;
    for (int i = 0; i < MAX_BATCHES && offset < end && !leader.isRemote(offset); i++) {
      LogSlice slice = LogSlice.EMPTY;
      try {
        slice = leader.read(offset, 1, ReadUpTo.HIGH_WATERMARK);
        if (slice.sizeBytes() == 0) {
          return new FirstRecord(end, null, false);
        }
        RecordBatch batch = RecordBatch.at(copy(slice, RecordBatch.HEADER_BYTES), 0);
        boolean fits = slice.sizeBytes() <= MAX_BATCH_BYTES;
        offset = Math.max(offset, batch.baseOffset());
        if (checksCrc && fits && isCorrupt(slice)) {
          return new FirstRecord(offset, null, true);
        }
        boolean mayEndEarly =
            offset > batch.baseOffset() && batch.recordCount() <= batch.lastOffsetDelta();
        if (isDelivered(leader, batch) && !(mayEndEarly && fits && endsBefore(slice, offset))) {
          long timestampMs = batch.maxTimestamp();
          return new FirstRecord(offset, timestampMs < 0 ? null : Long.valueOf(timestampMs), false);
        }
        offset = batch.nextOffset();
      } catch (CorruptLogException corrupt) {
        return new FirstRecord(offset, null, true);
      } finally {
        slice.release();
      }
    }
    return new FirstRecord(Math.min(offset, end), null, false);
  }

  private static boolean isDelivered(Partition leader, RecordBatch batch) throws IOException {
    return !batch.isControl()
        && batch.recordCount() > 0
        && !(batch.isTransactional()
            && leader
                .transactionOutcome(batch.producerId(), batch.lastOffset())
                .equals(Optional.of(Outcome.ABORT)));
  }

  private static boolean isCorrupt(LogSlice slice) throws IOException {
    RecordBatch batch = RecordBatch.at(copy(slice, slice.sizeBytes()), 0);
    return batch.crc() != batch.computeCrc();
  }

  /** Compaction keeps the last offset of a batch when it removes the last records. */
  private static boolean endsBefore(LogSlice slice, long offset) throws IOException {
    var batch =
        MemoryRecords.readableRecords(copy(slice, slice.sizeBytes())).batches().iterator().next();
    try (var records = batch.skipKeyValueIterator(BufferSupplier.NO_CACHING)) {
      while (records.hasNext()) {
        if (records.next().offset() >= offset) {
          return false;
        }
      }
    }
    return true;
  }

  private static ByteBuffer copy(LogSlice slice, int sizeBytes) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(sizeBytes);
    slice.read(bytes, 0);
    return bytes.flip();
  }
}
