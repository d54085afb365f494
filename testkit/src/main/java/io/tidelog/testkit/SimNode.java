package io.tidelog.testkit;

/** A file or a directory on a {@link SimDisk}. Guarded by the disk. */
sealed interface SimNode permits SimContents, SimDirectory {

  /** Length of the file, or of all files below the directory, in bytes. */
  long totalBytes();
}
