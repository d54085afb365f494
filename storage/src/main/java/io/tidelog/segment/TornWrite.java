package io.tidelog.segment;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.record.RecordBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.zip.CRC32C;

/**
 * Tells what a power cut leaves of appends from other damage. A disk writes a sector whole or not
 * at all, and what was never written reads as zeros: so the file ends early, or zeros run from the
 * start of a batch or sector to the end of that sector. Bytes that are wrong in any other way were
 * written, and changed afterwards.
 */
public final class TornWrite {
  private static final int SECTOR_BYTES = 512;

  private TornWrite() {}

  /** Whether a power cut may be why a part of a log holds no sound batch. */
  public static boolean mayExplain(Disk disk, Path file, LogPart part) throws IOException {
    try (DiskFile log = disk.openReadOnly(file)) {
      return (part.to() == log.sizeBytes() && endsEarly(log, part.from()))
          || lacksSector(log, part);
    }
  }

  /** Whether a file ends inside of the batch at a position; not if its length alone is wrong. */
  public static boolean endsEarly(DiskFile log, int from) throws IOException {
    ByteBuffer header = ByteBuffer.allocate(RecordBatch.HEADER_BYTES);
    if (log.read(header, from) < RecordBatch.HEADER_BYTES) {
      return true;
    }
    RecordBatch torn = RecordBatch.at(header.flip(), 0);
    return torn.magic() == RecordBatch.MAGIC
        && torn.batchLength() > log.sizeBytes() - from - RecordBatch.LOG_OVERHEAD_BYTES
        && torn.crc() != crcFrom(log, from + RecordBatch.ATTRIBUTES_AT);
  }

  private static long crcFrom(DiskFile log, int from) throws IOException {
    CRC32C crc = new CRC32C();
    ByteBuffer piece = ByteBuffer.allocate(1 << 16);
    for (int at = from; log.read(piece.clear(), at) > 0; at += piece.limit()) {
      crc.update(piece.flip());
    }
    return crc.getValue();
  }

  private static boolean lacksSector(DiskFile log, LogPart part) throws IOException {
    ByteBuffer piece = ByteBuffer.allocate(SECTOR_BYTES);
    ByteBuffer zeros = ByteBuffer.allocate(SECTOR_BYTES);
    // A base offset begins with zeros of its own.
    long at = (long) part.from() + Long.numberOfLeadingZeros(part.firstOffset()) / Byte.SIZE;
    while (at < part.to()) {
      int bytes = (int) (SECTOR_BYTES - at % SECTOR_BYTES);
      log.read(piece.clear().limit(bytes), at);
      if (piece.flip().equals(zeros.limit(piece.limit()))) {
        return true;
      }
      at += bytes;
    }
    return false;
  }
}
