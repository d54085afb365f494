package io.tidelog.segment;

import io.tidelog.segment.IndexFile.Width;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Sparse map from timestamp to offset. No record up to an entry's offset has a larger timestamp.
 *
 * <pre>
 *  at  size  field           meaning
 *   0     8  timestamp       largest timestamp of the segment so far, ms, strictly rising
 *   8     4  relativeOffset  last offset of the first batch that has it - baseOffset, rising
 * </pre>
 *
 * <p>Big-endian, no header, no checksum: it is a cache, like the offset index. An entry is added
 * with an offset index entry if the largest timestamp has increased. When a segment is sealed, its
 * largest timestamp gets an entry.
 */
final class TimeIndex {
  static final int TIMESTAMP_AT = 0;
  static final int TIMESTAMP_SIZE = 8;
  static final int RELATIVE_OFFSET_AT = 8;
  static final int RELATIVE_OFFSET_SIZE = 4;
  static final int ENTRY_BYTES = 12;

  private final long baseOffset;
  private final IndexFile file;

  /** Kept here so that an append never has to read the file. */
  private long lastTimestamp;

  private TimeIndex(long baseOffset, IndexFile file) throws IOException {
    this.baseOffset = baseOffset;
    this.file = file;
    this.lastTimestamp = file.entries() == 0 ? -1 : file.longAt(file.entries() - 1, TIMESTAMP_AT);
  }

  static TimeIndex create(FileLocation location, long baseOffset) throws IOException {
    return new TimeIndex(baseOffset, IndexFile.create(location, ENTRY_BYTES));
  }

  static TimeIndex open(FileLocation location, long baseOffset) throws IOException {
    return new TimeIndex(baseOffset, IndexFile.openPadded(location, ENTRY_BYTES));
  }

  /** Opens an index read-only, without changing its file. */
  static TimeIndex view(FileLocation location, long baseOffset) throws IOException {
    return new TimeIndex(baseOffset, IndexFile.viewPadded(location, ENTRY_BYTES));
  }

  IndexFile file() {
    return file;
  }

  int entries() {
    return file.entries();
  }

  long timestamp(int entry) throws IOException {
    return file.longAt(entry, TIMESTAMP_AT);
  }

  long offset(int entry) throws IOException {
    return baseOffset + Integer.toUnsignedLong(file.intAt(entry, RELATIVE_OFFSET_AT));
  }

  /** Adds an entry unless the last one has this timestamp, or a larger one, already. */
  void appendIfLater(long timestamp, long offset) {
    if (timestamp <= lastTimestamp) {
      return;
    }
    lastTimestamp = timestamp;
    ByteBuffer room = file.roomForOne();
    room.putLong(timestamp).putInt((int) (offset - baseOffset));
    file.published();
  }

  /** The last entry whose timestamp is at most this, or -1. */
  int floorByTimestamp(long timestamp) throws IOException {
    return file.floor(TIMESTAMP_AT, Width.LONG, timestamp);
  }
}
