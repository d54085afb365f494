package io.tidelog.replica;

import io.tidelog.storage.log.LogListener;
import io.tidelog.storage.log.PartitionLog;

/** A {@link LogListener} that does not see the log. */
public interface PartitionListener extends LogListener {
  /** Runs on the thread that changed the partition. It must be quick and must not throw. */
  void changed();

  @Override
  default void moved(PartitionLog log) {
    changed();
  }
}
