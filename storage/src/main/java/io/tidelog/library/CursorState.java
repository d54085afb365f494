package io.tidelog.library;

import io.tidelog.disk.GuardedBy;
import io.tidelog.storage.ids.OffsetRanges;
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

  /** The missed offsets that a rewind can pass again. */
  @GuardedBy("this")
  private OffsetRanges counted = OffsetRanges.NONE;

  CursorState(String name, long committed) {
    this.name = name;
    this.committed = committed;
  }

  /** Notes missed offsets. Returns how many of them were neither committed nor noted before. */
  synchronized long miss(long from, long to) {
    OffsetRanges fresh = OffsetRanges.of(from, to).from(committed).minus(counted);
    long count = fresh.stream().mapToLong(range -> range.end() - range.start()).sum();
    missed += count;
    counted = counted.from(committed).plus(fresh);
    return count;
  }

  synchronized long missed() {
    return missed;
  }
}
