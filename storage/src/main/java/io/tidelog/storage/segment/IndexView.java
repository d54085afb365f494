package io.tidelog.storage.segment;

import io.tidelog.disk.Disk;
import io.tidelog.storage.filecache.FileCache;
import io.tidelog.storage.filecache.FileLocation;
import io.tidelog.storage.filecache.IndexFile.Width;
import io.tidelog.storage.filecache.IndexHandles;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.scan.CorruptLogException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.IntConsumer;

/**
 * Read-only access to the two indexes of a segment, for tools that show a search step by step. The
 * searches are the ones that a fetch uses. Entries are not checked against the log.
 */
public final class IndexView {
  private final OffsetIndex offsets;
  private final TimeIndex times;

  IndexView(OffsetIndex offsets, TimeIndex times) {
    this.offsets = offsets;
    this.times = times;
  }

  /**
   * The index files of a segment, without the zeros that Kafka preallocates.
   *
   * @throws java.nio.file.NoSuchFileException if one is missing
   * @throws CorruptLogException if one ends inside an entry
   */
  public static IndexView ofFiles(Disk disk, Path directory, long baseOffset) throws IOException {
    return ofFiles(disk, directory, baseOffset, FileCache.forTool());
  }

  static IndexView ofFiles(Disk disk, Path directory, long baseOffset, FileCache cache)
      throws IOException {
    FileLocation offsets =
        new FileLocation(disk, cache, directory, baseOffset, SegmentFiles.OFFSET_INDEX);
    FileLocation times =
        new FileLocation(disk, cache, directory, baseOffset, SegmentFiles.TIME_INDEX);
    return new IndexView(OffsetIndex.view(offsets, baseOffset), TimeIndex.view(times, baseOffset));
  }

  /** {@link #ofFiles}, or {@link KeptIndexes}. */
  @FunctionalInterface
  public interface Opener {
    IndexView open(Disk disk, Path directory, long baseOffset) throws IOException;
  }

  void keep(IndexHandles.Keep allowed) {
    offsets.file().keep(allowed);
    times.file().keep(allowed);
  }

  public int offsetEntries() {
    return offsets.entries();
  }

  /** The last offset of the batch that an entry of the offset index names. */
  public long offset(int entry) throws IOException {
    return offsets.offset(entry);
  }

  /** Where the batch that an entry of the offset index names starts. */
  public int position(int entry) throws IOException {
    return offsets.position(entry);
  }

  /**
   * The last entry of the offset index whose offset is at most this one, or -1.
   *
   * @param probes receives each entry that a binary search compares, some of them twice
   */
  public int floorByOffset(long offset, IntConsumer probes) throws IOException {
    long relative = offset - offsets.baseOffset();
    return offsets
        .file()
        .floor(OffsetIndex.RELATIVE_OFFSET_AT, Width.UNSIGNED_INT, relative, probes);
  }

  /** The last entry of the offset index whose position is at most this one, or -1. */
  public int floorByPosition(int position) throws IOException {
    return offsets.floorByPosition(position);
  }

  public int timeEntries() {
    return times.entries();
  }

  /** The timestamp of an entry of the time index, ms. */
  public long timestamp(int entry) throws IOException {
    return times.timestamp(entry);
  }

  /** The offset of an entry of the time index. */
  public long offsetOfTime(int entry) throws IOException {
    return times.offset(entry);
  }

  /** Like {@link #floorByOffset}, in the time index. */
  public int floorByTimestamp(long timestampMs, IntConsumer probes) throws IOException {
    return times.file().floor(TimeIndex.TIMESTAMP_AT, Width.LONG, timestampMs, probes);
  }
}
