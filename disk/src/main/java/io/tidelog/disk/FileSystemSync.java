package io.tidelog.disk;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Makes a whole file system durable with one call. Open it before the writes, so that it reports
 * their errors.
 */
public interface FileSystemSync extends Closeable {

  /** Whether a directory is on this file system. Behind a link or a mount it may not be. */
  boolean covers(Path directory) throws IOException;

  /**
   * Makes all contents and names durable.
   *
   * @throws IOException if any write failed, even one of another program
   */
  void sync() throws IOException;
}
