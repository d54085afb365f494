package io.tidelog.disk;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Creates directories that survive a power cut. A synced file is lost with an unsynced parent. */
public final class NewDirectory {
  private NewDirectory() {}

  /** Creates a directory and its missing parents. It does nothing if the directory exists. */
  public static void createDurably(Disk disk, Path directory) throws IOException {
    List<Path> parents = new ArrayList<>();
    for (Path missing = directory.toAbsolutePath();
        missing.getParent() != null && !disk.isDirectory(missing);
        missing = missing.getParent()) {
      parents.add(missing.getParent());
    }
    if (parents.isEmpty()) {
      return;
    }
    disk.createDirectories(directory);
    try {
      for (Path parent : parents) {
        disk.syncDirectory(parent);
      }
    } catch (IOException e) {
      throw new IOException(
          directory
              + " was created, but its parent directory could not be synced: "
              + e.getMessage(),
          e);
    }
  }
}
