package io.tidelog.metadata;

import io.tidelog.checkpoint.MetaProperties;
import io.tidelog.checkpoint.PartitionFolder;
import io.tidelog.checkpoint.TopicId;
import io.tidelog.checkpoint.TopicPartition;
import io.tidelog.config.ConfigLookup;
import io.tidelog.config.ServerSettings;
import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.disk.NotAFileException;
import io.tidelog.log.LogSettings;
import io.tidelog.record.RecordBatch;
import io.tidelog.segment.SegmentFiles;
import io.tidelog.verify.OldBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.apache.kafka.image.ConfigurationsImage;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;

/**
 * Decides whether data directories can be served, whoever left them: this program, or Kafka after a
 * clean stop or another end. Reads only; what is refused is as it was.
 */
public final class StartupValidator {
  private static final String LOCK = ".lock";
  private static final byte OLDEST_FORMAT = RecordBatch.MAGIC;

  private final Disk disk;
  private final List<Path> directories;
  private final ServerSettings server;
  private MetadataImage admitted = MetadataImage.EMPTY;

  /**
   * @param directories all data directories; they need not exist
   * @param server the server's settings
   */
  public StartupValidator(Disk disk, List<Path> directories, ServerSettings server) {
    this.disk = disk;
    this.directories = directories.stream().filter(disk::isDirectory).toList();
    this.server = server;
  }

  /**
   * Looks at the directories.
   *
   * @param wantedNodeId node.id where the settings name one
   * @return the settings to open each partition's log with
   * @throws RefusedDirectoryException if they cannot be served
   * @throws io.tidelog.verify.LostMetadataException if some of the metadata is gone
   * @throws io.tidelog.disk.DiskLockedException if somebody serves one of them
   * @throws IOException if a file cannot be read, or is malformed
   */
  public Function<TopicPartition, LogSettings> admit(OptionalInt wantedNodeId) throws IOException {
    requireNotInUse();
    Optional<NodeIdentity> identity = IdentityFiles.read(disk, directories, wantedNodeId);
    Map<TopicPartition, Path> folders = folders(identity);
    Path metadata = folders.remove(TopicPartition.METADATA);
    if (metadata == null) {
      requireNoneWithoutMetadata(folders);
      return settings(new ConfigLookup(server.explicit(), 0), ConfigurationsImage.EMPTY);
    }
    NodeIdentity node = identity.orElseThrow();
    ConfigLookup configs = new ConfigLookup(server.explicit(), node.nodeId());
    MetadataReplay replay = MetadataLoader.read(disk, metadata, folders.values());
    MetadataImage image = admitMetadata(metadata, replay, new OneNode(node, configs));
    for (Path folder : folders.values()) {
      checkFormat(folder);
    }
    admitted = image;
    return settings(configs, image.configs());
  }

  /** After {@link #admit}: the topic that a partition belongs to by its name. */
  public Function<TopicPartition, TopicId> topicIds() {
    MetadataImage image = admitted;
    return partition -> {
      if (partition.equals(TopicPartition.METADATA)) {
        return TopicId.METADATA;
      }
      TopicImage topic = image.topics().getTopic(partition.topic());
      return topic == null || !topic.partitions().containsKey(partition.partition())
          ? TopicId.ZERO
          : Ids.topicId(topic.id());
    };
  }

  /** What somebody is changing cannot be judged. Whoever serves a directory has made its lock. */
  private void requireNotInUse() throws IOException {
    for (Path directory : directories) {
      Path lock = directory.resolve(LOCK);
      if (disk.exists(lock)) {
        disk.lock(lock).close();
      }
    }
  }

  private MetadataImage admitMetadata(Path folder, MetadataReplay replay, OneNode rules)
      throws IOException {
    rules.checkQuorumState(disk, folder);
    rules.check(folder, replay.quorum());
    MetadataImage image = replay.image();
    rules.check(folder, image);
    return image;
  }

  private Function<TopicPartition, LogSettings> settings(
      ConfigLookup lookup, ConfigurationsImage configs) {
    Map<String, LogSettings> byTopic = new ConcurrentHashMap<>();
    Function<String, LogSettings> ofTopic =
        topic ->
            lookup.logSettings(configs, configs.configMapForResource(ConfigLookup.topic(topic)));
    return partition ->
        partition.equals(TopicPartition.METADATA)
            ? server.metadataLog()
            : byTopic.computeIfAbsent(partition.topic(), ofTopic);
  }

  /** The folders of partitions in service. */
  private Map<TopicPartition, Path> folders(Optional<NodeIdentity> identity) throws IOException {
    Map<TopicPartition, Path> folders = new TreeMap<>();
    for (Path directory : directories) {
      for (Map.Entry<TopicPartition, Path> folder :
          PartitionFolder.live(disk, directory).entrySet()) {
        if (identity.isEmpty() || !identity.get().directoryIds().containsKey(directory)) {
          throw new RefusedDirectoryException(
              "%s is missing, expected the ids of the cluster and the broker whose partitions are here; restore the file."
                  .formatted(directory.resolve(MetaProperties.FILE_NAME)));
        }
        Path other = folders.put(folder.getKey(), folder.getValue());
        if (other != null) {
          throw new RefusedDirectoryException(
              "%s and %s are the same partition: two data directories hold this partition; move one of the folders away."
                  .formatted(other, folder.getValue()));
        }
      }
    }
    return folders;
  }

  private static void requireNoneWithoutMetadata(Map<TopicPartition, Path> folders)
      throws RefusedDirectoryException {
    if (!folders.isEmpty()) {
      throw new RefusedDirectoryException(
          "%s and %d more partitions are here, but no log in %s, which says which topics there are; restore that folder, or move it here if metadata.log.dir named another place."
              .formatted(
                  folders.values().iterator().next(),
                  folders.size() - 1,
                  TopicPartition.METADATA.folderName()));
    }
  }

  /**
   * The oldest records come first, so one look tells whether a log began in an older format: if
   * they match their CRC, and are not damage that looks so.
   */
  private void checkFormat(Path folder) throws IOException {
    for (String name : disk.list(folder)) {
      Path file = folder.resolve(name);
      if (SegmentFiles.baseOffset(name, SegmentFiles.LOG).isEmpty()) {
        continue;
      }
      try (DiskFile log = disk.openReadOnly(file)) {
        ByteBuffer start = ByteBuffer.allocate(RecordBatch.HEADER_BYTES);
        boolean isWhole = log.read(start, 0) == RecordBatch.HEADER_BYTES;
        byte format = start.get(RecordBatch.MAGIC_AT);
        if (isWhole && format >= 0 && format < OLDEST_FORMAT && beginsWithOldMessage(log)) {
          throw new RefusedDirectoryException(
              "%s begins with records in format version %d, which only Kafka reads; the oldest that is served here is %d."
                  .formatted(file, format, OLDEST_FORMAT));
        }
      } catch (NotAFileException toldWhenThePartitionIsOpened) {
        return;
      }
      return;
    }
  }

  private static boolean beginsWithOldMessage(DiskFile log) throws IOException {
    return OldBatch.at(log, 0, (int) Math.min(log.sizeBytes(), Integer.MAX_VALUE)) != null;
  }
}
