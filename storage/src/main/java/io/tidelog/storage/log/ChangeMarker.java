package io.tidelog.storage.log;

import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/** One log's side of {@code LogChanges}. Call it after a change is visible. Thread-safe. */
@NullMarked
public final class ChangeMarker {
  /** The changes after which a selection tests a log again. */
  public enum Scope {
    /**
     * The rare ones: of its segments, start offset, losses, settings, role and directory, its
     * closing, and each {@link PartitionLog#markChanged}.
     */
    CONDITION,
    /** Also each append, commit and flush. */
    CONDITION_AND_OFFSETS
  }

  /**
   * Whether every selection that follows offsets has yet to test the log. So a busy log takes the
   * lock of {@code LogChanges}, under which this changes, only once after each run of a task.
   */
  private volatile boolean areOffsetsMarked;

  private volatile Consumer<Scope> changes = beforeService -> {};

  public void setOffsetsMarked(boolean areMarked) {
    areOffsetsMarked = areMarked;
  }

  public void reportTo(Consumer<Scope> store) {
    changes = store;
    conditionChanged();
  }

  void conditionChanged() {
    changes.accept(Scope.CONDITION);
  }

  void offsetsMoved() {
    if (!areOffsetsMarked) {
      changes.accept(Scope.CONDITION_AND_OFFSETS);
    }
  }
}
