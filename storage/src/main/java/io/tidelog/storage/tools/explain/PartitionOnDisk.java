package io.tidelog.storage.tools.explain;

import io.tidelog.disk.Disk;
import io.tidelog.storage.checkpoint.SnapshotMarker;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.readonly.ReadOnlyPartition;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * A partition's files and checkpointed offsets. A broker may be running on them; state that it
 * holds only in memory is not visible.
 *
 * @param disk the disk that holds the files
 * @param partition the partition
 * @param directory the partition directory
 * @param segments its segments, oldest first; at least one
 * @param start its log start offset
 */
public record PartitionOnDisk(
    Disk disk, TopicPartition partition, Path directory, List<SegmentOnDisk> segments, long start) {

  public PartitionOnDisk {
    segments = List.copyOf(segments);
  }

  /**
   * Looks the partition up in a data directory.
   *
   * @throws NoSuchFileException if it is not there
   */
  public static PartitionOnDisk find(Disk disk, Path dataDirectory, TopicPartition partition)
      throws IOException {
    new SnapshotMarker(disk, dataDirectory).requireAbsent();
    Path directory = dataDirectory.resolve(partition.topic() + "-" + partition.partition());
    if (!disk.isDirectory(directory)) {
      throw new NoSuchFileException(directory.toString(), null, "no such partition");
    }
    Optional<ReadOnlyPartition> reader = ReadOnlyPartition.list(disk, directory, partition);
    if (reader.isEmpty() || reader.get().files().logs().isEmpty()) {
      throw new NoSuchFileException(
          directory.resolve("*" + SegmentFiles.LOG).toString(), null, "no segment");
    }
    List<SegmentOnDisk> segments =
        reader.get().files().logs().stream()
            .map(base -> new SegmentOnDisk(reader.get(), base))
            .toList();
    return new PartitionOnDisk(disk, partition, directory, segments, reader.get().startOffset());
  }

  /** What the files are read with. */
  public ReadOnlyPartition reader() {
    return active().reader();
  }

  /** The active segment. */
  public SegmentOnDisk active() {
    return segments.get(segments.size() - 1);
  }

  /** The offset that the next record gets. */
  public long end() throws IOException {
    return reader().endOffset();
  }

  /** The offset after the last one that a segment may hold. */
  long endOf(int index) throws IOException {
    return index + 1 < segments.size() ? segments.get(index + 1).baseOffset() : end();
  }
}
