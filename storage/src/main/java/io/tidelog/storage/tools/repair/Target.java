package io.tidelog.storage.tools.repair;

import io.tidelog.disk.Disk;
import io.tidelog.storage.checkpoint.LeaderEpochCheckpoint;
import io.tidelog.storage.checkpoint.PartitionMetadata;
import io.tidelog.storage.checkpoint.SideFile;
import io.tidelog.storage.filecache.FileCache;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.recovery.PartitionDirectory;
import io.tidelog.storage.segment.Segment;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * The partition that is being repaired.
 *
 * @param disk the disk that holds it
 * @param partition its name
 * @param folder its directory
 * @param indexIntervalBytes bytes of log per index entry
 * @param isTiered whether offsets before its first segment may be in a remote store
 */
record Target(
    Disk disk, TopicPartition partition, Path folder, int indexIntervalBytes, boolean isTiered) {

  Path path(long baseOffset, String suffix) {
    return SegmentFiles.path(folder, baseOffset, suffix);
  }

  /** Lists its files as they are now. */
  PartitionDirectory files() throws IOException {
    return PartitionDirectory.list(disk, folder);
  }

  Segment.Setting setting() {
    return new Segment.Setting(
        disk, folder, indexIntervalBytes, 0, sentence -> {}, FileCache.forTool());
  }

  /** Code that uses the open segments. */
  @FunctionalInterface
  interface Use {
    void of(List<Segment> segments) throws IOException;
  }

  /** Opens the segments for the duration of a call. */
  void withSegments(Use use) throws IOException {
    List<Segment> segments = new ArrayList<>();
    try {
      for (long base : files().logs()) {
        segments.add(Segment.open(setting(), base));
      }
      use.of(segments);
    } finally {
      for (Segment segment : segments) {
        segment.unpin();
      }
    }
  }

  /** The log end offset: after the last valid batch, or the base of an empty last segment. */
  long end() throws IOException {
    PartitionDirectory files = files();
    return files.logs().isEmpty() ? 0 : files.scan(files.logs().last()).nextOffset();
  }

  /** Whether a broker would read a file of this name. */
  static boolean isNameOfFile(Path file) {
    String name = file.getFileName().toString();
    return name.equals(LeaderEpochCheckpoint.FILE_NAME)
        || name.equals(PartitionMetadata.FILE_NAME)
        || SideFile.named(name).isPresent()
        || Stream.concat(SegmentFiles.OWN_SUFFIXES.stream(), Stream.of(SegmentFiles.SNAPSHOT))
            .anyMatch(suffix -> SegmentFiles.baseOffset(name, suffix).isPresent());
  }

  /** Removes a file durably, if it is there. */
  void remove(Path file) throws IOException {
    if (disk.exists(file)) {
      disk.delete(file);
      disk.syncDirectory(folder);
    }
  }
}
