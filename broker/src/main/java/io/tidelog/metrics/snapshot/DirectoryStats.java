package io.tidelog.metrics.snapshot;

import io.tidelog.disk.Disk;
import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.Partition;
import io.tidelog.replica.Topic;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.store.LogStore;
import io.tidelog.storage.text.Plural;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * The state of a data directory.
 *
 * @param totalBytes of its file system; 0 if the directory cannot be read
 * @param isFull whether produce is rejected for lack of space
 * @param offlinePartitions logs that a disk failure has closed
 * @param failure why it is offline; null if it is online
 */
public record DirectoryStats(
    Path path,
    long totalBytes,
    long freeBytes,
    boolean isFull,
    int offlinePartitions,
    String failure) {

  public boolean isOffline() {
    return failure != null;
  }

  /** The data directories, in the order of the settings. */
  public static List<DirectoryStats> of(
      LogStore store, MetadataCache cache, Disk disk, BooleanSupplier isShuttingDown) {
    List<PartitionLog> failed = new ArrayList<>();
    for (Topic topic : cache.all()) {
      for (Partition partition : topic.localPartitions()) {
        if (isClosedInUse(cache, topic, partition)) {
          failed.add(partition.log());
        }
      }
    }
    store.find(TopicPartition.METADATA).filter(PartitionLog::isClosed).ifPresent(failed::add);
    if (isShuttingDown.getAsBoolean()) {
      failed.clear();
    }
    return store.health().directories().stream()
        .map(path -> of(store, disk, path, failed))
        .toList();
  }

  /** Deletion and reassignment close logs too, so they are ruled out afterwards. */
  static boolean isClosedInUse(MetadataCache cache, Topic topic, Partition partition) {
    return partition.log().isClosed()
        && cache
            .find(topic.id())
            .filter(now -> now.partitions().get(partition.index()).isSameReplica(partition))
            .isPresent();
  }

  private static DirectoryStats of(
      LogStore store, Disk disk, Path path, List<PartitionLog> failed) {
    int offline =
        (int) failed.stream().filter(log -> path.equals(log.directory().getParent())).count();
    boolean isFull = store.space().isFull(path);
    Optional<String> why = store.health().failureOf(path);
    if (why.isPresent()) {
      return new DirectoryStats(path, 0, 0, isFull, offline, why.get());
    }
    try {
      if (disk.isDirectory(path)) {
        String failure =
            offline == 0 ? null : "a disk failure has closed " + Plural.count(offline, "log");
        return new DirectoryStats(
            path, disk.totalBytes(path), disk.usableBytes(path), isFull, offline, failure);
      }
    } catch (IOException unreadable) {
      // Reported below, like a missing directory.
    }
    return new DirectoryStats(
        path, 0, 0, isFull, offline, "the directory is missing or cannot be read");
  }
}
