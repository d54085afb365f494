package io.tidelog.log;

import io.tidelog.log.LogChanges.Scope;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/** One log's side of {@link LogChanges}. Call it after a change is visible. Thread-safe. */
@NullMarked
final class ChangeMarker {
  /**
   * Whether every selection that follows offsets has yet to test the log. So a busy log takes the
   * lock of {@link LogChanges}, under which this changes, only once after each run of a task.
   */
  volatile boolean areOffsetsMarked;

  private volatile Consumer<Scope> changes = beforeService -> {};

  void reportTo(Consumer<Scope> store) {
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
