package io.tidelog.storage.tools.verify;

import io.tidelog.disk.DiskFile;
import io.tidelog.storage.scan.BatchWalk;
import io.tidelog.storage.scan.DamagedStretch;
import io.tidelog.storage.scan.LogPart;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;

/**
 * A corrupt range of a segment.
 *
 * @param position where it starts
 * @param end where the next valid batch starts, or the file ends
 * @param offset the offset that was expected there
 * @param nextOffset the offset of the next valid batch, or {@link #NONE}
 * @param found what is there
 * @param expected what should be there
 */
@NullMarked
record Stretch(int position, int end, long offset, long nextOffset, String found, String expected) {
  static final long NONE = -1;

  /**
   * The corrupt range at the start of the rest of a file.
   *
   * @param end where the range ends
   */
  static Stretch of(DiskFile file, LogPart rest, int end, BatchWalk.Defect defect)
      throws IOException {
    long nextOffset = NONE;
    if (end < rest.to()) {
      ByteBuffer offset = ByteBuffer.allocate(Long.BYTES);
      file.read(offset, end);
      nextOffset = offset.getLong(0);
    }
    return new Stretch(
        rest.from(), end, rest.firstOffset(), nextOffset, defect.found(), defect.expected());
  }

  /** The same range as the recovery rules take it. */
  DamagedStretch in(Path file) {
    return new DamagedStretch(
        file, new LogPart(position, end, offset, isTail() ? LogPart.OPEN : nextOffset), found);
  }

  boolean isTail() {
    return nextOffset == NONE;
  }
}
