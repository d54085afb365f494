package io.tidelog.console.bytes;

import io.tidelog.console.http.HttpException;
import io.tidelog.disk.DiskFile;
import io.tidelog.record.RecordBatch;
import io.tidelog.segment.BatchWalk;
import io.tidelog.segment.CorruptLogException;
import io.tidelog.segment.IndexView;
import io.tidelog.segment.LegacyBatch;
import io.tidelog.segment.LogPart;
import io.tidelog.segment.SoundBatches;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;

/**
 * Reads a segment as a sequence of batches, old messages and corrupt ranges, with a bounded amount
 * of work. It opens the file for itself, so it takes none of the log's locks. For one thread.
 */
final class SegmentReader implements Closeable {
  /** The most bytes that one request scans. An index keeps real scans far below it. */
  static final int MAX_SCAN_BYTES = 128 << 20;

  /** A longer corrupt range is reported in pieces of this size. */
  private static final int MAX_CORRUPT_BYTES = 16 << 20;

  private final InspectedSegment segment;
  private final DiskFile file;
  private final int sizeBytes;
  private final BatchWalk walk;
  private final IndexView index;
  private String indexProblem;

  enum Kind {
    BATCH,
    /** A valid message in format 0 or 1. */
    LEGACY,
    CORRUPT
  }

  /**
   * One stretch of the file.
   *
   * @param header a copy of the header of a valid batch; else null
   * @param lastOffset -1 for a corrupt range
   * @param problem why a corrupt range is not a batch
   */
  record Item(
      Kind kind, int position, int sizeBytes, RecordBatch header, long lastOffset, String problem) {
    int end() {
      return position + sizeBytes;
    }
  }

  private SegmentReader(InspectedSegment segment, DiskFile file) throws IOException {
    this.segment = segment;
    this.file = file;
    this.index = openIndex();
    this.sizeBytes = (int) Math.min(segment.sizeBytes(), file.sizeBytes());
    this.walk = BatchWalk.scan(file, 0, sizeBytes);
  }

  static SegmentReader open(InspectedSegment segment) throws IOException {
    DiskFile file = segment.openLog();
    try {
      return new SegmentReader(segment, file);
    } catch (IOException | RuntimeException e) {
      file.close();
      throw e;
    }
  }

  private IndexView openIndex() throws IOException {
    try {
      return segment.index();
    } catch (NoSuchFileException missing) {
      indexProblem = "An index file of the segment is missing.";
    } catch (CorruptLogException corrupt) {
      indexProblem = "An index file of the segment is corrupt: " + corrupt.finding() + ".";
    }
    return null;
  }

  int sizeBytes() {
    return sizeBytes;
  }

  /** Null if the index files cannot be used; {@link #indexProblem} then says why. */
  IndexView index() {
    return index;
  }

  String indexProblem() {
    return indexProblem;
  }

  /** Whether a batch header that fits an entry of the offset index starts where the entry says. */
  boolean confirms(int entry) throws IOException {
    int position = index.position(entry);
    if (position < 0 || position >= sizeBytes) {
      return false;
    }
    try {
      BatchWalk header = BatchWalk.oneHeader(file, position, sizeBytes);
      // Kafka before 4.0 could name the last offset of a later batch.
      return header.next() && header.batch().lastOffset() <= index.offset(entry);
    } catch (CorruptLogException notABatch) {
      return LegacyBatch.at(file, position, sizeBytes) != null;
    }
  }

  /** The position of this entry or of a slightly earlier one that the log confirms; else 0. */
  int confirmedPosition(int entry) throws IOException {
    for (int tried = entry; tried >= 0 && tried > entry - 16; tried--) {
      if (confirms(tried)) {
        return index.position(tried);
      }
    }
    return 0;
  }

  /** The start of an item at or before a position, as close as the index allows. */
  int startAtOrBefore(int position) throws IOException {
    int start = index == null ? 0 : confirmedPosition(index.floorByPosition(position));
    return start <= position ? start : 0;
  }

  /** The item that holds a byte of the file. */
  Item holding(int position) throws IOException {
    Item valid = validAt(position);
    if (valid != null) {
      return valid;
    }
    int start = startAtOrBefore(position);
    requireShortScan(start, position);
    Item item = at(start);
    while (item.end() <= position) {
      item = at(item.end());
    }
    return item;
  }

  static void requireShortScan(int from, int to) {
    if (to - from > MAX_SCAN_BYTES) {
      throw HttpException.conflict(
          "The offset index has no usable entry within %d MiB of this position. Run verify to check it."
              .formatted(MAX_SCAN_BYTES >> 20));
    }
  }

  /** The item that starts at a position, which is 0 or the end of another item. */
  Item at(int position) throws IOException {
    Item valid = validAt(position);
    if (valid != null) {
      return valid;
    }
    String problem = walk.defect().toString();
    return new Item(Kind.CORRUPT, position, corruptEnd(position) - position, null, -1, problem);
  }

  private Item validAt(int position) throws IOException {
    walk.seek(position);
    if (walk.nextValid()) {
      RecordBatch batch = walk.batch();
      ByteBuffer copy = ByteBuffer.allocate(RecordBatch.HEADER_BYTES);
      copy.put(0, batch.buffer(), batch.position(), RecordBatch.HEADER_BYTES);
      return new Item(
          Kind.BATCH,
          position,
          batch.sizeBytes(),
          RecordBatch.at(copy, 0),
          batch.lastOffset(),
          null);
    }
    LegacyBatch old = LegacyBatch.at(file, position, sizeBytes);
    return old == null
        ? null
        : new Item(Kind.LEGACY, position, old.sizeBytes(), null, old.offset(), null);
  }

  private int corruptEnd(int position) throws IOException {
    int limit = (int) Math.min(sizeBytes, (long) position + MAX_CORRUPT_BYTES);
    long first = segment.baseOffset();
    int batch = SoundBatches.next(file, new LogPart(position + 1, limit, first, LogPart.OPEN));
    return LegacyBatch.next(file, new LogPart(position + 1, batch, first, LogPart.OPEN));
  }

  ByteBuffer read(int position, int length) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(length);
    if (file.read(bytes, position) < length) {
      throw HttpException.conflict("The segment was truncated while it was read. Try again.");
    }
    return bytes.flip();
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}
