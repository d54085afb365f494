package io.tidelog.storage.scan;

import static io.tidelog.storage.scan.SoundBatches.headerAt;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.record.RecordBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.zip.CRC32C;

/**
 * Distinguishes a torn write after a power failure from other corruption. A disk writes a sector
 * entirely or not at all, and unwritten data reads as zeros. So either the file ends early, or
 * zeros run from the start of a batch or sector to the end of that sector. Bytes that are wrong in
 * any other way were changed after they were written.
 *
 * <p>So beyond the recovery point, corruption that zeroes a sector passes for a torn write, and so
 * it does in the whole log if the recovery point is lost too. Stale bytes in unflushed blocks pass
 * for corruption. If the header of the last batch is destroyed, its offsets are unknown and may be
 * reused.
 */
public final class TornWrite {
  private static final int SECTOR_BYTES = 512;
  private static final int CRC_POLYNOMIAL = 0x82F63B78;
  private static final int UNKNOWN = -1;

  /** At this size, one torn batch in 256 has the same CRC error as a single flipped bit. */
  private static final int MOST_SEARCHED_BYTES = 2 << 20;

  /** Generous: records differ in their offsets, so zstd fits only about two into a byte. */
  private static final int MOST_RECORDS_PER_BYTE = 1024;

  private TornWrite() {}

  /** Whether a torn write can explain a corrupt range. */
  public static boolean mayExplain(Disk disk, Path file, LogPart part) throws IOException {
    try (DiskFile log = disk.openReadOnly(file)) {
      return (part.to() == log.sizeBytes() && endsEarly(log, part.from()))
          || lacksSector(log, part);
    }
  }

  /** Whether a file ends inside the batch at a position. False if only the length is wrong. */
  public static boolean endsEarly(DiskFile log, int from) throws IOException {
    if (log.sizeBytes() - from < RecordBatch.HEADER_BYTES) {
      return true;
    }
    RecordBatch torn = headerAt(log, from);
    return torn.magic() == RecordBatch.MAGIC
        && torn.batchLength() > log.sizeBytes() - from - RecordBatch.LOG_OVERHEAD_BYTES
        && crcDifference(log, torn, from, log.sizeBytes()) != 0;
  }

  /**
   * The offset after a corrupt last batch, according to what remains of its header. Returns the
   * range's first offset if the bytes were never a batch.
   *
   * @param tail a corrupt range that no torn write explains
   */
  public static long endOffset(Disk disk, Path file, LogPart tail) throws IOException {
    try (DiskFile log = disk.openReadOnly(file)) {
      RecordBatch header = headerAt(log, tail.from());
      boolean wasBatch =
          header.baseOffset() == tail.firstOffset()
              || header.sizeBytes() == tail.to() - tail.from()
              || crcDifference(log, header, tail.from(), tail.to()) == 0;
      return tail.firstOffset() + (wasBatch ? Math.max(0, offsetsOf(log, header, tail)) : 0);
    }
  }

  /**
   * The offset delta and the record count both give the number. If they differ, the CRC decides. If
   * it confirms neither, the largest plausible number is used, and at least one per byte.
   */
  private static int offsetsOf(DiskFile log, RecordBatch header, LogPart tail) throws IOException {
    int byDelta = header.lastOffsetDelta() + 1;
    if (byDelta == header.recordCount() && byDelta > 0) {
      return byDelta;
    }
    int bytes = tail.to() - tail.from();
    int most = bytes;
    for (int count : new int[] {byDelta, header.recordCount()}) {
      header
          .buffer()
          .putInt(RecordBatch.LAST_OFFSET_DELTA_AT, count - 1)
          .putInt(RecordBatch.RECORD_COUNT_AT, count);
      if (crcDifference(log, header, tail.from(), tail.to()) == 0) {
        return count;
      }
      most = count / MOST_RECORDS_PER_BYTE <= bytes ? Math.max(most, count) : most;
    }
    return most;
  }

  /** The XOR of a header's CRC and the CRC computed over it and the records up to a position. */
  private static int crcDifference(DiskFile log, RecordBatch header, int from, long to)
      throws IOException {
    CRC32C crc = new CRC32C();
    crc.update(header.buffer().duplicate().position(RecordBatch.ATTRIBUTES_AT));
    ByteBuffer piece = ByteBuffer.allocate(1 << 16);
    for (long at = (long) from + RecordBatch.HEADER_BYTES; at < to; at += piece.capacity()) {
      log.read(piece.clear().limit((int) Math.min(piece.capacity(), to - at)), at);
      crc.update(piece.flip());
    }
    return (int) (crc.getValue() ^ header.crc());
  }

  /** Records may hold zeros too, so if the CRC locates the wrong byte, other zeros are ignored. */
  private static boolean lacksSector(DiskFile log, LogPart part) throws IOException {
    // A base offset has leading zeros of its own.
    int from = part.from() + Long.numberOfLeadingZeros(part.firstOffset()) / Byte.SIZE;
    int wrong = onlyWrongByte(log, part);
    if (wrong == UNKNOWN) {
      return hasZeros(log, from, part.to());
    }
    return hasZeros(log, from, part.from() + RecordBatch.ATTRIBUTES_AT)
        || hasZeros(log, Math.max(from, wrong - wrong % SECTOR_BYTES), wrong + 1);
  }

  /**
   * The byte whose flipped bit explains a CRC mismatch; the batch's start if the contents are
   * intact.
   */
  private static int onlyWrongByte(DiskFile log, LogPart part) throws IOException {
    int bytes = part.to() - part.from() - RecordBatch.ATTRIBUTES_AT;
    if (bytes > MOST_SEARCHED_BYTES) {
      return UNKNOWN;
    }
    int difference = crcDifference(log, headerAt(log, part.from()), part.from(), part.to());
    if (Integer.bitCount(difference) <= 1) {
      return part.from();
    }
    // Runs the CRC backwards, bit by bit, to where the difference arose.
    for (int bit = 0; bit < bytes * Byte.SIZE; bit++) {
      difference = difference < 0 ? ((difference ^ CRC_POLYNOMIAL) << 1) | 1 : difference << 1;
      if (difference == 1) {
        return part.to() - 1 - bit / Byte.SIZE;
      }
    }
    return UNKNOWN;
  }

  /**
   * Whether zeros fill the rest of the first sector, or a later one that begins before {@code to}.
   */
  private static boolean hasZeros(DiskFile log, int from, int to) throws IOException {
    ByteBuffer piece = ByteBuffer.allocate(SECTOR_BYTES);
    ByteBuffer zeros = ByteBuffer.allocate(SECTOR_BYTES);
    for (long at = from; at < to; at += SECTOR_BYTES - at % SECTOR_BYTES) {
      log.read(piece.clear().limit((int) (SECTOR_BYTES - at % SECTOR_BYTES)), at);
      if (piece.flip().equals(zeros.limit(piece.limit()))) {
        return true;
      }
    }
    return false;
  }
}
