package io.tidelog.tiered.inspect;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.disk.ForwardingDisk;
import io.tidelog.disk.ReadOnlyDisk;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.tiered.metadata.RemoteSegment;
import io.tidelog.tiered.read.RemoteFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager.IndexType;

/**
 * Shows remote segments as the files that they were in a partition directory, so that each tool
 * reads them as it reads local ones. A file is downloaded when it is read. For one thread.
 */
final class RemoteDisk extends ForwardingDisk {
  private final RemoteStorageManager manager;
  private final Path directory;
  private final Map<String, Part> parts = new HashMap<>();

  /** The files of the segment that was read last. Tools open a file several times. */
  private final Map<Part, DiskFile> opened = new HashMap<>();

  /** The index is null for the log. */
  private record Part(RemoteSegment segment, IndexType index) {}

  RemoteDisk(
      Disk local, RemoteStorageManager manager, Path directory, Map<Long, RemoteSegment> segments) {
    super(new ReadOnlyDisk(local));
    this.manager = manager;
    this.directory = directory.toAbsolutePath().normalize();
    segments.forEach((base, segment) -> {
      add(base, SegmentFiles.LOG, segment, null);
      add(base, SegmentFiles.OFFSET_INDEX, segment, IndexType.OFFSET);
      add(base, SegmentFiles.TIME_INDEX, segment, IndexType.TIMESTAMP);
      add(segment.endOffset() + 1, SegmentFiles.SNAPSHOT, segment, IndexType.PRODUCER_SNAPSHOT);
      if (!segment.isTxnIndexEmpty()) {
        add(base, SegmentFiles.TXN_INDEX, segment, IndexType.TRANSACTION);
      }
    });
  }

  private void add(long base, String suffix, RemoteSegment segment, IndexType index) {
    Path file = SegmentFiles.path(directory, base, suffix);
    parts.put(file.getFileName().toString(), new Part(segment, index));
  }

  /** Null unless the file is only remote. */
  private Part partOf(Path file) {
    Path path = file.toAbsolutePath().normalize();
    Part part =
        directory.equals(path.getParent()) ? parts.get(path.getFileName().toString()) : null;
    return part == null || super.exists(file) ? null : part;
  }

  @Override
  public List<String> list(Path listed) throws IOException {
    TreeSet<String> names = new TreeSet<>(super.list(listed));
    if (listed.toAbsolutePath().normalize().equals(directory)) {
      names.addAll(parts.keySet());
    }
    return List.copyOf(names);
  }

  @Override
  public boolean exists(Path path) {
    return super.exists(path) || partOf(path) != null;
  }

  @Override
  public long sizeBytes(Path file) throws IOException {
    Part part = partOf(file);
    if (part == null) {
      return super.sizeBytes(file);
    }
    return part.index == null ? part.segment.sizeBytes() : open(part).sizeBytes();
  }

  @Override
  public long modifiedMs(Path file) throws IOException {
    Part part = partOf(file);
    return part == null ? super.modifiedMs(file) : part.segment.eventTimestampMs();
  }

  @Override
  public String identityOf(Path file) throws IOException {
    return partOf(file) == null ? super.identityOf(file) : "";
  }

  @Override
  public ByteBuffer readFirst(Path file, int maxBytes) throws IOException {
    Part part = partOf(file);
    if (part == null) {
      return super.readFirst(file, maxBytes);
    }
    ByteBuffer bytes = ByteBuffer.allocate((int) Math.min(sizeBytes(file), maxBytes));
    open(part).read(bytes, 0);
    return bytes.flip();
  }

  @Override
  public DiskFile openReadOnly(Path file) throws IOException {
    Part part = partOf(file);
    return part == null ? super.openReadOnly(file) : open(part);
  }

  private DiskFile open(Part part) throws IOException {
    opened.keySet().removeIf(other -> !other.segment.equals(part.segment));
    if (!opened.containsKey(part)) {
      opened.put(
          part,
          part.index == null
              ? RemoteFile.of(manager, part.segment.toKafka())
              : IndexFile.download(manager, part.segment, part.index));
    }
    return opened.get(part);
  }
}
