package io.tidelog.metrics.snapshot;

/**
 * The transactions that have begun and are not complete.
 *
 * @param oldestAgeMs 0 if there is none
 */
public record OpenTransactions(int count, long oldestAgeMs) {}
