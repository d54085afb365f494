package io.tidelog.storage.producer;

/**
 * A transaction whose marker was written.
 *
 * @param producerId its producer
 * @param firstOffset the offset of its first record
 * @param markerOffset the offset of its marker
 * @param lastStableOffset the offset below which every transaction had ended at that point
 */
public record EndedTransaction(
    long producerId, long firstOffset, long markerOffset, long lastStableOffset) {}
