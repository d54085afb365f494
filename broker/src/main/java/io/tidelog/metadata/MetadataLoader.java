package io.tidelog.metadata;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.storage.checkpoint.CleanShutdownMarker;
import io.tidelog.storage.checkpoint.MalformedFileException;
import io.tidelog.storage.checkpoint.MetaProperties;
import io.tidelog.storage.checkpoint.OffsetCheckpoint;
import io.tidelog.storage.checkpoint.PartitionMetadata;
import io.tidelog.storage.checkpoint.PendingTopics;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.ids.TopicId;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.scan.CorruptLogException;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.scan.SoundBatches;
import io.tidelog.storage.scan.TornWrite;
import io.tidelog.storage.tools.verify.LostMetadataException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.image.MetadataImage;

/**
 * Loads all metadata of a data directory, or fails. Partial metadata could omit topics, or configs
 * that protect records from retention. Only a torn last batch is harmless: it was never
 * acknowledged, because each batch is durable before the next one is written.
 */
public final class MetadataLoader {
  private final Disk disk;
  private final Path logDirectory;
  private final MetadataReplay replay;

  private MetadataLoader(Disk disk, Path logDirectory, MetadataReplay replay) {
    this.disk = disk;
    this.logDirectory = logDirectory;
    this.replay = replay;
  }

  /**
   * Replays the metadata log and checks that nothing is lost.
   *
   * @param logDirectory the directory of the metadata log
   * @param partitions the directories of all other partitions
   * @throws LostMetadataException if metadata is missing or corrupt
   * @throws RejectedDirectoryException if a record is not supported
   */
  public static MetadataReplay read(Disk disk, Path logDirectory, Collection<Path> partitions)
      throws IOException {
    MetadataDirectory files = new MetadataDirectory(disk, logDirectory);
    if (!files.hasLog()) {
      Collection<Path> recorded = withoutPending(disk, partitions);
      if (!recorded.isEmpty()) {
        throw new LostMetadataException(logDirectory, partitionsWithoutLog(recorded));
      }
    }
    MetadataReplay replay = files.read();
    Optional<String> loss = new MetadataLoader(disk, logDirectory, replay).loss(partitions);
    if (loss.isPresent()) {
      throw new LostMetadataException(logDirectory, loss.get());
    }
    return replay;
  }

  /**
   * Checks data directories that have no metadata log. The log may be in another directory, unless
   * a recovery point checkpoint lists it.
   *
   * @throws LostMetadataException if a checkpoint lists it
   */
  public static void requireNoRecoveryPoint(Disk disk, Collection<Path> directories)
      throws IOException {
    for (Path directory : directories) {
      Path logDirectory = directory.resolve(TopicPartition.METADATA.folderName());
      long end = recoveryPoint(disk, logDirectory);
      if (end > 0) {
        throw new LostMetadataException(
            logDirectory,
            "%s is missing, but its recovery point is offset %d".formatted(logDirectory, end));
      }
    }
  }

  /** The logs that the library API created were never in the metadata, so they prove no loss. */
  private static Collection<Path> withoutPending(Disk disk, Collection<Path> partitions)
      throws IOException {
    Set<Path> others = new LinkedHashSet<>(partitions);
    for (Path directory : partitions.stream().map(Path::getParent).distinct().toList()) {
      for (TopicPartition pending : new PendingTopics(disk, directory).read().keySet()) {
        others.remove(directory.resolve(pending.folderName()));
      }
    }
    return others;
  }

  static String partitionsWithoutLog(Collection<Path> partitions) {
    return "Found %s and %d other partition(s), but no log in %s, which defines the topics"
        .formatted(
            partitions.iterator().next(),
            partitions.size() - 1,
            TopicPartition.METADATA.folderName());
  }

  private Optional<String> loss(Collection<Path> partitions) throws IOException {
    Optional<String> damage = replay.damage().map(CorruptLogException::getMessage);
    if (damage.isPresent() && wasStoppedCleanly()) {
      return damage.map(
          found -> found + "; the last shutdown was clean, so this is not a torn write");
    }
    if (damage.isPresent() && isInTheMiddle(replay.damage().get())) {
      return damage.map(found -> found + "; valid metadata follows, so this is not a torn write");
    }
    if (damage.isPresent() && !mayBeTorn(replay.damage().get())) {
      return damage.map(found -> found + "; a crash cannot cause this");
    }
    long end = recoveryPoint(disk, logDirectory);
    if (replay.end() < end) {
      return Optional.of(
          "%s ends at offset %d, expected at least %d, its recovery point"
              .formatted(logDirectory, replay.end(), end));
    }
    return damage.isPresent() || replay.end() == 0
        ? orphanedPartition(withoutPending(disk, partitions))
            .map(partition ->
                "%s; %s holds records, but its topic is not in the metadata"
                    .formatted(damage.orElse(logDirectory + " is empty"), partition))
        : Optional.empty();
  }

  /** In a cluster, the Raft client appends before the store has removed the marker. */
  private boolean wasStoppedCleanly() {
    Path directory = logDirectory.toAbsolutePath().getParent();
    return new CleanShutdownMarker(disk, directory).exists()
        && !MetaProperties.isInCluster(disk, directory);
  }

  /** The recovery point of the metadata log, or 0. Kafka does not checkpoint one. */
  public static long recoveryPoint(Disk disk, Path logDirectory) throws IOException {
    Path directory = logDirectory.toAbsolutePath().getParent();
    try {
      return new OffsetCheckpoint(disk, directory, OffsetCheckpoint.Kind.RECOVERY_POINT)
          .read()
          .getOrDefault(TopicPartition.METADATA, 0L);
    } catch (MalformedFileException reportedWhenOpened) {
      return 0;
    }
  }

  private boolean isInTheMiddle(CorruptLogException damage) throws IOException {
    try (DiskFile log = disk.openReadOnly(damage.file())) {
      return SoundBatches.isAnyIn(
          log, (int) damage.position(), (int) disk.sizeBytes(damage.file()));
    }
  }

  private boolean mayBeTorn(CorruptLogException damage) throws IOException {
    int size = (int) disk.sizeBytes(damage.file());
    return TornWrite.mayExplain(
        disk,
        damage.file(),
        new LogPart((int) damage.position(), size, replay.end(), LogPart.OPEN));
  }

  /**
   * A partition with records whose topic is not in the metadata, which proves that metadata is
   * lost.
   */
  private Optional<Path> orphanedPartition(Collection<Path> partitions) throws IOException {
    MetadataImage image = replay.image();
    for (Path partition : partitions) {
      Optional<TopicId> topic = topicOf(partition).filter(id -> isUnknown(image, id));
      if (topic.isPresent() && holdsRecords(partition)) {
        return Optional.of(partition);
      }
    }
    return Optional.empty();
  }

  private Optional<TopicId> topicOf(Path partition) throws IOException {
    try {
      return new PartitionMetadata(disk, partition).read();
    } catch (MalformedFileException reportedWhenOpened) {
      return Optional.empty();
    }
  }

  private boolean isUnknown(MetadataImage image, TopicId topic) {
    return image.topics().getTopic(Ids.uuid(topic)) == null
        && !replay.deleted().contains(Ids.uuid(topic));
  }

  private boolean holdsRecords(Path partition) throws IOException {
    for (String name : disk.list(partition)) {
      boolean isLog = SegmentFiles.baseOffset(name, SegmentFiles.LOG).isPresent();
      if (isLog && disk.sizeBytes(partition.resolve(name)) > 0) {
        return true;
      }
    }
    return false;
  }
}
