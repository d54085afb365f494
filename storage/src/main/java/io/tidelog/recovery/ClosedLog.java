package io.tidelog.recovery;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.disk.NotAFileException;
import io.tidelog.segment.CorruptLogException;
import io.tidelog.segment.DamagedStretch;
import io.tidelog.segment.IndexWalk;
import io.tidelog.segment.LogPart;
import io.tidelog.segment.SegmentFiles;
import io.tidelog.segment.SoundWalk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A log that is not written to any more, read as it lies in a partition directory, whatever its
 * ending.
 *
 * @param file the log
 * @param baseOffset in its name
 * @param sizeBytes its length
 * @param end the offset after its last valid batch, its base offset if it has none
 * @param damage what in it is no valid batch, and what is missing behind its end
 */
public record ClosedLog(
    Path file, long baseOffset, int sizeBytes, long end, List<DamagedStretch> damage) {

  /**
   * Reads one, with the CRC of every batch.
   *
   * @param ending of its files, as {@link SegmentFiles#SWAP}; or nothing
   */
  public static ClosedLog read(Disk disk, Path directory, long baseOffset, String ending)
      throws IOException {
    Path file = SegmentFiles.path(directory, baseOffset, SegmentFiles.LOG + ending);
    try (DiskFile log = disk.openReadOnly(file)) {
      SegmentScan scan = SegmentScan.read(log, baseOffset, LogPart.OPEN, SoundWalk.Trust.NONE);
      List<DamagedStretch> damage = new ArrayList<>(scan.damage());
      int sizeBytes = scan.sizeBytes();
      long end = scan.nextOffset();
      long named = namedEnd(disk, directory, baseOffset, ending);
      if (named > end && damage.isEmpty()) {
        damage.add(
            new DamagedStretch(
                file,
                new LogPart(sizeBytes, sizeBytes, end, named),
                "the file ends at offset %d, %s"
                    .formatted(
                        end,
                        named == LogPart.OPEN
                            ? "and has no time index to confirm that it is complete"
                            : "but its indexes have later offsets")));
      }
      return new ClosedLog(file, baseOffset, sizeBytes, end, damage);
    }
  }

  /**
   * The offset after the last one that its indexes name. They were complete when it was closed, so
   * without a time index nobody knows where it ended.
   */
  private static long namedEnd(Disk disk, Path directory, long baseOffset, String ending)
      throws IOException {
    Path times = SegmentFiles.path(directory, baseOffset, SegmentFiles.TIME_INDEX + ending);
    Path offsets = SegmentFiles.path(directory, baseOffset, SegmentFiles.OFFSET_INDEX + ending);
    if (!disk.exists(times)) {
      return LogPart.OPEN;
    }
    long end = baseOffset;
    try (DiskFile index = disk.openReadOnly(times)) {
      end = endOf(IndexWalk.times(index, baseOffset), end);
    } catch (NotAFileException other) {
      return LogPart.OPEN;
    }
    if (disk.exists(offsets)) {
      try (DiskFile index = disk.openReadOnly(offsets)) {
        end = endOf(IndexWalk.offsets(index, baseOffset), end);
      } catch (NotAFileException other) {
        return end;
      }
    }
    return end;
  }

  private static long endOf(IndexWalk entries, long atLeast) throws IOException {
    long end = atLeast;
    try {
      while (entries.next()) {
        end = Math.max(end, entries.offset() + 1);
      }
    } catch (CorruptLogException tellsNoMore) {
      return end;
    }
    return end;
  }

  /** Whether nothing is missing in it, as far as it can be told. */
  public boolean isWhole() {
    return damage.isEmpty();
  }

  /** Whether a valid batch has an offset. */
  boolean holds(Disk disk, long offset) throws IOException {
    try (DiskFile log = disk.openReadOnly(file)) {
      SoundWalk walk = PartitionDirectory.walk(log, baseOffset, SoundWalk.Trust.NONE);
      boolean isBefore = walk.next();
      while (isBefore && walk.batch().nextOffset() <= offset) {
        isBefore = walk.next();
      }
      return isBefore && walk.batch().baseOffset() <= offset;
    }
  }

  /** Where the first valid batch at or after an offset starts; its length if there is none. */
  int positionOf(Disk disk, long offset) throws IOException {
    try (DiskFile log = disk.openReadOnly(file)) {
      SoundWalk walk = PartitionDirectory.walk(log, baseOffset, SoundWalk.Trust.NONE);
      while (walk.next()) {
        if (walk.batch().baseOffset() >= offset) {
          return walk.position();
        }
      }
      return sizeBytes;
    }
  }
}
