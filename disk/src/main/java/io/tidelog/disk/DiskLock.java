package io.tidelog.disk;

import java.io.Closeable;

/** An exclusive hold on a file, released by {@link #close}. */
public interface DiskLock extends Closeable {
  /**
   * For a process that runs a user's code, which drops a POSIX lock just by reading its file. The
   * first call names this process in the file, and each call takes a dropped lock again.
   */
  @Internal
  default void renew() {}
}
