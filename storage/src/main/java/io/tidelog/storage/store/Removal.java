package io.tidelog.storage.store;

import io.tidelog.storage.checkpoint.PartitionFolder;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.LogClosedException;
import io.tidelog.storage.log.PartitionLog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Takes partitions out of service immediately and renames their directories. Needs no disk space
 * except what the file system uses for the new name.
 */
final class Removal {
  private static final long RETRY_MS = 10_000;

  private final Surroundings around;
  private final Map<TopicPartition, PartitionLog> served;
  private final List<DataDirectory> directories;

  /**
   * @param served the logs in service
   */
  Removal(
      Surroundings around,
      Map<TopicPartition, PartitionLog> served,
      List<DataDirectory> directories) {
    this.around = around;
    this.served = served;
    this.directories = directories;
  }

  /**
   * Deletes partitions. Their files are removed after file.delete.delay.ms.
   *
   * @throws IOException if a directory could not be renamed. The rename is retried, and all the
   *     partitions are out of service regardless.
   */
  void delete(Collection<PartitionLog> deleted) throws IOException {
    for (PartitionLog log : deleted) {
      takeOut(log);
      directoryOf(log).forgetLater(log.topicPartition());
    }
    IOException failure = null;
    boolean areNamesWhole = true;
    for (PartitionLog log : deleted) {
      if (!directoryOf(log).isOnline()) {
        continue; // The next startup that can read the directory removes it.
      }
      try {
        // A name that was shortened does not tell startup which partition was deleted.
        areNamesWhole &=
            rename(log).getFileName().toString().startsWith(log.topicPartition().folderName());
      } catch (IOException e) {
        around.scheduler().after(RETRY_MS, () -> renameLater(log));
        failure = e;
      }
    }
    for (DataDirectory directory : DataDirectory.online(directories)) {
      List<PartitionLog> here = deleted.stream().filter(directory::holds).toList();
      if (!here.isEmpty()) {
        around.disk().syncDirectory(directory.path());
        if (!areNamesWhole) {
          directory.forgetRemoved();
        } else if (here.stream().anyMatch(log -> log.logStart().toSave() > 0)) {
          directory.forgetStarts();
        }
      }
    }
    if (failure != null) {
      throw failure;
    }
  }

  /** Keeps the files of partitions under names that end with "-stray", and returns those. */
  Map<PartitionLog, Path> setAside(List<PartitionLog> strays) throws IOException {
    Map<PartitionLog, Path> aside = new LinkedHashMap<>();
    for (PartitionLog log : strays) {
      leaveJournal(log);
      takeOut(log);
      aside.put(log, DeletedFolder.setAside(around, log, PartitionFolder.State.STRAY));
    }
    for (DataDirectory directory : strays.stream().map(this::directoryOf).distinct().toList()) {
      around.disk().syncDirectory(directory.path());
      directory.forgetRemoved();
    }
    return aside;
  }

  /** No replay finds a directory that is set aside. */
  private static void leaveJournal(PartitionLog stray) {
    try {
      stray.handle().betweenFlushes(stray.handle()::leaveJournal);
    } catch (IOException | LogClosedException _) {
      // Its files are kept as they are.
    }
  }

  private void takeOut(PartitionLog log) throws IOException {
    served.remove(log.topicPartition());
    log.markChanged();
    log.discard();
    log.syncs().deleted();
    directories.forEach(directory -> directory.expectNoMore(log));
  }

  private Path rename(PartitionLog log) throws IOException {
    Path aside = DeletedFolder.setAside(around, log, PartitionFolder.State.DELETED);
    DataDirectory directory = directoryOf(log);
    TopicPartition partition = log.topicPartition();
    around
        .scheduler()
        .after(log.settings().fileDeleteDelayMs(), () -> remove(directory, partition, aside));
    return aside;
  }

  private void remove(DataDirectory directory, TopicPartition partition, Path aside) {
    try {
      if (directory.listsDeleted(partition)) {
        directory.forgetRemoved();
      }
    } catch (IOException reportedByTheNextCheckpoint) {
      // The space is freed all the same. At worst, startup warns of a missing partition.
    }
    DeletedFolder.removeQuietly(around, aside);
  }

  private void renameLater(PartitionLog log) {
    try {
      if (directoryOf(log).isOnline()) {
        rename(log);
      }
    } catch (IOException e) {
      around.scheduler().after(RETRY_MS, () -> renameLater(log));
    }
  }

  private DataDirectory directoryOf(PartitionLog log) {
    return directories.stream().filter(directory -> directory.holds(log)).findAny().orElseThrow();
  }
}
