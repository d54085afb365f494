package io.tidelog.testkit;

import io.tidelog.disk.AppendLock;
import io.tidelog.disk.Disk;
import io.tidelog.disk.ForwardingDisk;
import java.nio.file.Path;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.regex.Pattern;

/**
 * Records each scan of a segment for which others wait: under a log's append lock, or on a thread
 * that serves several partitions. Like {@link SyncGuard}, it does not throw at once.
 */
public final class ScanGuard {
  private static final Pattern SHARED_THREAD =
      Pattern.compile("tidelog-(loop-|timer-|isr-|metadata|node-\\d+-(fetcher|metadata|loader)).*");

  /**
   * A truncation may hold the lock of its own log. The others follow damage: restored batches are
   * installed, an index that a writer needs is rebuilt, or a rebuild reads the last appends.
   */
  private static final Pattern MAY_HOLD_LOCK =
      Pattern.compile(
          ".*\\.(LogTruncation\\.truncate|completeRestore|rebuildDerivedFiles|repairIndexes"
              + "|AbortedCheck\\$Replay\\.finish)");

  /** Nobody uses a log while it is opened. */
  private static final Pattern ANY_THREAD = Pattern.compile(".*\\.LogOpener\\.open");

  private final Queue<AssertionError> violations = new ConcurrentLinkedQueue<>();

  public Disk watch(Disk disk) {
    return new ForwardingDisk(disk) {
      @Override
      public void beforeScan(Path file) {
        ScanGuard.this.beforeScan(file);
        super.beforeScan(file);
      }
    };
  }

  /** Call it on the thread that is about to scan. */
  public void beforeScan(Path file) {
    String thread = Thread.currentThread().getName();
    if (AppendLock.isAnyHeld() && !isCalledFrom(MAY_HOLD_LOCK)) {
      violations.add(new AssertionError(file + " under an append lock"));
    } else if (SHARED_THREAD.matcher(thread).matches() && !isCalledFrom(ANY_THREAD)) {
      violations.add(new AssertionError(file + " on " + thread));
    }
  }

  private static boolean isCalledFrom(Pattern method) {
    return StackWalker.getInstance()
        .walk(frames ->
            frames.anyMatch(
                at -> method.matcher(at.getClassName() + "." + at.getMethodName()).matches()));
  }

  /** Fails with the stack trace of the first forbidden scan. */
  public void requireNoViolation() {
    AssertionError first = violations.peek();
    if (first != null) {
      throw new AssertionError("Others waited for a scan of " + first.getMessage(), first);
    }
  }
}
