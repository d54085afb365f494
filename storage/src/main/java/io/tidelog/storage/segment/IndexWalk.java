package io.tidelog.storage.segment;

import io.tidelog.disk.DiskFile;
import io.tidelog.record.Layout;
import io.tidelog.storage.scan.CorruptLogException;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Iterates over the entries of an index file, for tools that show or check it. It changes nothing,
 * needs no {@code .log}, and holds one window in memory.
 *
 * <p>Kafka preallocates the index of an active segment with zeros. Those are not entries; see
 * {@link #unusedBytes}.
 *
 * <p>Not thread-safe.
 */
public final class IndexWalk {
  /** The fields of an entry of an offset index. */
  public static final Layout OFFSET_ENTRY =
      Layout.empty()
          .then("relativeOffset", OffsetIndex.RELATIVE_OFFSET_SIZE)
          .then("position", OffsetIndex.POSITION_SIZE);

  /** The fields of an entry of a time index. */
  public static final Layout TIME_ENTRY =
      Layout.empty()
          .then("timestamp", TimeIndex.TIMESTAMP_SIZE)
          .then("relativeOffset", TimeIndex.RELATIVE_OFFSET_SIZE);

  private static final int WINDOW_BYTES =
      1024 * OffsetIndex.ENTRY_BYTES * TimeIndex.ENTRY_BYTES / Integer.BYTES;

  private final DiskFile file;
  private final EntryKind kind;
  private final long baseOffset;
  private final long sizeBytes;
  private final ByteBuffer window;
  private long windowAt;
  private long position = -1;
  private long next;
  private long unusedBytes;
  private long first;
  private long second;

  private enum EntryKind {
    OFFSETS(OffsetIndex.ENTRY_BYTES),
    TIMES(TimeIndex.ENTRY_BYTES);

    private final int entryBytes;

    EntryKind(int entryBytes) {
      this.entryBytes = entryBytes;
    }
  }

  private IndexWalk(DiskFile file, EntryKind kind, long baseOffset) throws IOException {
    this.file = file;
    this.kind = kind;
    this.baseOffset = baseOffset;
    this.sizeBytes = file.sizeBytes();
    this.window = ByteBuffer.allocate((int) Math.min(WINDOW_BYTES, sizeBytes)).limit(0);
  }

  /** A walk over an offset index of the segment with this base offset. */
  public static IndexWalk offsets(DiskFile file, long baseOffset) throws IOException {
    return new IndexWalk(file, EntryKind.OFFSETS, baseOffset);
  }

  /** A walk over a time index of the segment with this base offset. */
  public static IndexWalk times(DiskFile file, long baseOffset) throws IOException {
    return new IndexWalk(file, EntryKind.TIMES, baseOffset);
  }

  /**
   * Moves to the next entry.
   *
   * @return false after the last one
   * @throws CorruptLogException if the file ends inside an entry, or the entry is not above the one
   *     before it
   */
  public boolean next() throws IOException {
    long before = first;
    long secondBefore = second;
    position = next;
    if (position >= sizeBytes || isUnusedFromHere()) {
      return false;
    }
    if (sizeBytes - position < kind.entryBytes) {
      throw new CorruptLogException(
          file.path(),
          position,
          "a partial entry of length %d, expected %d bytes"
              .formatted(sizeBytes - position, kind.entryBytes));
    }
    readEntry();
    next = position + kind.entryBytes;
    if (position > 0) {
      requireRising(before, secondBefore);
    }
    return true;
  }

  private void readEntry() throws IOException {
    int at = hold(position);
    switch (kind) {
      case OFFSETS -> {
        first = Integer.toUnsignedLong(window.getInt(at + OffsetIndex.RELATIVE_OFFSET_AT));
        second = window.getInt(at + OffsetIndex.POSITION_AT);
      }
      case TIMES -> {
        first = window.getLong(at + TimeIndex.TIMESTAMP_AT);
        second = Integer.toUnsignedLong(window.getInt(at + TimeIndex.RELATIVE_OFFSET_AT));
      }
    }
  }

  private void requireRising(long firstBefore, long secondBefore) throws CorruptLogException {
    boolean isRising =
        switch (kind) {
          case OFFSETS -> first > firstBefore && second > secondBefore;
          case TIMES -> first > firstBefore && second >= secondBefore;
        };
    if (!isRising) {
      throw new CorruptLogException(
          file.path(),
          position,
          switch (kind) {
            case OFFSETS ->
                "entry is offset %d at position %d, expected more than offset %d at position %d"
                    .formatted(baseOffset + first, second, baseOffset + firstBefore, secondBefore);
            case TIMES ->
                "entry is timestamp %d with offset %d, expected more than %d with offset %d or more"
                    .formatted(first, baseOffset + second, firstBefore, baseOffset + secondBefore);
          });
    }
  }

  /** Whether only zeros follow. A single all-zero entry at the start may be real: timestamp 0. */
  private boolean isUnusedFromHere() throws IOException {
    if (sizeBytes - position < 2L * kind.entryBytes && position == 0) {
      return false;
    }
    for (long at = position; at < sizeBytes; at++) {
      if (window.get(hold(at)) != 0) {
        return false;
      }
    }
    unusedBytes = sizeBytes - position;
    return true;
  }

  /** Loads the byte at this position into the window, and the entry there if it is complete. */
  private int hold(long at) throws IOException {
    long needed = Math.min(kind.entryBytes, sizeBytes - at);
    if (at < windowAt || at + needed > windowAt + window.limit()) {
      window.clear();
      windowAt = at;
      file.read(window, at);
      window.flip();
      if (window.limit() < needed) {
        throw new CorruptLogException(
            file.path(), at + window.limit(), "the file was truncated while being read");
      }
    }
    return (int) (at - windowAt);
  }

  /** Where the current entry starts in the file. */
  public long position() {
    return position;
  }

  /** Offset index: last offset of a batch. Time index: last offset of the batch with the time. */
  public long offset() {
    return baseOffset + (kind == EntryKind.OFFSETS ? first : second);
  }

  /** Offset index: the byte of the log at which the batch starts. */
  public int logPosition() {
    return (int) second;
  }

  /** Time index: the largest timestamp so far, ms. */
  public long timestamp() {
    return first;
  }

  /** The size of the preallocated zeros at the end; known after the last entry. */
  public long unusedBytes() {
    return unusedBytes;
  }
}
