package io.tidelog.storage.segment;

import io.tidelog.storage.filecache.FileLocation;
import io.tidelog.storage.filecache.IndexFile;
import io.tidelog.storage.filecache.IndexFile.Width;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Sparse map from offset to file position; one entry about every {@code index.interval.bytes} of
 * log.
 *
 * <pre>
 *  at  size  field           meaning
 *   0     4  relativeOffset  last offset of a batch - baseOffset, strictly rising
 *   4     4  position        byte in the .log file at which that batch starts, strictly rising
 * </pre>
 *
 * <p>Big-endian, no header, no checksum: it is a cache. Each entry is checked against the log when
 * it is used. If it is wrong, or a rule above is broken, the index is rebuilt from the log.
 */
public final class OffsetIndex {
  static final int RELATIVE_OFFSET_AT = 0;
  static final int RELATIVE_OFFSET_SIZE = 4;
  static final int POSITION_AT = 4;
  static final int POSITION_SIZE = 4;
  public static final int ENTRY_BYTES = 8;

  private final long baseOffset;
  private final IndexFile file;

  private OffsetIndex(long baseOffset, IndexFile file) {
    this.baseOffset = baseOffset;
    this.file = file;
  }

  static OffsetIndex create(FileLocation location, long baseOffset) throws IOException {
    return new OffsetIndex(baseOffset, IndexFile.create(location, ENTRY_BYTES));
  }

  static OffsetIndex inMemory(FileLocation location, long baseOffset) {
    return new OffsetIndex(baseOffset, IndexFile.inMemory(location, ENTRY_BYTES));
  }

  static OffsetIndex open(FileLocation location, long baseOffset) throws IOException {
    return new OffsetIndex(baseOffset, IndexFile.openPadded(location, ENTRY_BYTES));
  }

  /** Opens an index read-only, without changing its file. */
  static OffsetIndex view(FileLocation location, long baseOffset) throws IOException {
    return new OffsetIndex(baseOffset, IndexFile.viewPadded(location, ENTRY_BYTES));
  }

  IndexFile file() {
    return file;
  }

  int entries() {
    return file.entries();
  }

  long offset(int entry) throws IOException {
    return baseOffset + Integer.toUnsignedLong(file.intAt(entry, RELATIVE_OFFSET_AT));
  }

  int position(int entry) throws IOException {
    return file.intAt(entry, POSITION_AT);
  }

  /** The fields of an entry. */
  record Entry(int number, long offset, int position) {}

  /** Reads both fields at the cost of one. */
  Entry entry(int number) throws IOException {
    long both = file.longAt(number, RELATIVE_OFFSET_AT);
    return new Entry(number, baseOffset + (both >>> Integer.SIZE), (int) both);
  }

  void append(long offset, int position) {
    ByteBuffer room = file.roomForOne();
    room.putInt((int) (offset - baseOffset)).putInt(position);
    file.published();
  }

  /** The last entry whose offset is at most this, or -1. */
  int floorByOffset(long offset) throws IOException {
    return file.floor(RELATIVE_OFFSET_AT, Width.UNSIGNED_INT, offset - baseOffset);
  }

  long baseOffset() {
    return baseOffset;
  }

  /** The last entry whose position is at most this, or -1. */
  int floorByPosition(long position) throws IOException {
    return file.floor(POSITION_AT, Width.UNSIGNED_INT, position);
  }
}
