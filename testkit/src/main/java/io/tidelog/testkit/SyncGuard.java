package io.tidelog.testkit;

import java.nio.file.Path;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.regex.Pattern;

/**
 * Records each sync on a thread that serves several partitions. It does not throw, because the
 * broker would turn that into a retry or an error response.
 */
public final class SyncGuard {
  private static final Pattern NEVER_SYNCS =
      Pattern.compile("tidelog-(loop|timer|isr|node-\\d+-fetcher)-.*");
  private static final Pattern COORDINATOR =
      Pattern.compile("tidelog-(groups|group-events|transactions|share-state|share-events).*");

  private final Queue<AssertionError> violations = new ConcurrentLinkedQueue<>();

  /** Call it on the thread that is about to sync a file or a directory. */
  public void beforeSync(Path path) {
    String thread = Thread.currentThread().getName();
    if (NEVER_SYNCS.matcher(thread).matches()
        || (COORDINATOR.matcher(thread).matches() && !isListedException())) {
      violations.add(new AssertionError(thread + " has synced " + path));
    }
  }

  /**
   * An append syncs for flush.messages, as in Kafka, and at the first roll of a replica. Whoever
   * finds corrupt or reused offsets records them before it goes on.
   */
  private static boolean isListedException() {
    return StackWalker.getInstance()
        .walk(frames ->
            frames.anyMatch(at ->
                at.getMethodName().matches("flushIfDue|roll")
                    || at.getClassName().endsWith(".LostRanges")));
  }

  /** Fails with the stack trace of the first forbidden sync. */
  public void requireNoViolation() {
    AssertionError first = violations.peek();
    if (first != null) {
      throw new AssertionError("Other partitions waited for a sync: " + first.getMessage(), first);
    }
  }
}
