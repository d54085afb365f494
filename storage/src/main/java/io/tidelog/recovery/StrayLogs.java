package io.tidelog.recovery;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.segment.BatchWalk;
import io.tidelog.segment.CorruptLogException;
import io.tidelog.segment.LogPart;
import io.tidelog.segment.SegmentFiles;
import io.tidelog.segment.SegmentSwap;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.NavigableSet;
import java.util.function.Consumer;

/**
 * Logs that nobody wrote where they lie: copied from elsewhere, or under a wrong name. Such a log
 * begins inside of the one before it and would hide the rest of that.
 */
public final class StrayLogs {
  private final Disk disk;
  private final Path folder;
  private final long knownEnd;

  /**
   * @param folder the partition's
   * @param knownEnd where the last log ended when it was stopped, {@link LogPart#OPEN} if unknown
   */
  public StrayLogs(Disk disk, Path folder, long knownEnd) {
    this.disk = disk;
    this.folder = folder;
    this.knownEnd = knownEnd;
  }

  /**
   * Whether nothing would be missing without a log: the one before it has all offsets up to the
   * next one, or up to the end of this one.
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

  /** Those that have what each log gets that is written here. */
  private static NavigableSet<Long> indexed(List<String> names) {
    NavigableSet<Long> indexed = logs(names);
    indexed.retainAll(SegmentFiles.baseOffsets(names, SegmentFiles.TIME_INDEX));
    return indexed;
  }

  private static NavigableSet<Long> logs(List<String> names) {
    return SegmentFiles.baseOffsets(names, SegmentFiles.LOG);
  }

  /**
   * Gives them their right names, or those of copies. Looks only at logs without a time index
   * behind one that has it, so that a start reads nothing else.
   *
   * @param found what lies in the folder
   * @return what lies there afterwards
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
   * @param free the offset at which the log before it ends, if none begins there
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

  /** The offset after the last batch, as the headers have it. */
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
