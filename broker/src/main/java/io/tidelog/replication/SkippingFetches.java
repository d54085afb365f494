package io.tidelog.replication;

import org.jspecify.annotations.NullMarked;

/**
 * The fetches of a follower's session that skip a partition, because the follower has all of it.
 * Each counts as a fetch at the log end offset, without any work for the partition.
 */
@NullMarked
@FunctionalInterface
public interface SkippingFetches {
  SkippingFetches NONE = () -> Long.MIN_VALUE;

  /** The {@link LeaderHost#nowMs} of the last one. Any thread may ask. */
  long lastSkipMs();
}
