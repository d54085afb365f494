package io.tidelog.library;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFullException;
import io.tidelog.disk.DiskLock;
import io.tidelog.storage.checkpoint.CleanShutdownMarker;
import io.tidelog.storage.checkpoint.MalformedFileException;
import io.tidelog.storage.checkpoint.MetaProperties;
import io.tidelog.storage.checkpoint.OffsetCheckpoint;
import io.tidelog.storage.checkpoint.PartitionFolder;
import io.tidelog.storage.checkpoint.PendingTopics;
import io.tidelog.storage.checkpoint.SnapshotMarker;
import io.tidelog.storage.ids.TopicId;
import io.tidelog.storage.ids.TopicPartition;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * Decides whether the library may take over a directory that a broker has used. The library cannot
 * write the metadata log, so it leaves every state that needs the metadata to the broker.
 */
final class Handover {
  private static final Pattern QUORUM_MEMBER =
      Pattern.compile("\"(?:voterId|leaderId)\"\\s*:\\s*([0-9]{1,10})");
  private static final int MAX_TEXT_BYTES = 1 << 20;

  private Handover() {}

  /**
   * Whether a directory belongs to a Kafka cluster that has other nodes. It changes nothing.
   * Kafka's partitions without a metadata log count too, because nothing shows that they are the
   * only copy.
   */
  static boolean isKafkaReplica(Disk disk, Path directory) throws IOException {
    Path identity = directory.resolve(MetaProperties.FILE_NAME);
    Path metadata = directory.resolve(TopicPartition.METADATA.folderName());
    if (!disk.exists(identity) || MetaProperties.isInCluster(disk, directory)) {
      return false;
    }
    if (!disk.isDirectory(metadata)) { // Only Kafka begins the file with a comment.
      return text(disk, identity).startsWith("#")
          && !PartitionFolder.live(disk, directory).isEmpty();
    }
    Set<Long> nodes = new HashSet<>();
    try {
      MetaProperties.read(disk, directory).ifPresent(own -> nodes.add((long) own.nodeId()));
    } catch (MalformedFileException leftToTheBroker) {
      // The node's registration has its id too.
    }
    Path quorum = metadata.resolve("quorum-state");
    if (disk.exists(quorum)) {
      QUORUM_MEMBER
          .matcher(text(disk, quorum))
          .results()
          .forEach(id -> nodes.add(Long.valueOf(id.group(1))));
    }
    if (nodes.size() <= 1) {
      BrokerMetadata.scan(disk, directory).brokers().forEach(id -> nodes.add(id.longValue()));
    }
    return nodes.size() > 1;
  }

  private static String text(Disk disk, Path file) throws IOException {
    return StandardCharsets.UTF_8.decode(disk.readFirst(file, MAX_TEXT_BYTES)).toString();
  }

  /**
   * Checks a directory and records that the library uses it.
   *
   * @return the logs that the broker does not know yet
   */
  static SortedMap<TopicPartition, TopicId> prepare(Disk disk, Path directory) throws IOException {
    if (!disk.isDirectory(directory)) {
      return new TreeMap<>();
    }
    requireWhole(disk, directory);
    DiskLock lock = disk.lock(directory.resolve(".lock"));
    try (lock) {
      PendingTopics pending = new PendingTopics(disk, directory);
      if (!pending.exists() && disk.exists(directory.resolve(MetaProperties.FILE_NAME))) {
        checkBrokerState(disk, directory);
        try {
          pending.begin();
        } catch (DiskFullException full) {
          // Reading must still work. Without the file, a crash counts as one of the broker.
        }
      }
      return pending.read();
    }
  }

  /** Rejects a copy that was interrupted, because a reader could not notice what it lacks. */
  static void requireWhole(Disk disk, Path directory) throws IOException {
    new SnapshotMarker(disk, directory).requireAbsent();
    if (MetaProperties.isBeingRestored(disk, directory)) {
      throw new IOException(
          directory
              + " holds an unfinished restore. Repeat tidelog restore to finish it, or tidelog clone if that began it.");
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
