package io.tidelog.coordinator;

import io.tidelog.coordinator.LedPartitions.Led;
import io.tidelog.replica.PartitionListener;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;

/**
 * Asks for a new load once the offsets at which one failed are restored or given up. The old load
 * cannot continue there: a restored log may have been compacted further than the part it replayed.
 */
final class RestoreWatch implements PartitionListener {
  private final Led failed;
  private final BooleanSupplier isStillUnreadable;
  private final Executor executor;
  private final AtomicBoolean isCheckQueued = new AtomicBoolean();

  /**
   * @param isStillUnreadable runs on the executor, because it reads the log
   */
  RestoreWatch(Led failed, BooleanSupplier isStillUnreadable, Executor executor) {
    this.failed = failed;
    this.isStillUnreadable = isStillUnreadable;
    this.executor = executor;
  }

  void start() {
    failed.partition().addListener(this);
    changed(); // The range may have been restored before the listener was added.
  }

  @Override
  public void changed() {
    try {
      if (isCheckQueued.compareAndSet(false, true)) {
        executor.execute(this::check);
      }
    } catch (RejectedExecutionException shutDown) {
      failed.partition().removeListener(this);
    }
  }

  private void check() {
    isCheckQueued.set(false);
    if (failed.partition().isFenced()) {
      failed.partition().removeListener(this);
    } else if (!isStillUnreadable.getAsBoolean()) {
      failed.partition().removeListener(this);
      failed.needsReload().complete(null);
    }
  }
}
