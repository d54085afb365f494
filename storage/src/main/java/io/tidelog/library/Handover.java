package io.tidelog.library;

import io.tidelog.checkpoint.CleanShutdownMarker;
import io.tidelog.checkpoint.MetaProperties;
import io.tidelog.checkpoint.OffsetCheckpoint;
import io.tidelog.checkpoint.PartitionFolder;
import io.tidelog.checkpoint.PendingTopics;
import io.tidelog.checkpoint.SnapshotMarker;
import io.tidelog.checkpoint.TopicId;
import io.tidelog.checkpoint.TopicPartition;
import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFullException;
import io.tidelog.disk.DiskLock;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Decides whether the library may take over a directory that a broker has used. The library cannot
 * read the metadata log, so it leaves every state that needs the metadata to the broker.
 */
final class Handover {
  private Handover() {}

  /**
   * Checks a directory and records that the library uses it.
   *
   * @return the logs that the broker does not know yet
   */
  static SortedMap<TopicPartition, TopicId> prepare(Disk disk, Path directory) throws IOException {
    if (!disk.isDirectory(directory)) {
      return new TreeMap<>();
    }
    new SnapshotMarker(disk, directory).requireAbsent();
    DiskLock lock = disk.lock(directory.resolve(".lock"));
    try (lock) {
      PendingTopics pending = new PendingTopics(disk, directory);
      if (!pending.exists() && disk.exists(directory.resolve(MetaProperties.FILE_NAME))) {
        checkBrokerState(disk, directory);
        try {
          pending.write(new TreeMap<>());
        } catch (DiskFullException full) {
          // Reading must still work. Without the file, a crash counts as one of the broker.
        }
      }
      return pending.read();
    }
  }

  private static void checkBrokerState(Disk disk, Path directory) throws IOException {
    Set<TopicPartition> present = PartitionFolder.live(disk, directory).keySet();
    // A crash can leave the directory of a deleted topic, which the next startup would remove
    // together with any records appended here.
    if (!present.isEmpty() && !new CleanShutdownMarker(disk, directory).exists()) {
      throw new IOException(
          directory
              + " belongs to a broker that did not shut down cleanly. Run tidelog serve on it and"
              + " stop it, so that the broker recovers its topics first.");
    }
    // Opening would drop the checkpoint entry, which is the broker's evidence of the loss.
    Map<TopicPartition, Long> recoveryPoints =
        new OffsetCheckpoint(disk, directory, OffsetCheckpoint.Kind.RECOVERY_POINT).read();
    for (Map.Entry<TopicPartition, Long> entry : recoveryPoints.entrySet()) {
      if (entry.getValue() > 0 && !present.contains(entry.getKey())) {
        throw new IOException(
            "%s is missing, but the broker had records in it. Restore it, or run tidelog verify."
                .formatted(directory.resolve(entry.getKey().folderName())));
      }
    }
  }
}
