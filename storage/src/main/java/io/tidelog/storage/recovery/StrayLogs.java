package io.tidelog.storage.recovery;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.scan.BatchWalk;
import io.tidelog.storage.scan.CorruptLogException;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.segment.SegmentSwap;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.NavigableSet;
import java.util.function.Consumer;

/**
 * Handles stray segments, which were copied from elsewhere or misnamed. Such a segment begins
 * inside the previous one and would hide the rest of it.
 */
public final class StrayLogs {
  private final Disk disk;
  private final Path folder;
  private final long knownEnd;

  /**
   * @param folder the partition directory
   * @param knownEnd the log end offset at shutdown, {@link LogPart#OPEN} if unknown
   */
  public StrayLogs(Disk disk, Path folder, long knownEnd) {
    this.disk = disk;
    this.folder = folder;
    this.knownEnd = knownEnd;
  }

  /**
   * Whether a segment is redundant: the previous segment has all offsets up to the next segment, or
   * up to the end of this one.
   */
  public boolean isNeedless(long base) throws IOException {
    List<String> names = disk.list(folder);
    NavigableSet<Long> indexed = indexed(names);
    NavigableSet<Long> others = indexed.contains(base) ? logs(names) : indexed;
    Long before = others.lower(base);
    Long next = others.higher(base);
    return before != null && isWithin(before, base, next == null ? knownEnd : next);
  }

  private boolean isWithin(long outer, long base, long end) throws IOException {
    ClosedLog log = ClosedLog.read(disk, folder, outer, "");
    return log.holds(disk, base)
        && log.end() <= end
        && log.damage().stream().noneMatch(each -> reaches(each.part(), base, log.end()))
        && (log.end() == end || ClosedLog.read(disk, folder, base, "").end() <= log.end());
  }

  private static boolean reaches(LogPart damage, long from, long end) {
    return damage.endOffset() > from && damage.firstOffset() < end;
  }

  /** The segments with a time index, which every segment written in place has. */
  private static NavigableSet<Long> indexed(List<String> names) {
    NavigableSet<Long> indexed = logs(names);
    indexed.retainAll(SegmentFiles.baseOffsets(names, SegmentFiles.TIME_INDEX));
    return indexed;
  }

  private static NavigableSet<Long> logs(List<String> names) {
    return SegmentFiles.baseOffsets(names, SegmentFiles.LOG);
  }

  /**
   * Renames stray segments to their correct names or to {@code .cut} files. To keep startup fast,
   * it reads only segments without a time index that follow one with a time index.
   *
   * @param found the directory's files
   * @return the directory's files afterwards
   */
  public Listing putRight(Listing found, Consumer<String> repairs) throws IOException {
    NavigableSet<Long> logs = found.logs();
    if (logs.size() < 2) {
      return found;
    }
    NavigableSet<Long> indexed = indexed(found.names());
    for (long base : logs) {
      Long before = indexed.lower(base);
      if (before != null && !indexed.contains(base)) {
        long end = endByHeaders(before);
        if (end > base) {
          putRight(base, logs.contains(end) ? LogPart.AS_FOUND : end, repairs);
        }
      }
    }
    return indexed.size() == logs.size() ? found : Listing.of(disk, folder);
  }

  /**
   * @param free the end offset of the previous segment, if no segment begins there
   */
  private void putRight(long base, long free, Consumer<String> repairs) throws IOException {
    Path log = SegmentFiles.path(folder, base, SegmentFiles.LOG);
    Path right = log;
    if (isNeedless(base)) {
      right = new CutCopy(disk).insteadOf(log);
    } else if (firstOffset(log) == free) {
      right = SegmentFiles.path(folder, free, SegmentFiles.LOG);
      disk.rename(log, right);
    }
    if (!right.equals(log)) {
      disk.syncDirectory(folder);
      new SegmentSwap(disk, folder, base).clear();
      repairs.accept(
          "%s overlaps the previous segment and was renamed to %s"
              .formatted(log, right.getFileName()));
    }
  }

  private long firstOffset(Path log) throws IOException {
    ByteBuffer offset = ByteBuffer.allocate(Long.BYTES);
    try (DiskFile file = disk.openReadOnly(log)) {
      return file.read(offset, 0) == Long.BYTES ? offset.getLong(0) : LogPart.OPEN;
    }
  }

  /** The offset after the last batch, according to the batch headers. */
  private long endByHeaders(long base) throws IOException {
    long end = base;
    try (DiskFile log = disk.openReadOnly(SegmentFiles.path(folder, base, SegmentFiles.LOG))) {
      int sizeBytes = (int) Math.min(log.sizeBytes(), Integer.MAX_VALUE);
      BatchWalk walk = BatchWalk.headers(log, 0, sizeBytes);
      while (walk.next()) {
        end = walk.batch().nextOffset();
      }
    } catch (CorruptLogException damaged) {
      return end;
    }
    return end;
  }
}
