package io.tidelog.storage.tools.verify;

import io.tidelog.storage.scan.DamagedStretch;
import io.tidelog.storage.scan.LogPart;
import java.nio.file.Path;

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
record Stretch(int position, int end, long offset, long nextOffset, String found, String expected) {
  static final long NONE = -1;

  /** The same range as the recovery rules take it. */
  DamagedStretch in(Path file) {
    return new DamagedStretch(
        file, new LogPart(position, end, offset, isTail() ? LogPart.OPEN : nextOffset), found);
  }

  boolean isTail() {
    return nextOffset == NONE;
  }
}
