package io.tidelog.disk;

import java.io.Closeable;

/** An exclusive hold on a file, released by {@link #close}. */
public interface DiskLock extends Closeable {
  /** Whether other code in this process drops the lock just by reading its file, as on POSIX. */
  default boolean canBeDropped() {
    return false;
  }

  /**
   * Takes a dropped lock again. The first call also names this process in the file.
   *
   * @return false if another process has taken the lock
   */
  default boolean renew() {
    return true;
  }
}
