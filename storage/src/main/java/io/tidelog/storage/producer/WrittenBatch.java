package io.tidelog.storage.producer;

/**
 * The original batch that a duplicate matches.
 *
 * @param baseOffset offset of its first record
 * @param lastOffset offset of its last record
 * @param timestampMs its largest timestamp
 */
public record WrittenBatch(long baseOffset, long lastOffset, long timestampMs) {}
