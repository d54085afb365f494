package io.tidelog.storage.checkpoint;

import io.tidelog.disk.Disk;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;

/** The empty file that a data directory has for as long as it is an unfinished snapshot. */
@NullMarked
public record SnapshotMarker(Disk disk, Path dataDirectory) {
  public static final String FILE_NAME = "snapshot-in-progress";

  /** Durably creates it. Fails if another snapshot has done so. */
  public void create() throws IOException {
    disk.create(dataDirectory.resolve(FILE_NAME)).close();
    disk.syncDirectory(dataDirectory);
  }

  /** Durably removes it, after the other names in the directory are durable. */
  public void remove() throws IOException {
    disk.syncDirectory(dataDirectory);
    disk.delete(dataDirectory.resolve(FILE_NAME));
    disk.syncDirectory(dataDirectory);
  }

  public boolean exists() {
    return disk.exists(dataDirectory.resolve(FILE_NAME));
  }

  public void requireAbsent() throws IOException {
    if (exists()) {
      throw new IOException(
          dataDirectory
              + " is an unfinished snapshot, which may lack records. Delete it, and take another.");
    }
  }
}
