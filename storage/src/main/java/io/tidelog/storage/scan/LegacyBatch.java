package io.tidelog.storage.scan;

import io.tidelog.disk.DiskFile;
import io.tidelog.record.Layout;
import io.tidelog.record.RecordBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32;

/**
 * A message in format 0 or 1, which Kafka wrote before 0.11. Tidelog does not serve these formats.
 * It recognises them so that no tool mistakes them for corruption.
 *
 * <pre>
 *  at  size  field       meaning
 *   0     8  offset      of the message; of the last inner message if it is compressed
 *   8     4  length      bytes that follow this field
 *  12     4  crc         CRC-32 of everything after it
 *  16     1  magic       format version, 0 or 1
 *  17     1  attributes  bits 0 to 2: compression codec
 *  18     …  the rest
 * </pre>
 *
 * @param sizeBytes the size of the message, including its header
 * @param offset its last offset
 * @param magic its format version
 * @param isCompressed whether it wraps other messages, which may have lower offsets
 */
public record LegacyBatch(int sizeBytes, long offset, int magic, boolean isCompressed) {
  /** The fields that both formats start with. */
  public static final Layout HEADER =
      Layout.empty()
          .then("offset", 8)
          .then("length", 4)
          .then("crc", 4)
          .then("magic", 1)
          .then("attributes", 1);

  private static final int LENGTH_AT = 8;
  private static final int CRC_AT = 12;
  private static final int MAGIC_AT = 16;
  private static final int ATTRIBUTES_AT = 17;
  private static final int HEADER_BYTES = 18;
  private static final int CODEC_MASK = 7;
  private static final int MIN_LENGTH = 14;
  private static final int CHUNK_BYTES = 1 << 16;

  /** Returns the valid message that starts at a position and ends by {@code to}, or null. */
  public static LegacyBatch at(DiskFile log, int position, int to) throws IOException {
    ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES);
    if (log.read(header, position) < HEADER_BYTES || !isPlausible(header, 0, to - position)) {
      return null;
    }
    int sizeBytes = CRC_AT + header.getInt(LENGTH_AT);
    if (crc(log, position + MAGIC_AT, position + sizeBytes) != header.getInt(CRC_AT)) {
      return null;
    }
    boolean isCompressed = (header.get(ATTRIBUTES_AT) & CODEC_MASK) != 0;
    return new LegacyBatch(sizeBytes, header.getLong(0), header.get(MAGIC_AT), isCompressed);
  }

  /**
   * Searches a corrupt range, from its second byte, for a valid message with an offset that it may
   * hold. A range that is one batch has none: such bytes are a record's value.
   *
   * @return the position of the first one, or the end of the part
   */
  public static int after(DiskFile log, LogPart part) throws IOException {
    RecordBatch batch = SoundBatches.headerAt(log, part.from());
    if (batch.magic() == RecordBatch.MAGIC && batch.sizeBytes() == part.to() - part.from()) {
      return part.to();
    }
    ByteBuffer chunk = ByteBuffer.allocate(Math.min(CHUNK_BYTES, part.to() - part.from()));
    int start = part.from() + 1;
    while (part.to() - start >= HEADER_BYTES) {
      int bytes = Math.min(CHUNK_BYTES, part.to() - start);
      TruncatedFileException.readFully(log, chunk.clear().limit(bytes), start);
      int candidates = bytes - HEADER_BYTES + 1;
      for (int i = 0; i < candidates; i++) {
        if (isPlausible(chunk, i, part.to() - start - i)
            && BaseOffsetRule.fits(chunk.getLong(i), 0, part.firstOffset(), part.endOffset())
            && at(log, start + i, part.to()) != null) {
          return start + i;
        }
      }
      start += candidates;
    }
    return part.to();
  }

  private static boolean isPlausible(ByteBuffer bytes, int at, int availableBytes) {
    int magic = bytes.get(at + MAGIC_AT);
    int length = bytes.getInt(at + LENGTH_AT);
    return (magic == 0 || magic == 1) && length >= MIN_LENGTH && length <= availableBytes - CRC_AT;
  }

  private static int crc(DiskFile log, int from, int to) throws IOException {
    CRC32 crc = new CRC32();
    ByteBuffer chunk = ByteBuffer.allocate(Math.min(CHUNK_BYTES, to - from));
    for (int at = from; at < to; at += chunk.limit()) {
      TruncatedFileException.readFully(
          log, chunk.clear().limit(Math.min(CHUNK_BYTES, to - at)), at);
      crc.update(chunk.flip());
    }
    return (int) crc.getValue();
  }
}
