package io.tidelog.library;

import io.tidelog.disk.GuardedBy;
import java.util.concurrent.locks.ReentrantLock;

/** What all {@link Cursor} objects with one name share. */
final class CursorState {
  final String name;

  /** Held for a commit. */
  final ReentrantLock committing = new ReentrantLock();

  /** Changed under {@link #committing}. */
  volatile long committed;

  /** False after a commit has failed, because the file may then have either offset. */
  volatile boolean isStored = true;

  @GuardedBy("this")
  private long missed;

  @GuardedBy("this")
  private long countedTo;

  CursorState(String name, long committed) {
    this.name = name;
    this.committed = committed;
  }

  /** Notes missed offsets. Returns how many of them were neither committed nor noted before. */
  synchronized long miss(long from, long to) {
    long count = Math.max(0, to - Math.max(from, Math.max(committed, countedTo)));
    missed += count;
    countedTo = Math.max(countedTo, to);
    return count;
  }

  synchronized long missed() {
    return missed;
  }
}
