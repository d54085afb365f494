package io.tidelog.storage.txn;

import io.tidelog.record.RecordBatch;
import java.nio.ByteBuffer;

/**
 * The batch that stands for offsets that were given up. It has no records, no producer and no
 * timestamp. Unlike a gap, it is replicated like any batch, so every replica can tell it from a
 * loss.
 */
public final class Filler {
  private Filler() {}

  /** Covers the offsets in {@code [from, to)}, which are at most 2<sup>31</sup>. */
  public static RecordBatch of(long from, long to, int leaderEpoch) {
    ByteBuffer bytes =
        ByteBuffer.allocate(RecordBatch.HEADER_BYTES)
            .putLong(RecordBatch.BASE_OFFSET_AT, from)
            .putInt(
                RecordBatch.BATCH_LENGTH_AT,
                RecordBatch.HEADER_BYTES - RecordBatch.LOG_OVERHEAD_BYTES)
            .putInt(RecordBatch.PARTITION_LEADER_EPOCH_AT, leaderEpoch)
            .put(RecordBatch.MAGIC_AT, RecordBatch.MAGIC)
            .putInt(RecordBatch.LAST_OFFSET_DELTA_AT, Math.toIntExact(to - from - 1))
            .putLong(RecordBatch.BASE_TIMESTAMP_AT, RecordBatch.NO_TIMESTAMP)
            .putLong(RecordBatch.MAX_TIMESTAMP_AT, RecordBatch.NO_TIMESTAMP)
            .putLong(RecordBatch.PRODUCER_ID_AT, RecordBatch.NO_PRODUCER_ID)
            .putShort(RecordBatch.PRODUCER_EPOCH_AT, RecordBatch.NO_PRODUCER_EPOCH)
            .putInt(RecordBatch.BASE_SEQUENCE_AT, RecordBatch.NO_SEQUENCE);
    RecordBatch batch = RecordBatch.at(bytes, 0);
    bytes.putInt(RecordBatch.CRC_AT, (int) batch.computeCrc());
    return batch;
  }

  /** The empty batches that compaction leaves keep their timestamp. */
  public static boolean is(RecordBatch batch) {
    return batch.recordCount() == 0
        && !batch.hasProducerId()
        && batch.maxTimestamp() == RecordBatch.NO_TIMESTAMP;
  }

  /** Whether compaction has removed no record from a batch. */
  public static boolean isComplete(RecordBatch batch) {
    return batch.recordCount() == batch.lastOffsetDelta() + 1L || is(batch);
  }
}
