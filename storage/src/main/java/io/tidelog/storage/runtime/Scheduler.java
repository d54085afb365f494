package io.tidelog.storage.runtime;

import java.io.Closeable;
import java.time.InstantSource;

/**
 * Runs background work. Production uses a small pool of named daemon threads; tests use a queue
 * that they drive by advancing a clock. Work submitted after close is ignored.
 */
public interface Scheduler extends Closeable {

  /** Work that must not wait behind retention, checkpoints and other slow work on the disk. */
  enum Lane {
    /** Compaction, of log.cleaner.threads logs at once. It uses other lanes, so it closes first. */
    CLEANER("tidelog-cleaner-", Integer.MAX_VALUE),
    /** Copies of logs between data directories. It uses other lanes too. */
    MOVES("tidelog-move-", 3),
    /** The syncs of logs. {@code SyncService} limits how many run at once. */
    SYNCS("tidelog-sync-", Integer.MAX_VALUE),
    /** Timeouts and retries, such as those of the coordinators. */
    TIMERS("tidelog-timer-", 2),
    /** The search for lagging followers, which never waits for the disk. */
    ISR_CHECKS("tidelog-isr-", 1),
    /** Short work that a client waits for. */
    REQUESTS("tidelog-request-", 3);

    public final String threadPrefix;
    public final int threads;

    Lane(String threadPrefix, int threads) {
      this.threadPrefix = threadPrefix;
      this.threads = threads;
    }
  }

  /** A scheduler with threads of its own, which start on first use. It is closed with this one. */
  Scheduler lane(Lane lane);

  /**
   * Lets this many tasks run at once, but never fewer than at the start. It has no effect on a
   * scheduler whose size its creator has chosen.
   */
  void allowThreads(int threads);

  /** Runs soon, on a background thread. */
  void execute(Runnable work);

  /** Runs once after a delay. */
  void after(long delayMs, Runnable work);

  /** Runs periodically until closed, starting after one period. */
  void every(long periodMs, Runnable work);

  /**
   * The time on which delays are measured, in milliseconds from any origin. Timeouts use it, so
   * that a step of the wall clock does not end them.
   */
  long elapsedMs(InstantSource wallClock);

  /** Whether a test moves the clock, also while the node is stopped, and expects no wait. */
  boolean hasTestClock();

  /** The source of all other threads of this scheduler's node, and of its monotonic clock. */
  Platform platform();

  /**
   * Stops: when this returns, no work is running and none starts. Delayed work that is not due is
   * dropped.
   */
  @Override
  void close();

  /** A scheduler without threads or a clock of its own: its owner runs the work, or drops it. */
  interface Driven extends Scheduler {
    @Override
    default Scheduler lane(Lane lane) {
      return this;
    }

    @Override
    default void allowThreads(int threads) {}

    @Override
    default long elapsedMs(InstantSource wallClock) {
      return wallClock.millis();
    }

    @Override
    default boolean hasTestClock() {
      return false;
    }

    @Override
    default Platform platform() {
      return Platform.SYSTEM;
    }
  }
}
