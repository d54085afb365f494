package io.tidelog.storage.store;

import io.tidelog.storage.log.ClockCheck;
import java.nio.file.Path;
import java.util.Map;

/**
 * The settings of a store whose logs are replicas.
 *
 * @param checkpointIntervalMs replica.high.watermark.checkpoint.interval.ms
 * @param isFsync whether every log uses fsync durability, so that the node loses no replicated
 *     record in a power failure
 * @param unusable the data directories that stay offline and unread, each with the reason
 * @param clockCheck compares the wall clock with those of the other brokers
 */
public record ReplicaSettings(
    long checkpointIntervalMs, boolean isFsync, Map<Path, String> unusable, ClockCheck clockCheck) {
  public static final ReplicaSettings DEFAULTS = new ReplicaSettings(5_000, false);

  public ReplicaSettings(long checkpointIntervalMs, boolean isFsync) {
    this(checkpointIntervalMs, isFsync, Map.of(), ClockCheck.NONE);
  }
}
