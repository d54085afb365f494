package io.tidelog.segment;

/**
 * An aborted transaction, whose records read_committed consumers must skip.
 *
 * @param producerId the transaction's producer
 * @param firstOffset the offset of its first record
 * @param lastOffset the offset of its abort marker
 * @param lastStableOffset the last stable offset after the marker was written
 */
public record AbortedTransaction(
    long producerId, long firstOffset, long lastOffset, long lastStableOffset) {}
