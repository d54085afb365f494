package io.tidelog.console.bytes;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.readonly.ListedSegment;
import io.tidelog.storage.readonly.SearchedSegment;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.segment.IndexView;
import io.tidelog.storage.segment.IndexWalk;
import io.tidelog.storage.segment.TimedSegment;
import io.tidelog.storage.view.SegmentInfo;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A segment with the size that it had when the request began. A closed segment is read from its
 * files even in a live log, so that a look at thousands of them does not make the broker load them.
 */
final class InspectedSegment implements TimedSegment, SearchedSegment {
  private final Folder folder;
  private final long baseOffset;
  private final long endOffset;
  private final int sizeBytes;
  private final boolean isActive;
  private final SegmentInfo live;
  private final ListedSegment listed;

  /** The directory of a partition. */
  record Folder(Disk disk, Path directory, String topicId, Cache cache) {}

  /** Remembers what was read from segments that have not changed in size since. Any thread. */
  static final class Cache {
    private static final int MAX_ENTRIES = 20_000;

    private record Key(String topicId, Path directory, long baseOffset, int sizeBytes) {}

    private final Map<Key, Long> maxTimestamps = new ConcurrentHashMap<>();

    private long put(Key key, long maxTimestamp) {
      if (maxTimestamps.size() >= MAX_ENTRIES) {
        maxTimestamps.clear();
      }
      maxTimestamps.put(key, maxTimestamp);
      return maxTimestamp;
    }
  }

  /**
   * A segment of a folder.
   *
   * @param endOffset the base offset of the next segment, or {@link LogPart#OPEN}
   * @param live null without a broker
   * @param listed null with a broker
   */
  InspectedSegment(
      Folder folder,
      long baseOffset,
      long endOffset,
      int sizeBytes,
      SegmentInfo live,
      ListedSegment listed) {
    this.endOffset = endOffset;
    this.folder = folder;
    this.baseOffset = baseOffset;
    this.sizeBytes = sizeBytes;
    this.isActive = endOffset == LogPart.OPEN;
    this.live = live;
    this.listed = listed;
  }

  @Override
  public long baseOffset() {
    return baseOffset;
  }

  @Override
  public int sizeBytes() {
    return sizeBytes;
  }

  @Override
  public long endOffset() {
    return endOffset;
  }

  Path path(String suffix) {
    return SegmentFiles.path(folder.directory, baseOffset, suffix);
  }

  @Override
  public Path file() {
    return live != null ? path(SegmentFiles.LOG) : listed.file();
  }

  @Override
  public DiskFile open() throws IOException {
    return live != null ? folder.disk.openReadOnly(file()) : listed.open();
  }

  /** A broker keeps the newest entries of the active segment in memory. */
  @Override
  public IndexView indexes() throws IOException {
    return live != null && isActive
        ? live.indexView()
        : IndexView.ofFiles(folder.disk, folder.directory, baseOffset);
  }

  @Override
  public long modifiedMs() throws IOException {
    return folder.disk.modifiedMs(file());
  }

  @Override
  public long firstTimestamp() throws IOException {
    if (live != null) {
      return live.firstTimestamp();
    }
    ByteBuffer header = ByteBuffer.allocate(RecordBatch.HEADER_BYTES);
    try (DiskFile log = open()) {
      boolean isWhole = log.read(header, 0) == RecordBatch.HEADER_BYTES;
      RecordBatch batch = RecordBatch.at(header.clear(), 0);
      return isWhole && batch.magic() == RecordBatch.MAGIC
          ? batch.maxTimestamp()
          : RecordBatch.NO_TIMESTAMP;
    }
  }

  @Override
  public long maxTimestamp() throws IOException {
    if (live != null && isActive) {
      return live.indexedMaxTimestamp();
    }
    Long known = folder.cache.maxTimestamps.get(key());
    if (known != null) {
      return known;
    }
    long ms = isActive ? 0 : closingTimeEntry();
    if (ms <= 0) {
      ms = live != null ? live.indexedMaxTimestamp() : listed.maxTimestamp();
    }
    return folder.cache.put(key(), ms);
  }

  /** A roll gives the largest timestamp the last entry. Returns 0 if there is none. */
  private long closingTimeEntry() throws IOException {
    int entryBytes = IndexWalk.TIME_ENTRY.sizeBytes();
    try (DiskFile index = folder.disk.openReadOnly(path(SegmentFiles.TIME_INDEX))) {
      long size = index.sizeBytes();
      ByteBuffer entry = ByteBuffer.allocate(entryBytes);
      if (size > 0 && size % entryBytes == 0) {
        index.read(entry, size - entryBytes);
      }
      return IndexWalk.TIME_ENTRY.at(0).valueIn(entry.clear(), 0);
    } catch (NoSuchFileException missing) {
      return 0;
    }
  }

  private Cache.Key key() {
    return new Cache.Key(
        folder.topicId,
        folder.directory,
        baseOffset,
        live != null ? sizeBytes : listed.sizeBytes());
  }
}
