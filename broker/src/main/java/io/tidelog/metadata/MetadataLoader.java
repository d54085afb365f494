package io.tidelog.metadata;

import io.tidelog.checkpoint.CleanShutdownMarker;
import io.tidelog.checkpoint.MalformedFileException;
import io.tidelog.checkpoint.OffsetCheckpoint;
import io.tidelog.checkpoint.PartitionMetadata;
import io.tidelog.checkpoint.TopicId;
import io.tidelog.checkpoint.TopicPartition;
import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.segment.CorruptLogException;
import io.tidelog.segment.LogPart;
import io.tidelog.segment.SegmentFiles;
import io.tidelog.segment.SoundBatches;
import io.tidelog.segment.TornWrite;
import io.tidelog.verify.LostMetadataException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Optional;
import org.apache.kafka.image.MetadataImage;

/**
 * The metadata of a data directory, for whoever goes by them: all that was there, or nothing. To go
 * on without some of them would be to forget topics whose partitions are here, or configs that keep
 * records. Only what a crash may tear is no loss: the last batch, which nobody was told of. Each is
 * durable before the next one is written.
 */
public final class MetadataLoader {
  private final Disk disk;
  private final Path folder;
  private final MetadataReplay replay;
  private final boolean wasStoppedCleanly;

  private MetadataLoader(Disk disk, Path folder, MetadataReplay replay) {
    this.disk = disk;
    this.folder = folder;
    this.replay = replay;
    this.wasStoppedCleanly =
        new CleanShutdownMarker(disk, folder.toAbsolutePath().getParent()).exists();
  }

  /**
   * Reads them.
   *
   * @param folder that of the metadata log
   * @param partitions the folders of all other partitions
   * @throws LostMetadataException if something is missing or damaged
   * @throws RejectedDirectoryException if something is not understood
   */
  public static MetadataReplay read(Disk disk, Path folder, Collection<Path> partitions)
      throws IOException {
    MetadataDirectory files = new MetadataDirectory(disk, folder);
    if (!files.hasLog() && !partitions.isEmpty()) {
      throw new LostMetadataException(folder, partitionsWithoutLog(partitions));
    }
    MetadataReplay replay = files.read();
    Optional<String> loss = new MetadataLoader(disk, folder, replay).loss(partitions);
    if (loss.isPresent()) {
      throw new LostMetadataException(folder, loss.get());
    }
    return replay;
  }

  /**
   * For data directories without a metadata log: it may lie elsewhere, unless a checkpoint names
   * it.
   *
   * @throws LostMetadataException if one does
   */
  public static void requireNoneNoted(Disk disk, Collection<Path> directories) throws IOException {
    for (Path directory : directories) {
      Path folder = directory.resolve(TopicPartition.METADATA.folderName());
      long end = notedEnd(disk, folder);
      if (end > 0) {
        throw new LostMetadataException(
            folder, "%s is gone, which was on disk up to offset %d".formatted(folder, end));
      }
    }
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
    if (damage.isPresent() && wasStoppedCleanly) {
      return damage.map(found -> found + ", though the last stop was a clean one");
    }
    if (damage.isPresent() && isInTheMiddle(replay.damage().get())) {
      return damage.map(found -> found + "; sound metadata follow it");
    }
    if (damage.isPresent() && !mayBeTorn(replay.damage().get())) {
      return damage.map(found -> found + ", which is not what a crash leaves");
    }
    long end = notedEnd(disk, folder);
    if (replay.end() < end) {
      return Optional.of(
          "%s ends at offset %d, expected at least %d, up to where it was on disk"
              .formatted(folder, replay.end(), end));
    }
    return damage.isPresent() || replay.end() == 0
        ? forgotten(partitions)
            .map(
                partition ->
                    "%s, and with it the topic of %s, which holds records"
                        .formatted(damage.orElse(folder + " has lost all its records"), partition))
        : Optional.empty();
  }

  /** Where a clean stop or a checkpoint of ours has left the log; Kafka notes nothing of it. */
  public static long notedEnd(Disk disk, Path folder) throws IOException {
    Path directory = folder.toAbsolutePath().getParent();
    try {
      return new OffsetCheckpoint(disk, directory, OffsetCheckpoint.Kind.RECOVERY_POINT)
          .read()
          .getOrDefault(TopicPartition.METADATA, 0L);
    } catch (MalformedFileException toldWhenItIsOpened) {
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

  /** A partition that cannot have got its records before the metadata had its topic. */
  private Optional<Path> forgotten(Collection<Path> partitions) throws IOException {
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
    } catch (MalformedFileException toldWhenItIsOpened) {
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
