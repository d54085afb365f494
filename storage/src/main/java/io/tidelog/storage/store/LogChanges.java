package io.tidelog.storage.store;

import io.tidelog.disk.GuardedBy;
import io.tidelog.storage.log.ChangeMarker.Scope;
import io.tidelog.storage.log.PartitionLog;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/**
 * Passes the changes of a store's logs to the {@link LogSelection} of each periodic task, so that
 * no task visits an idle log. Thread-safe. Its lock is held only to fill and empty the sets.
 */
@NullMarked
public final class LogChanges {
  /** The logs that one selection has yet to test, in the order of their changes. */
  final class Inbox {
    private final Scope scope;
    private final boolean wantsClosed;

    @GuardedBy("LogChanges.this")
    private Set<PartitionLog> marked = new LinkedHashSet<>(logs);

    private Inbox(Scope scope, boolean wantsClosed) {
      this.wantsClosed = wantsClosed;
      this.scope = scope;
    }

    /** Take them before reading their state, so that a later change marks them again. */
    Set<PartitionLog> take() {
      synchronized (LogChanges.this) {
        if (marked.isEmpty()) {
          return Set.of();
        }
        Set<PartitionLog> taken = marked;
        marked = new LinkedHashSet<>();
        if (scope == Scope.CONDITION_AND_OFFSETS) {
          taken.forEach(log -> log.handle().marker().setOffsetsMarked(false));
        }
        return taken;
      }
    }

    private void add(PartitionLog log) {
      synchronized (LogChanges.this) {
        if (wantsClosed || !log.isClosed()) {
          marked.add(log);
        } else {
          marked.remove(log);
        }
      }
    }

    void close() {
      synchronized (LogChanges.this) {
        inboxes.remove(this);
      }
    }
  }

  private final Collection<PartitionLog> logs;
  private final LongSupplier elapsedMs;

  @GuardedBy("this")
  private final List<Inbox> inboxes = new ArrayList<>();

  /**
   * @param logs a live view of the logs in service
   */
  public LogChanges(Collection<PartitionLog> logs, LongSupplier elapsedMs) {
    this.logs = logs;
    this.elapsedMs = elapsedMs;
  }

  /** Call it when a log has entered service. */
  public void follow(PartitionLog log) {
    log.handle().marker().reportTo(scope -> mark(log, scope));
  }

  /**
   * Selects the logs on which a task has work. Poll the result or close it, because it keeps the
   * changed logs until then.
   *
   * @param hasWork must not read the disk or depend on the time. It is also asked about a log that
   *     has just left the store.
   */
  public synchronized LogSelection select(
      String task, Scope scope, Predicate<PartitionLog> hasWork) {
    return open(task, new Inbox(scope, true), hasWork);
  }

  /**
   * Like {@link #select}, among the open logs. It collects no deleted logs, so it suits a task that
   * a setting can turn off or make very rare.
   */
  public synchronized LogSelection selectOpen(
      String task, Scope scope, Predicate<PartitionLog> hasWork) {
    return open(task, new Inbox(scope, false), log -> !log.isClosed() && hasWork.test(log));
  }

  @GuardedBy("this")
  private LogSelection open(String task, Inbox inbox, Predicate<PartitionLog> hasWork) {
    inboxes.add(inbox);
    return new LogSelection(task, inbox, logs, hasWork, elapsedMs);
  }

  /** Marks a log in the selections that have at least this scope. */
  private synchronized void mark(PartitionLog log, Scope least) {
    for (int i = 0; i < inboxes.size(); i++) {
      if (least == Scope.CONDITION || inboxes.get(i).scope == least) {
        inboxes.get(i).add(log);
      }
    }
    log.handle().marker().setOffsetsMarked(true);
  }
}
