package io.tidelog.storage.store;

import io.tidelog.disk.GuardedBy;
import io.tidelog.storage.log.PartitionLog;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/**
 * The logs on which one periodic task has work. It tests only the logs that have changed, and those
 * that had work last time. Thread-safe.
 *
 * <p>Its invariant: <b>whatever gives a task work on a log marks that log.</b> A rare walk over all
 * logs makes up for a missing mark. In Tidelog's tests it is frequent, and fails.
 */
@NullMarked
public final class LogSelection {
  /** Also for the other sets that are filled by changes. */
  public static final long WALK_INTERVAL_MS = isInOwnTests() ? 500 : 600_000;

  private final String task;
  private final LogChanges.Inbox inbox;
  private final Collection<PartitionLog> all;
  private final Predicate<PartitionLog> hasWork;
  private final LongSupplier elapsedMs;

  @GuardedBy("this")
  private final Set<PartitionLog> selected = new LinkedHashSet<>();

  /** The last walk found work on these. Another thread may have been about to mark them. */
  @GuardedBy("this")
  private Set<PartitionLog> unmarked = new HashSet<>();

  @GuardedBy("this")
  private long walkedMs;

  LogSelection(
      String task,
      LogChanges.Inbox inbox,
      Collection<PartitionLog> all,
      Predicate<PartitionLog> hasWork,
      LongSupplier elapsedMs) {
    this.task = task;
    this.inbox = inbox;
    this.all = all;
    this.hasWork = hasWork;
    this.elapsedMs = elapsedMs;
    this.walkedMs = elapsedMs.getAsLong();
  }

  /** Users' tests enable assertions too, so the marker is a file of Tidelog's testkit. */
  private static boolean isInOwnTests() {
    return LogSelection.class.desiredAssertionStatus()
        && LogSelection.class.getResource("/io/tidelog/testkit/audit-marks.txt") != null;
  }

  /** The logs that have work now, in an order that does not depend on their identities. */
  public synchronized Set<PartitionLog> current() {
    retest(inbox.take());
    selected.removeIf(log -> !hasWork.test(log));
    if (elapsedMs.getAsLong() - walkedMs >= WALK_INTERVAL_MS) {
      findUnmarked();
    }
    return selected.isEmpty() ? Set.of() : new LinkedHashSet<>(selected);
  }

  /** Tests all logs at the next call, after a change that concerns them all. */
  public synchronized void retestAll() {
    retest(all);
  }

  @GuardedBy("this")
  private void retest(Collection<PartitionLog> logs) {
    for (PartitionLog log : logs) {
      selected.add(log);
      unmarked.remove(log);
    }
  }

  @GuardedBy("this")
  private void findUnmarked() {
    Set<PartitionLog> before = unmarked;
    unmarked = new HashSet<>();
    for (PartitionLog log : all) {
      if (!selected.contains(log) && hasWork.test(log)) {
        if (before.contains(log)) {
          selected.add(log);
          assert false : "No change has marked " + log.topicPartition() + " for " + task;
        } else {
          unmarked.add(log);
        }
      }
    }
    walkedMs = elapsedMs.getAsLong();
  }

  /** Ends the selection of a task that runs no more. */
  public void close() {
    inbox.close();
  }
}
