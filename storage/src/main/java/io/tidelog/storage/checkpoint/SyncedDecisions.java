package io.tidelog.storage.checkpoint;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFullException;
import java.io.IOException;
import java.nio.file.Path;

/**
 * The empty file {@code synced-decisions} of a data directory. Its broker syncs each ABORT marker
 * before it commits, so a crash has lost none. A clean shutdown removes the file, because Kafka or
 * an earlier release may run next.
 */
public record SyncedDecisions(Disk disk, Path dataDirectory) {
  public static final String FILE_NAME = "synced-decisions";

  public boolean exists() {
    return disk.exists(dataDirectory.resolve(FILE_NAME));
  }

  /** Creates or removes the file, durably. */
  public void set(boolean isSynced) throws IOException {
    if (isSynced == exists()) {
      return;
    }
    try {
      if (isSynced) {
        disk.create(dataDirectory.resolve(FILE_NAME)).close();
      } else {
        disk.delete(dataDirectory.resolve(FILE_NAME));
      }
      disk.syncDirectory(dataDirectory);
    } catch (DiskFullException full) {
      // Without the file, the next startup only knows less.
    }
  }
}
