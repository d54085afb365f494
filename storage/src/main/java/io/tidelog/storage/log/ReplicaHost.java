package io.tidelog.storage.log;

import java.io.IOException;

/** What a replica's log needs from its store, beyond {@link LogHost}. */
public interface ReplicaHost {

  /** Whether every log uses fsync durability, whatever its own settings say. */
  boolean forcesFsync();

  /** Whether the previous run in a log's directory did, whatever the settings are now. */
  boolean ranInFsyncMode(PartitionLog log);

  /** Durably records that a log may have gaps, before it copies one from its leader. */
  void allowGaps(PartitionLog log) throws IOException;

  /** Makes the durable high watermark at most the log's own. */
  void lowerSavedHighWatermark(PartitionLog log) throws IOException;

  /** Makes the checkpoint have a high watermark of at least this offset. */
  void saveHighWatermark(PartitionLog log, long atLeast) throws IOException;

  /** Runs short work that clients wait for, on another thread. */
  void execute(Runnable work);
}
