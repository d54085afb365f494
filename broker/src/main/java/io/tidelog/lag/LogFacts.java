package io.tidelog.lag;

import org.jspecify.annotations.Nullable;

/**
 * What a partition holds from a committed offset on.
 *
 * @param end the high watermark
 * @param next the first offset that may have a record. Markers, aborted records and compacted
 *     offsets are skipped, so it is the end if only those remain.
 * @param ageMs how long that record has waited; 0 if there is none, and null if it is unknown
 * @param openMs how long the transaction at the last stable offset has at least been open; null if
 *     none is open, or if that is unknown
 * @param damage why that record cannot be read, as the rest of a sentence about the partition
 * @param retentionLeftMs until that record is older than retention.ms; null without that limit
 * @param retentionLeftOffsets how much the lag may grow within retention.bytes; null without it
 */
public record LogFacts(
    long start,
    long stable,
    long end,
    long next,
    @Nullable Long ageMs,
    @Nullable Long openMs,
    @Nullable String damage,
    @Nullable Long retentionLeftMs,
    @Nullable Long retentionLeftOffsets) {}
