package io.tidelog.storage.store;

import io.tidelog.storage.compaction.CompactionPlan;
import java.util.Optional;

/**
 * The compaction status of a partition.
 *
 * @param plan what the next run would do, and why
 * @param progress whether a run is requested or in progress
 * @param uncleanable what blocks compaction, if anything
 */
public record CompactionOutlook(
    CompactionPlan plan, Progress progress, Optional<Uncleanable> uncleanable) {

  /** Whether a run is requested or in progress. */
  public enum Progress {
    NONE,
    REQUESTED,
    RUNNING
  }
}
