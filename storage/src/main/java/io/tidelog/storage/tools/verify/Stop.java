package io.tidelog.storage.tools.verify;

/** How a directory's last writer shut down, which determines what its files may contain. */
enum Stop {
  /** Everything written is on disk, and the indexes are complete. */
  CLEAN,
  /** Data past the recovery point may be torn, and the next startup rereads it. */
  CRASHED,
  /** The writer is still running. */
  RUNNING,
  /** Unknown, because the partition directory is outside a data directory. */
  UNKNOWN
}
