package io.tidelog.storage.scan;

import io.tidelog.disk.DiskFile;
import io.tidelog.record.RecordBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * Decides where a segment continues after a corrupt batch. Brokers and tools all use {@link
 * #after}, for local and remote segments.
 */
public final class SoundBatches {
  private static final int PIECE_BYTES = 1 << 16;

  /**
   * How far to search for the end of a batch with a wrong length, unless a valid batch is farther.
   */
  private static final int MOST_SEARCHED_BYTES = 16 << 20;

  private SoundBatches() {}

  /** Whether a valid batch begins at any byte of the range. */
  public static boolean isAnyIn(DiskFile log, int from, int to) throws IOException {
    return next(log, new LogPart(from, to, 0, LogPart.OPEN)) < to;
  }

  /**
   * The first position in a range at which a valid batch begins: one with a plausible header,
   * offsets that the range may hold, and a matching CRC.
   *
   * @return the end of the range if there is none
   */
  public static int next(DiskFile log, LogPart part) throws IOException {
    ByteBuffer piece = ByteBuffer.allocate(PIECE_BYTES);
    for (int at = part.from();
        part.to() - at >= RecordBatch.HEADER_BYTES;
        at += PIECE_BYTES - RecordBatch.HEADER_BYTES + 1) {
      log.read(piece.clear().limit(Math.min(PIECE_BYTES, part.to() - at)), at);
      piece.flip();
      for (int i = 0; i + RecordBatch.HEADER_BYTES <= piece.limit(); i++) {
        if (piece.get(i + RecordBatch.MAGIC_AT) == RecordBatch.MAGIC
            && BaseOffsetRule.fits(RecordBatch.at(piece, i), part)
            && isSound(log, at + i, part.to())) {
          return at + i;
        }
      }
    }
    return part.to();
  }

  /**
   * Finds the first valid batch in a range that begins with a corrupt batch. A record's value may
   * be a valid batch too, so the search skips the bytes that are known to belong to a corrupt
   * batch. It still takes such a value for a batch of the log if both the length and the contents
   * of the outer batch are corrupt, or if that batch is torn and the value has exactly the next
   * offset.
   *
   * @return the end of the range if there is none
   */
  public static int after(DiskFile log, LogPart part) throws IOException {
    int found = next(log, part.rest(part.from() + 1, part.firstOffset()));
    for (int at = part.from(); at < found && found < part.to(); ) {
      at = endOf(log, part.rest(at, part.firstOffset()), found);
      found = at > found ? next(log, part.rest(at, part.firstOffset())) : found;
    }
    return found;
  }

  /**
   * Where the first batch of a range ends: where its CRC matches, or else at its declared end if a
   * header, zeros or the end of the range are there. A batch that was torn ends with the range.
   *
   * @param found the next bytes that are a valid batch, and the result if nothing shows the end
   */
  private static int endOf(DiskFile log, LogPart part, int found) throws IOException {
    RecordBatch header = headerAt(log, part.from());
    long declared = (long) part.from() + RecordBatch.LOG_OVERHEAD_BYTES + header.batchLength();
    boolean isConfirmed =
        declared >= (long) part.from() + RecordBatch.HEADER_BYTES
            && isBoundary(log, declared, part.to());
    if (header.magic() != RecordBatch.MAGIC || (isConfirmed && declared <= found)) {
      return isConfirmed ? (int) declared : found;
    }
    long limit = isConfirmed ? declared : Math.max(found, (long) part.from() + MOST_SEARCHED_BYTES);
    CRC32C crc = new CRC32C();
    ByteBuffer piece = ByteBuffer.allocate(PIECE_BYTES).limit(0);
    for (int at = part.from() + RecordBatch.ATTRIBUTES_AT; at < Math.min(limit, part.to()); at++) {
      if (!piece.hasRemaining()) {
        int bytes = Math.min(PIECE_BYTES, part.to() - at);
        TruncatedFileException.readFully(log, piece.clear().limit(bytes), at);
        piece.rewind();
      }
      crc.update(piece.get());
      if (crc.getValue() == header.crc()
          && (at + 1 == declared
              || isBoundary(log, at + 1L, part.to())
              || headerAt(log, at + 1).baseOffset() == header.nextOffset())) {
        return at + 1;
      }
    }
    boolean isTorn =
        declared > part.to()
            && BaseOffsetRule.fits(header, part)
            && header.recordCount() == header.lastOffsetDelta() + 1
            && headerAt(log, found).baseOffset() != header.nextOffset();
    return isConfirmed ? (int) declared : isTorn ? part.to() : found;
  }

  private static boolean isBoundary(DiskFile log, long at, int to) throws IOException {
    if (at > to - RecordBatch.HEADER_BYTES) {
      return at <= to;
    }
    RecordBatch next = headerAt(log, (int) at);
    return next.magic() == RecordBatch.MAGIC
        || next.buffer().equals(ByteBuffer.allocate(RecordBatch.HEADER_BYTES));
  }

  /** The bytes at a position, whatever they are. Those past the end of the file are zeros. */
  static RecordBatch headerAt(DiskFile log, int at) throws IOException {
    ByteBuffer header = ByteBuffer.allocate(RecordBatch.HEADER_BYTES);
    log.read(header, at);
    return RecordBatch.at(header.clear(), 0);
  }

  private static boolean isSound(DiskFile log, int at, int to) throws IOException {
    return BatchWalk.headers(log, at, to).nextValid();
  }
}
