package io.tidelog.record;

/**
 * A validated batch, which only needs its base offset and leader epoch set.
 *
 * @param batch the received batch, or one rebuilt in the validator's buffer. If its records were
 *     validated, their offset deltas are 0, 1, 2 …
 * @param maxTimestamp largest timestamp, in milliseconds, -1 if no record has one
 * @param recordCount records in the batch
 */
public record ValidBatch(RecordBatch batch, long maxTimestamp, int recordCount) {}
