package io.tidelog.share;

/**
 * What a member asks of one share partition.
 *
 * @param maxRecords at least 1
 * @param batchSize new records are grouped into ranges of at least this size
 * @param isRecordLimit whether {@code maxRecords} is strict; otherwise batches are acquired whole
 */
public record Demand(String member, int maxRecords, int batchSize, boolean isRecordLimit) {}
