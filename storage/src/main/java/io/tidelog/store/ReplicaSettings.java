package io.tidelog.store;

import io.tidelog.disk.Internal;

/**
 * The settings of a store whose logs are replicas.
 *
 * @param checkpointIntervalMs replica.high.watermark.checkpoint.interval.ms
 * @param isFsync whether every log uses fsync durability, so that the node loses no replicated
 *     record in a power failure
 */
@Internal
public record ReplicaSettings(long checkpointIntervalMs, boolean isFsync) {
  public static final ReplicaSettings DEFAULTS = new ReplicaSettings(5_000, false);
}
