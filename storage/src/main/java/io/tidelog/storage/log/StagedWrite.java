package io.tidelog.storage.log;

import java.io.IOException;
import java.nio.file.Path;

/**
 * Changes to one partition directory that leave their syncs to the caller, so that many partitions
 * can share them. The caller may stop after any step.
 */
public interface StagedWrite {
  Path directory();

  /** Writes the files. One that is replaced atomically gets a temporary name. */
  void write() throws IOException;

  /** Gives the temporary files their names, after the caller has synced them. */
  void rename() throws IOException;

  /** The caller has synced again. */
  void synced() throws IOException;
}
