package io.tidelog.storage.journal;

import org.jspecify.annotations.NullMarked;

/**
 * What the journal of a data directory has done since startup.
 *
 * @param rounds its syncs that made batches durable
 * @param tails the logs in those rounds
 * @param bytes the size of their batches
 * @param fallbacks the tails that took an ordinary flush, because it was full or had failed, or
 *     because their log changed while they waited
 * @param laps how often it has had the segments synced, to reuse a file
 */
@NullMarked
public record JournalCounts(long rounds, long tails, long bytes, long fallbacks, long laps) {}
