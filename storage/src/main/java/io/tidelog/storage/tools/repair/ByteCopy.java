package io.tidelog.storage.tools.repair;

import io.tidelog.disk.DiskFile;
import io.tidelog.disk.DryRunFile;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Copies a range of a file to the start of an empty one. Blocks of zeros are left as holes, because
 * a corrupt file can be larger than the free space.
 */
final class ByteCopy {
  private static final int PIECE_BYTES = 1 << 16;

  private final DiskFile source;
  private final DiskFile copy;

  ByteCopy(DiskFile source, DiskFile copy) {
    this.source = source;
    this.copy = copy;
  }

  /** Copies the bytes between two positions, all of which must exist. */
  void of(long from, long to) throws IOException {
    if (source instanceof DryRunFile original && copy instanceof DryRunFile view) {
      view.copyFrom(original, from, to);
      return;
    }
    ByteBuffer piece = ByteBuffer.allocate(PIECE_BYTES);
    ByteBuffer zeros = ByteBuffer.allocate(PIECE_BYTES);
    for (long at = from; at < to; at += piece.limit()) {
      piece.clear().limit((int) Math.min(PIECE_BYTES, to - at));
      if (source.read(piece, at) < piece.limit()) {
        throw new EOFException(
            "Cannot copy %s: the file ends before byte %d".formatted(source.path(), to));
      }
      boolean isLast = at + piece.limit() == to;
      if (isLast || !piece.flip().equals(zeros.clear().limit(piece.limit()))) {
        copy.write(piece.rewind(), at - from);
      }
    }
  }
}
