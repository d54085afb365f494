package io.tidelog.storage.checkpoint;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFullException;
import java.io.IOException;
import java.nio.file.Path;

/**
 * The empty file {@code tiered-offsets} of a partition whose first offsets may be only in a remote
 * store. Without it, a program that lacks the topic's configs would raise the log start offset to
 * the first local segment, and the broker would then delete the remote ones.
 */
public record TieredMarker(Disk disk, Path partitionDirectory) {
  public static final String FILE_NAME = "tiered-offsets";

  public boolean exists() {
    return disk.exists(partitionDirectory.resolve(FILE_NAME));
  }

  /** Durable, unless the disk is full. */
  public void create() throws IOException {
    try {
      if (!exists()) {
        disk.create(partitionDirectory.resolve(FILE_NAME)).close();
        disk.syncDirectory(partitionDirectory);
      }
    } catch (DiskFullException full) {
      // The deletion that follows is what frees space, and the next one tries again.
    }
  }

  public void remove() throws IOException {
    if (exists()) {
      disk.delete(partitionDirectory.resolve(FILE_NAME));
      disk.syncDirectory(partitionDirectory);
    }
  }
}
