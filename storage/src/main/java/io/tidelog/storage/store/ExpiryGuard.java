package io.tidelog.storage.store;

import io.tidelog.storage.log.PartitionLog;
import org.jspecify.annotations.NullMarked;

/** Lets a backup delay retention by time and by size. DeleteRecords does not ask it. */
@NullMarked
public interface ExpiryGuard {
  /**
   * Whether the expired records below an offset may be deleted now. It must not wait for a server.
   */
  boolean mayExpire(PartitionLog log, long endOffset);
}
