package io.tidelog.tiered.inspect;

import static io.tidelog.tiered.metadata.MetadataRecords.TOPIC;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.recovery.PartitionDirectory;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.segment.SegmentInspector;
import io.tidelog.storage.segment.SegmentInspector.Item;
import io.tidelog.tiered.metadata.MetadataRecords;
import io.tidelog.tiered.metadata.SegmentCatalog;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.record.internal.MemoryRecords;

/** {@code __remote_log_metadata} as the files of some data directories have it. Read on demand. */
final class StoredMetadata {
  private final Disk disk;
  private final List<Path> dataDirectories;
  private final int partitions;
  private final Map<Integer, Optional<SegmentCatalog>> catalogs = new HashMap<>();

  StoredMetadata(Disk disk, List<Path> dataDirectories, int partitions) {
    this.disk = disk;
    this.dataDirectories = dataDirectories;
    this.partitions = partitions;
  }

  int partitions() {
    return partitions;
  }

  int indexOf(TopicIdPartition partition) {
    return MetadataRecords.partitionOf(partition, partitions);
  }

  /** From the longest replica; empty if none of the directories has one. */
  Optional<SegmentCatalog> catalog(int index) throws IOException {
    if (!catalogs.containsKey(index)) {
      SegmentCatalog longest = null;
      for (Path directory : dataDirectories) {
        Path replica = directory.resolve(TOPIC + "-" + index);
        SegmentCatalog read = disk.isDirectory(replica) ? read(replica, index) : null;
        if (read != null && (longest == null || read.nextOffset() > longest.nextOffset())) {
          longest = read;
        }
      }
      catalogs.put(index, Optional.ofNullable(longest));
    }
    return catalogs.get(index);
  }

  /** A corrupt range shows as a gap in the offsets. One at the end may be an unfinished append. */
  private SegmentCatalog read(Path replica, int index) throws IOException {
    SegmentCatalog catalog = new SegmentCatalog(index);
    PartitionDirectory files = PartitionDirectory.list(disk, replica);
    for (long base : files.logs()) {
      if (base > catalog.nextOffset()) {
        catalog.skipTo(base);
      }
      try (DiskFile log = disk.openReadOnly(files.path(base, SegmentFiles.LOG))) {
        int sizeBytes = (int) Math.min(log.sizeBytes(), Integer.MAX_VALUE);
        SegmentInspector segment =
            new SegmentInspector(log, new LogPart(0, sizeBytes, base, LogPart.OPEN), null);
        for (Item item = segment.nextBatch(range -> {});
            item != null;
            item = segment.nextBatch(range -> {})) {
          RecordBatch batch = segment.contents(item);
          ByteBuffer bytes = batch.buffer().slice(batch.position(), batch.sizeBytes());
          catalog.apply(MemoryRecords.readableRecords(bytes).firstBatch());
        }
      }
    }
    return catalog;
  }
}
