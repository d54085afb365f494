package io.tidelog.storage.append;

import io.tidelog.record.Codecs;
import io.tidelog.record.Compression;
import io.tidelog.record.InvalidBatchException;
import io.tidelog.record.InvalidBatchException.Reason;
import io.tidelog.record.RecordBatch;
import io.tidelog.record.RecordCursor;
import io.tidelog.record.TimestampType;
import io.tidelog.record.Varint;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.view.OffsetAtTime;
import java.nio.ByteBuffer;

/**
 * Reads the timestamps of a batch's records. A topic that validates only headers may hold
 * unreadable records; the batch header's values are used for those. Not thread-safe.
 */
public final class BatchTimes {
  /** A batch header plus the maximum size of a record's length, attributes and two deltas. */
  private static final int HEAD_BYTES = RecordBatch.HEADER_BYTES + 5 + 1 + 10 + 5;

  private final RecordCursor records;

  BatchTimes(Codecs codecs) {
    this.records = new RecordCursor(codecs);
  }

  /**
   * Finds the first record at or after both an offset and a timestamp, or returns {@code NONE}. If
   * the records are unreadable, returns the first offset that the header allows.
   */
  public OffsetAtTime first(RecordBatch batch, long timestampMs, long from) {
    try {
      records.open(batch, LogSettings.MOST_UNPACKED);
      while (next(batch)) {
        if (records.timestamp() >= timestampMs && records.offset() >= from) {
          return new OffsetAtTime(records.offset(), records.timestamp(), batch.leaderEpoch());
        }
      }
      return OffsetAtTime.NONE;
    } catch (InvalidBatchException malformed) {
      return ofHeader(batch, from);
    }
  }

  /**
   * Like {@link #first}, using only the first bytes of a batch with a valid header. Returns null if
   * more of the batch must be read.
   *
   * @param head a buffer that starts with the header, possibly followed by more bytes
   */
  public static OffsetAtTime firstByHead(RecordBatch head, long timestampMs, long from) {
    if (head.baseOffset() < from || head.recordCount() != head.lastOffsetDelta() + 1) {
      return null;
    }
    if (head.timestampType() == TimestampType.LOG_APPEND_TIME) {
      return ofHeader(head, from); // all records have that time
    }
    ByteBuffer record = head.buffer().duplicate();
    if (head.compression() != Compression.NONE || record.limit() < HEAD_BYTES) {
      return null;
    }
    record.position(RecordBatch.HEADER_BYTES);
    try {
      Varint.readInt(record);
      record.get(); // attributes
      long timestamp = head.baseTimestamp() + Varint.readLong(record);
      return Varint.readInt(record) == 0
              && timestamp >= timestampMs
              && timestamp <= head.maxTimestamp()
          ? new OffsetAtTime(head.baseOffset(), timestamp, head.leaderEpoch())
          : null;
    } catch (InvalidBatchException malformed) {
      return null;
    }
  }

  /** Estimates the result from the header: the first allowed offset and the largest timestamp. */
  public static OffsetAtTime ofHeader(RecordBatch batch, long from) {
    return new OffsetAtTime(
        Math.max(from, batch.baseOffset()), batch.maxTimestamp(), batch.leaderEpoch());
  }

  /** The largest timestamp of the records at or after an offset, ms, or -1. */
  public long largest(RecordBatch batch, long from) {
    long largest = RecordBatch.NO_TIMESTAMP;
    try {
      records.open(batch, LogSettings.MOST_UNPACKED);
      while (next(batch)) {
        largest = records.offset() >= from ? Math.max(largest, records.timestamp()) : largest;
      }
      return largest;
    } catch (InvalidBatchException malformed) {
      return batch.maxTimestamp();
    }
  }

  private boolean next(RecordBatch batch) {
    boolean isThere = records.next();
    if (isThere
        && (records.offset() < batch.baseOffset() || records.offset() > batch.lastOffset())) {
      throw new InvalidBatchException(
          Reason.INVALID_RECORD,
          "offset " + records.offset() + " is outside the offset range of its batch");
    }
    return isThere;
  }
}
