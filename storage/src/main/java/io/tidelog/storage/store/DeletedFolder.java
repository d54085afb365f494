package io.tidelog.storage.store;

import io.tidelog.disk.Disk;
import io.tidelog.storage.checkpoint.PartitionFolder;
import io.tidelog.storage.log.PartitionLog;
import java.io.IOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Path;

/**
 * Renames the directory of a partition that is taken out of service, and later removes it if the
 * partition was deleted.
 */
final class DeletedFolder {
  private DeletedFolder() {}

  /**
   * Renames a partition's directory.
   *
   * @return its new name
   */
  static Path setAside(Surroundings around, PartitionLog log, PartitionFolder.State state)
      throws IOException {
    String uniqueId =
        Long.toHexString(around.random().nextLong()) + Long.toHexString(around.random().nextLong());
    Path aside =
        log.directory()
            .resolveSibling(PartitionFolder.nameAside(log.topicPartition(), state, uniqueId));
    around.disk().rename(log.directory(), aside);
    return aside;
  }

  static void removeQuietly(Surroundings around, Path folder) {
    try {
      remove(around.disk(), folder);
    } catch (IOException e) {
      around
          .events()
          .happened(
              StoreEvents.Kind.FAILED,
              folder
                  + " could not be deleted and will be retried at the next startup: "
                  + e.getMessage());
    }
  }

  static void remove(Disk disk, Path folder) throws IOException {
    for (String name : disk.list(folder)) {
      Path path = folder.resolve(name);
      try {
        disk.delete(path); // Deletes a symbolic link, not its target.
      } catch (DirectoryNotEmptyException ours) {
        remove(disk, path);
      }
    }
    disk.delete(folder);
  }
}
