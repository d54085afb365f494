package io.tidelog.storage.append;

import io.tidelog.record.RecordBatch;
import io.tidelog.storage.producer.WrittenBatch;

/**
 * The result of an append.
 *
 * @param baseOffset offset of the first record
 * @param lastOffset offset of the last record
 * @param logAppendTimeMs the log append time, or -1 if the log uses create time. For a duplicate it
 *     is the batch's largest timestamp, as in Kafka.
 * @param logStartOffset the log start offset at the time of the append
 * @param duplicate whether the batch is an idempotent producer's retry, so that nothing was written
 */
public record Appended(
    long baseOffset,
    long lastOffset,
    long logAppendTimeMs,
    long logStartOffset,
    boolean duplicate) {

  /** The result for a newly written batch. */
  public static Appended now(RecordBatch batch, long logStartOffset) {
    long appendTimeMs =
        switch (batch.timestampType()) {
          case CREATE_TIME -> RecordBatch.NO_TIMESTAMP;
          case LOG_APPEND_TIME -> batch.maxTimestamp();
        };
    return new Appended(
        batch.baseOffset(), batch.lastOffset(), appendTimeMs, logStartOffset, false);
  }

  /** The result for a duplicate batch: the offsets of the original. */
  public static Appended again(WrittenBatch there, long logStartOffset) {
    return new Appended(
        there.baseOffset(), there.lastOffset(), there.timestampMs(), logStartOffset, true);
  }
}
