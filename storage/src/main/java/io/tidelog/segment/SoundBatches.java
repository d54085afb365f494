package io.tidelog.segment;

import io.tidelog.disk.DiskFile;
import io.tidelog.record.RecordBatch;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Searches every byte position after corruption for a valid batch. This distinguishes a torn tail,
 * which holds none, from corruption in the middle of a segment.
 */
public final class SoundBatches {
  private static final int PIECE_BYTES = 1 << 16;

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

  private static boolean isSound(DiskFile log, int at, int to) throws IOException {
    return BatchWalk.headers(log, at, to).nextValid();
  }
}
