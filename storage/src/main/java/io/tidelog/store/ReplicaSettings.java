package io.tidelog.store;

/**
 * The settings of a store whose logs are replicas.
 *
 * <p>Internal: not part of the released API.
 *
 * @param checkpointIntervalMs replica.high.watermark.checkpoint.interval.ms
 * @param isFsync whether every log uses fsync durability, so that the node loses no replicated
 *     record in a power failure
 */
public record ReplicaSettings(long checkpointIntervalMs, boolean isFsync) {
  public static final ReplicaSettings DEFAULTS = new ReplicaSettings(5_000, false);
}
