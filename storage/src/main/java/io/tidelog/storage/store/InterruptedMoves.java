package io.tidelog.storage.store;

import io.tidelog.disk.Disk;
import io.tidelog.storage.checkpoint.PartitionFolder;
import io.tidelog.storage.checkpoint.PartitionMetadata;
import io.tidelog.storage.ids.TopicPartition;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * At startup, resolves the moves between data directories that the last shutdown interrupted. If
 * the partition is live in some directory, its copy is deleted, and the move can begin again.
 * Otherwise, if the old directory was renamed with the copy's id, the copy is complete and replaces
 * it. Any other copy is left alone. This must run before renamed directories are deleted.
 *
 * @param directories the data directories
 */
record InterruptedMoves(Surroundings around, List<DataDirectory> directories) {

  /** Resolves all interrupted moves. */
  static void settle(Surroundings around, List<DataDirectory> directories) throws IOException {
    InterruptedMoves moves = new InterruptedMoves(around, directories);
    boolean mayBeUnsynced = directories.size() > 1;
    for (DataDirectory directory : directories) {
      for (String name : around.disk().list(directory.path())) {
        Optional<PartitionFolder> folder = PartitionFolder.parse(name);
        if (mayBeUnsynced && folder.filter(InterruptedMoves::isRenamedForMove).isPresent()) {
          moves.syncRenames();
          mayBeUnsynced = false;
        }
        if (folder.isPresent() && folder.get().state() == PartitionFolder.State.FUTURE) {
          directory.found(folder.get());
          moves.settle(directory, name, folder.get().partition());
        }
      }
    }
  }

  private static boolean isRenamedForMove(PartitionFolder folder) {
    return folder.state() == PartitionFolder.State.FUTURE
        || folder.state() == PartitionFolder.State.DELETED;
  }

  /** A killed process may have left either rename of a move unsynced. */
  private void syncRenames() throws IOException {
    for (DataDirectory directory : directories) {
      around.disk().syncDirectory(directory.path());
    }
  }

  private void settle(DataDirectory target, String name, TopicPartition partition)
      throws IOException {
    Disk disk = around.disk();
    Path copy = target.path().resolve(name);
    String liveName = partition.folderName();
    if (isInOne(liveName)) {
      boolean isEmpty = disk.list(copy).equals(List.of(PartitionMetadata.FILE_NAME));
      DeletedFolder.remove(disk, copy);
      target.interruptedMoves.add(partition);
      if (!isEmpty) {
        tell(copy + " was deleted: it is the incomplete copy of an interrupted move");
      }
    } else if (isInOne(PartitionFolder.deletedForm(name))) {
      Path live = copy.resolveSibling(liveName);
      disk.rename(copy, live);
      disk.syncDirectory(copy.getParent());
      tell(live + " is now online: its interrupted move was completed");
    }
  }

  private boolean isInOne(String name) {
    return directories.stream()
        .anyMatch(directory -> around.disk().isDirectory(directory.path().resolve(name)));
  }

  private void tell(String sentence) {
    around.events().happened(StoreEvents.Kind.REPAIRED, sentence);
  }
}
