package io.tidelog.storage.segment;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.filecache.FileLocation;
import io.tidelog.storage.ids.SegmentFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/**
 * Uses both indexes of a segment to check a batch's offsets, which its CRC does not cover. Where
 * compaction has left gaps, a wrong base offset may fit between the neighbouring batches, and only
 * the indexes can reveal it. One index alone never overrules the log, because that index may be
 * what is corrupt.
 */
public final class OffsetWitness {
  /** Has no indexes, so it never overrules a header. */
  public static final OffsetWitness NONE = new OffsetWitness(null, null);

  private final OffsetIndex offsets;
  private final TimeIndex times;

  OffsetWitness(OffsetIndex offsets, TimeIndex times) {
    this.offsets = offsets;
    this.times = times;
  }

  /** Opens a segment's index files read-only; returns {@link #NONE} if they are unreadable. */
  public static OffsetWitness of(Disk disk, Path folder, long baseOffset) {
    Path offsets = SegmentFiles.path(folder, baseOffset, SegmentFiles.OFFSET_INDEX);
    Path times = SegmentFiles.path(folder, baseOffset, SegmentFiles.TIME_INDEX);
    try {
      return new OffsetWitness(
          OffsetIndex.view(FileLocation.of(disk, offsets), baseOffset),
          TimeIndex.view(FileLocation.of(disk, times), baseOffset));
    } catch (IOException toldByWhoeverReliesOnThem) {
      return NONE;
    }
  }

  /** The last offset of a batch: the header's, unless both indexes give another possible one. */
  public long lastOffset(DiskFile log, int position, RecordBatch header) throws IOException {
    long own = header.lastOffset();
    long named = lastOffset(position, own, header.maxTimestamp());
    return named == own || named < offsetAt(log, (long) position + header.sizeBytes())
        ? named
        : own;
  }

  /**
   * The last offset of a batch: the header's, unless both indexes give another one. That one is
   * possible only if it is below the next batch, because Kafka before 4.0 could index the last
   * offset of a later batch.
   *
   * @param position where the batch starts
   * @param own the last offset in its header
   * @param maxTimestamp its largest timestamp
   */
  public long lastOffset(int position, long own, long maxTimestamp) {
    if (offsets == null) {
      return own;
    }
    try {
      int entry = offsets.floorByPosition(position);
      if (entry < 0 || offsets.position(entry) != position || offsets.offset(entry) == own) {
        return own;
      }
      long named = offsets.offset(entry);
      int latest = times.floorByTimestamp(maxTimestamp);
      boolean isNamedTwice =
          latest >= 0 && times.timestamp(latest) == maxTimestamp && times.offset(latest) == named;
      return isNamedTwice ? named : own;
    } catch (IOException toldByWhoeverReliesOnThem) {
      return own;
    }
  }

  private static long offsetAt(DiskFile log, long position) throws IOException {
    ByteBuffer offset = ByteBuffer.allocate(Long.BYTES);
    if (position >= 0) { // a corrupt batch length can be negative
      log.read(offset, position);
    }
    return offset.hasRemaining() ? Long.MAX_VALUE : offset.getLong(0);
  }
}
