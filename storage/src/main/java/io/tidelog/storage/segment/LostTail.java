package io.tidelog.storage.segment;

import io.tidelog.disk.Disk;
import io.tidelog.storage.filecache.FileLocation;
import io.tidelog.storage.ids.SegmentFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Index entries past the segment's end show that it lost data. These indexes are the only evidence
 * of what it held, so they are renamed before new ones are built.
 */
final class LostTail {
  private final long endOffset;
  private final long lastOffset;
  private final List<Path> kept;

  private LostTail(long endOffset, long lastOffset, List<Path> kept) {
    this.endOffset = endOffset;
    this.lastOffset = lastOffset;
    this.kept = kept;
  }

  /**
   * Renames the indexes if every non-empty one has entries past the end. Otherwise returns null.
   *
   * @param logBytes the size of the {@code .log}
   * @param endOffset where its valid batches end
   */
  static LostTail keep(Segment.Setting setting, long baseOffset, int logBytes, long endOffset)
      throws IOException {
    Disk disk = setting.disk();
    Path offsetPath = SegmentFiles.path(setting.directory(), baseOffset, SegmentFiles.OFFSET_INDEX);
    Path timePath = SegmentFiles.path(setting.directory(), baseOffset, SegmentFiles.TIME_INDEX);
    long lastOffset = -1;
    try {
      OffsetIndex offsets = OffsetIndex.open(FileLocation.of(disk, offsetPath), baseOffset);
      TimeIndex times = TimeIndex.open(FileLocation.of(disk, timePath), baseOffset);
      int last = offsets.entries() - 1;
      int latest = times.entries() - 1;
      if (last >= 0 && offsets.position(last) < logBytes
          || latest >= 0 && times.offset(latest) < endOffset) {
        return null;
      }
      lastOffset = last < 0 ? lastOffset : offsets.offset(last);
      lastOffset = latest < 0 ? lastOffset : Math.max(lastOffset, times.offset(latest));
    } catch (IOException unreadable) {
      return null; // An unreadable index proves nothing.
    }
    return lastOffset < endOffset
        ? null
        : new LostTail(endOffset, lastOffset, aside(disk, List.of(offsetPath, timePath), logBytes));
  }

  /** The highest offset in a segment's indexes; -1 if they have none or cannot be read. */
  static long lastIndexed(Segment.Setting setting, long baseOffset) {
    Disk disk = setting.disk();
    Path offsetPath = SegmentFiles.path(setting.directory(), baseOffset, SegmentFiles.OFFSET_INDEX);
    Path timePath = SegmentFiles.path(setting.directory(), baseOffset, SegmentFiles.TIME_INDEX);
    try {
      OffsetIndex offsets = OffsetIndex.open(FileLocation.of(disk, offsetPath), baseOffset);
      TimeIndex times = TimeIndex.open(FileLocation.of(disk, timePath), baseOffset);
      return Math.max(
          offsets.entries() == 0 ? -1 : offsets.offset(offsets.entries() - 1),
          times.entries() == 0 ? -1 : times.offset(times.entries() - 1));
    } catch (IOException unreadable) {
      return -1;
    }
  }

  private static List<Path> aside(Disk disk, List<Path> indexes, int logBytes) throws IOException {
    List<Path> kept = new ArrayList<>();
    for (Path index : indexes) {
      Path copy = index.resolveSibling(index.getFileName() + "." + logBytes + ".cut");
      disk.rename(index, copy);
      kept.add(copy);
    }
    return kept;
  }

  /** The log line that names the missing offsets and says how to recover them. */
  String describe(Segment log) {
    return ("%s has %d bytes and ends at offset %d, but its indexes have offsets up to %d: offsets"
            + " %d to %d are missing. To recover them, stop the broker and restore the complete file."
            + " New indexes were written; the old ones are kept in %s")
        .formatted(log, log.sizeBytes(), endOffset, lastOffset, endOffset, lastOffset, kept);
  }

  long endOffset() {
    return endOffset;
  }
}
