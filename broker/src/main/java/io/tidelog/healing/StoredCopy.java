package io.tidelog.healing;

import io.tidelog.storage.log.PartitionLog;
import java.util.Optional;

/** A feature that keeps records outside the cluster. Healing asks it after the other replicas. */
public interface StoredCopy {
  /** A source for one round; empty if the feature does not copy this log. It must not wait. */
  Optional<RestoreSource> sourceFor(PartitionLog log);
}
