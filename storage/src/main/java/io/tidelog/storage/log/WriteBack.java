package io.tidelog.storage.log;

import io.tidelog.disk.GuardedBy;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;

/**
 * Flushes the busy logs of one data directory in small steps. Linux would write half a minute of
 * their appends in one burst, and every sync on that disk would wait for seconds. Thread-safe.
 *
 * <p>A step flushes the log with the most unflushed data. One step runs at a time, so a client's
 * sync waits for at most one.
 *
 * <p>Steps begin only after clients have waited for syncs over at least a second. The first step
 * writes all that a log has gathered, and a lone transaction would otherwise always wait for that.
 */
@NullMarked
final class WriteBack {
  /** Logs report their appends in this unit. Less is not worth a sync. */
  static final int MIB = 1 << 20;

  /** Of all logs together. A disk of 60 MB/s writes that in 140 ms. */
  private static final int STEP_MIB = 8;

  @GuardedBy("this")
  private final Map<LogSyncs, Long> unflushedMiB = new LinkedHashMap<>();

  @GuardedBy("this")
  private long totalMiB;

  @GuardedBy("this")
  private boolean isStepping;

  void appended(LogSyncs log, long mib) {
    synchronized (this) {
      unflushedMiB.merge(log, mib, Long::sum);
      totalMiB += mib;
    }
    stepIfDue();
  }

  /** A flush of the log covers what it has reported. */
  synchronized void forget(LogSyncs log) {
    totalMiB -= unflushedMiB.getOrDefault(log, 0L);
    unflushedMiB.remove(log);
  }

  private void stepIfDue() {
    LogSyncs largest;
    synchronized (this) {
      if (isStepping || totalMiB < STEP_MIB) {
        return;
      }
      isStepping = true;
      largest = Collections.max(unflushedMiB.entrySet(), Map.Entry.comparingByValue()).getKey();
      forget(largest);
    }
    // The log handles a failure itself.
    CompletableFuture<Void> unused = largest.flush().whenComplete((done, failure) -> endStep());
  }

  private void endStep() {
    synchronized (this) {
      isStepping = false;
    }
    stepIfDue();
  }
}
