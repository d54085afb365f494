package io.tidelog.storage.recovery;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.disk.NotAFileException;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.scan.CorruptLogException;
import io.tidelog.storage.scan.DamagedStretch;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.scan.SoundWalk;
import io.tidelog.storage.segment.IndexWalk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The scan of a sealed segment's {@code .log} file, which may have a suffix such as {@code .swap}.
 *
 * @param file the file
 * @param baseOffset the offset in its name
 * @param sizeBytes its size
 * @param end the offset after its last valid batch, or its base offset if it has none
 * @param damage its corrupt ranges, and any data that is missing at its end
 */
public record ClosedLog(
    Path file, long baseOffset, int sizeBytes, long end, List<DamagedStretch> damage) {

  /**
   * Reads a segment and checks the CRC of every batch.
   *
   * @param ending the suffix of its files, such as {@link SegmentFiles#SWAP}, or the empty string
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
   * The offset after the last one that the indexes list. They were complete when the segment was
   * sealed. Without a time index, its end is unknown.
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

  /** Whether the segment has no known corrupt or missing data. */
  public boolean isWhole() {
    return damage.isEmpty();
  }

  /** Whether a valid batch contains this offset. */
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

  /**
   * The position of the first valid batch at or after an offset; the file size if there is none.
   */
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
