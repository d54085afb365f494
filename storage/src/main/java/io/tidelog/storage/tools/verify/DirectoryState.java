package io.tidelog.storage.tools.verify;

import io.tidelog.disk.Disk;
import io.tidelog.storage.checkpoint.CleanShutdownMarker;
import io.tidelog.storage.checkpoint.MetaProperties;
import io.tidelog.storage.checkpoint.OffsetCheckpoint.Kind;
import io.tidelog.storage.checkpoint.PendingTopics;
import io.tidelog.storage.checkpoint.SnapshotMarker;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.journal.LeftJournal;
import io.tidelog.storage.recovery.KnownState;
import io.tidelog.storage.recovery.RecoveryRules;
import io.tidelog.storage.recovery.SavedOffsets;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;

/**
 * What a data directory's own files record about its partitions.
 *
 * @param stop how it was shut down
 * @param saved its checkpoints; empty if there are none
 * @param topics the cluster metadata; empty if unknown
 * @param pending the logs that the library API created and the metadata does not have yet
 */
record DirectoryState(
    Stop stop,
    Optional<SavedOffsets> saved,
    Optional<TopicCatalog> topics,
    Set<TopicPartition> pending) {

  /** Whether a directory has a file that only data directories have. */
  static boolean isDataDirectory(Disk disk, Path directory) {
    if (disk.exists(directory.resolve(MetaProperties.FILE_NAME))
        || disk.exists(directory.resolve(PendingTopics.FILE_NAME))
        || new SnapshotMarker(disk, directory).exists()
        || disk.exists(directory.resolve(CleanShutdownMarker.FILE_NAME))) {
      return true;
    }
    for (Kind kind : Kind.values()) {
      if (disk.exists(directory.resolve(kind.fileName()))) {
        return true;
      }
    }
    return false;
  }

  /** Reads the directory's files, skipping unreadable ones. */
  static DirectoryState read(Disk disk, Path directory, Optional<TopicCatalog> topics)
      throws IOException {
    SavedOffsets saved = SavedOffsets.read(disk, directory, (kind, toldByDirectoryCheck) -> {});
    return new DirectoryState(
        stop(disk, directory), Optional.of(saved), topics, pending(disk, directory));
  }

  private static Set<TopicPartition> pending(Disk disk, Path directory) {
    try {
      return new PendingTopics(disk, directory).read().keySet();
    } catch (IOException reportedByDirectoryCheck) {
      return Set.of();
    }
  }

  /** Reads the state of the data directory that contains a partition directory. */
  static DirectoryState around(Disk disk, Path folder, Optional<TopicCatalog> topics)
      throws IOException {
    Path directory = folder.toAbsolutePath().normalize().getParent();
    return directory != null && isDataDirectory(disk, directory)
        ? read(disk, directory, topics)
        : new DirectoryState(Stop.UNKNOWN, Optional.empty(), topics, Set.of());
  }

  private static Stop stop(Disk disk, Path directory) {
    if (LeftJournal.isInUse(disk, directory)) {
      return Stop.RUNNING;
    }
    return new CleanShutdownMarker(disk, directory).exists() ? Stop.CLEAN : Stop.CRASHED;
  }

  /** A partition's offset in a checkpoint; empty if it has no entry or the file is unreadable. */
  Optional<Long> offset(Kind kind, TopicPartition partition) {
    return saved.map(offsets -> offsets.of(kind).get(partition));
  }

  /** What startup would know of a partition, after a clean shutdown or a crash. */
  Optional<KnownState> known(TopicPartition partition) {
    return stop == Stop.CLEAN || stop == Stop.CRASHED
        ? saved.map(offsets -> offsets.of(partition))
        : Optional.empty();
  }

  /** Whether a checkpoint could be read. */
  boolean has(Kind kind) {
    return saved.filter(offsets -> offsets.has(kind)).isPresent();
  }

  /** Whether the next startup rereads a segment and rebuilds its indexes. */
  boolean isReadAgain(TopicPartition partition, long nextBaseOffset) {
    return stop == Stop.CRASHED && RecoveryRules.rereads(recoveryPoint(partition), nextBaseOffset);
  }

  /** Whether a crash may have lost or torn the data at an offset. */
  boolean mayBeTornAt(TopicPartition partition, long offset) {
    return stop == Stop.CRASHED && RecoveryRules.isUnflushed(recoveryPoint(partition), offset);
  }

  /** The recovery point of a partition; 0 if it has none. */
  long recoveryPoint(TopicPartition partition) {
    return offset(Kind.RECOVERY_POINT, partition).orElse(0L);
  }
}
