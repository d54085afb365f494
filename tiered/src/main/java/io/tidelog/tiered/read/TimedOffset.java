package io.tidelog.tiered.read;

/** The record that a search by timestamp found, and the leader epoch of its batch. */
public record TimedOffset(long offset, long timestampMs, int leaderEpoch) {}
