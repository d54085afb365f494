package io.tidelog.storage.segment;

import io.tidelog.storage.filecache.FileLocation;
import io.tidelog.storage.filecache.IndexFile;
import io.tidelog.storage.filecache.IndexFile.Width;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.OptionalLong;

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

  /** The first entry of {@link #checksum}. */
  private int firstTrusted = -1;

  /** The sum of the entries' hashes, as they were when they were written or checked. */
  private long checksum;

  private volatile Checksum state = Checksum.MATCHES;

  private enum Checksum {
    NOT_COMPARED,
    MATCHES,
    DIFFERS
  }

  private TimeIndex(long baseOffset, IndexFile file) throws IOException {
    this.baseOffset = baseOffset;
    this.file = file;
    this.lastTimestamp = file.entries() == 0 ? -1 : file.longAt(file.entries() - 1, TIMESTAMP_AT);
  }

  static TimeIndex create(FileLocation location, long baseOffset) throws IOException {
    return new TimeIndex(baseOffset, IndexFile.create(location, ENTRY_BYTES));
  }

  static TimeIndex inMemory(FileLocation location, long baseOffset) throws IOException {
    return new TimeIndex(baseOffset, IndexFile.inMemory(location, ENTRY_BYTES));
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

  /** Adds an entry unless the last one has this timestamp or a larger one. */
  void appendIfLater(long timestamp, long offset) {
    if (timestamp <= lastTimestamp) {
      return;
    }
    synchronized (this) {
      lastTimestamp = timestamp;
      checksum += SegmentSummary.hash(entries(), timestamp, offset);
      ByteBuffer room = file.roomForOne();
      room.putLong(timestamp).putInt((int) (offset - baseOffset));
      file.published();
    }
  }

  /** Drops the entries after this one. */
  synchronized void truncateAfter(int last) throws IOException {
    checksum -= checksum(last + 1, entries());
    file.truncateTo(last + 1);
    lastTimestamp = last < 0 ? -1 : timestamp(last);
    if (last < firstTrusted) {
      trustOnlyLast();
    }
  }

  /** For a caller that checks the last entry, and that none is missing after it. */
  synchronized void trustOnlyLast() throws IOException {
    firstTrusted = entries() - 1;
    checksum = checksum(firstTrusted, entries());
    state = Checksum.MATCHES;
  }

  synchronized void trust(SegmentSummary summary) {
    firstTrusted = summary.firstEntry();
    checksum = summary.timesSum();
    state = Checksum.NOT_COMPARED;
  }

  /**
   * Whether an entry is right, and none is missing after it. The first call may read the index.
   *
   * @param entry -1 for the start of the segment
   */
  boolean isTrustedFrom(int entry) throws IOException {
    int first;
    int count;
    long expected;
    synchronized (this) {
      first = firstTrusted;
      count = entries();
      expected = checksum;
    }
    if (entry >= first && state == Checksum.NOT_COMPARED) {
      state = checksum(first, count) == expected ? Checksum.MATCHES : Checksum.DIFFERS;
    }
    return entry >= first && state == Checksum.MATCHES;
  }

  /** Empty if the entries are known to have changed. */
  synchronized Optional<SegmentSummary> summary(
      int logBytes, int lastCrc, long maxTimestamp, OptionalLong abortsSum) {
    return differsFromSummary()
        ? Optional.empty()
        : Optional.of(
            new SegmentSummary(logBytes, lastCrc, maxTimestamp, firstTrusted, checksum, abortsSum));
  }

  boolean differsFromSummary() {
    return state == Checksum.DIFFERS;
  }

  private long checksum(int from, int to) throws IOException {
    long sum = 0;
    for (int i = Math.max(from, 0); i < to; i++) {
      sum += SegmentSummary.hash(i, timestamp(i), offset(i));
    }
    return sum;
  }

  /** The last entry whose offset is at most this, or -1. */
  int floorByOffset(long offset) throws IOException {
    return file.floor(RELATIVE_OFFSET_AT, Width.UNSIGNED_INT, offset - baseOffset);
  }

  /** The last entry whose timestamp is at most this, or -1. */
  int floorByTimestamp(long timestamp) throws IOException {
    return file.floor(TIMESTAMP_AT, Width.LONG, timestamp);
  }
}
