package io.tidelog.storage.segment;

import io.tidelog.disk.DiskFile;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.scan.BaseOffsetRule;
import io.tidelog.storage.scan.BatchWalk;
import io.tidelog.storage.scan.CorruptLogException;
import io.tidelog.storage.scan.DamagedStretch;
import io.tidelog.storage.scan.LegacyBatch;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.scan.SegmentBytes;
import io.tidelog.storage.scan.SoundWalk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.Consumer;

/**
 * Reads a local or remote segment for the tools, as a sequence of batches, old messages and corrupt
 * ranges. A batch is valid by the rules of {@link SoundWalk}, as for a broker: its CRC matches and
 * its offsets are in order. The index is only a hint. For one thread.
 */
public final class SegmentInspector {
  /** A longer corrupt range is reported in pieces of this size. */
  private static final int MAX_CORRUPT_BYTES = 16 << 20;

  /** After this many index entries that the log does not confirm, a search starts at byte 0. */
  private static final int MAX_BAD_ENTRIES = 64;

  private final DiskFile file;
  private final LogPart whole;
  private final IndexView index;
  private final BatchWalk walk;

  /** Where the last item ended, and the lowest offset that may come there. */
  private int cursor;

  private long expected;

  /** What an item is. */
  public enum Kind {
    BATCH,
    /** A valid message in format 0 or 1. */
    LEGACY,
    CORRUPT
  }

  /**
   * One range of the file.
   *
   * @param header a copy of the header of a valid batch; else null
   * @param lastOffset -1 for a corrupt range
   * @param problem why a corrupt range is not a batch; else null
   */
  public record Item(
      Kind kind, int position, int sizeBytes, RecordBatch header, long lastOffset, String problem) {
    public int end() {
      return position + sizeBytes;
    }
  }

  /**
   * @param file the caller closes it
   * @param whole all bytes of the segment, and the offsets that it may have
   * @param index null if there is none
   */
  public SegmentInspector(DiskFile file, LogPart whole, IndexView index) {
    this(file, whole, index, BatchWalk.scan(file, 0, whole.to()));
  }

  private SegmentInspector(DiskFile file, LogPart whole, IndexView index, BatchWalk walk) {
    this.file = file;
    this.whole = whole;
    this.index = index;
    this.walk = walk;
    this.expected = whole.firstOffset();
  }

  /**
   * The rest of a segment from where {@link #seekOffset} continues. It allocates no large buffer.
   */
  public static LogPart restFrom(long offset, DiskFile file, LogPart whole, IndexView index)
      throws IOException {
    SegmentInspector segment =
        new SegmentInspector(file, whole, index, BatchWalk.oneHeader(file, 0, whole.to()));
    segment.seekOffset(offset);
    return whole.rest(segment.cursor, segment.expected);
  }

  /** Whether a batch that fits an entry of the offset index starts where the entry says. */
  public boolean confirms(int entry) throws IOException {
    int position = index.position(entry);
    if (position < 0 || position >= whole.to()) {
      return false;
    }
    RecordBatch batch = headerAt(position);
    if (batch == null) {
      return LegacyBatch.at(file, position, whole.to()) != null;
    }
    if (!BaseOffsetRule.fits(batch, whole) || batch.lastOffset() > index.offset(entry)) {
      return false;
    }
    if (batch.lastOffset() == index.offset(entry)) {
      return true;
    }
    // Kafka before 4.0 could name the last offset of a later batch.
    RecordBatch next = headerAt(position + batch.sizeBytes());
    return next != null && next.baseOffset() == batch.nextOffset();
  }

  /** This entry, or a slightly earlier one, that the log confirms; else -1. */
  public int confirmed(int entry, long maxOffset) throws IOException {
    for (int tried = entry; tried >= 0 && tried > entry - MAX_BAD_ENTRIES; tried--) {
      if (index.offset(tried) <= maxOffset && confirms(tried)) {
        return tried;
      }
    }
    return -1;
  }

  /** The position of this entry or of a slightly earlier one that the log confirms; else 0. */
  public int confirmedPosition(int entry) throws IOException {
    return positionOf(confirmed(entry, Long.MAX_VALUE));
  }

  private int positionOf(int entry) throws IOException {
    return entry < 0 ? 0 : index.position(entry);
  }

  /** Continues at or before the batch with an offset, as close as the index allows. */
  public void seekOffset(long offset) throws IOException {
    long bounded = Math.min(offset, whole.firstOffset() + Integer.MAX_VALUE);
    seek(
        index == null || bounded < whole.firstOffset()
            ? 0
            : positionOf(confirmed(index.floorByOffset(bounded, probe -> {}), offset)));
  }

  /** Continues at a position, which is 0, the end of an item, or that of a confirmed entry. */
  public void seek(int position) throws IOException {
    if (position != cursor) {
      RecordBatch first = position == 0 ? null : headerAt(position);
      boolean isKnown = first != null && BaseOffsetRule.fits(first, whole);
      expected = isKnown ? first.baseOffset() : whole.firstOffset();
      cursor = position;
    }
  }

  /** The lowest offset that the next item may have. */
  public long expectedOffset() {
    return expected;
  }

  /** The item at a position that {@link #seek} accepts. The next one follows it. */
  public Item at(int position) throws IOException {
    seek(position);
    Item item = read(position);
    cursor = item.end();
    expected = item.kind == Kind.CORRUPT ? expected : item.lastOffset + 1;
    return item;
  }

  /**
   * The next valid batch; null at the end.
   *
   * @param skipped receives the bytes before it, if there are any. That includes old messages.
   */
  public Item nextBatch(Consumer<DamagedStretch> skipped) throws IOException {
    int from = cursor;
    long firstOffset = expected;
    String problem = null;
    Item batch = null;
    while (batch == null && cursor < whole.to()) {
      Item item = at(cursor);
      batch = item.kind == Kind.BATCH ? item : null;
      if (problem == null && batch == null) {
        problem = item.kind == Kind.LEGACY ? "messages in format 0 or 1" : item.problem;
      }
    }
    if (problem != null) {
      int to = batch == null ? whole.to() : batch.position;
      long endOffset = batch == null ? whole.endOffset() : batch.header.baseOffset();
      skipped.accept(
          new DamagedStretch(file.path(), new LogPart(from, to, firstOffset, endOffset), problem));
    }
    return batch;
  }

  /** All bytes of a batch, as a view that is valid until the next call. */
  public RecordBatch contents(Item batch) throws IOException {
    walk.seek(batch.position);
    walk.next();
    return walk.wholeBatch();
  }

  /** A copy of the header at a position, if it is plausible; else null. The CRC is not checked. */
  public RecordBatch headerAt(int position) throws IOException {
    try {
      BatchWalk header = BatchWalk.oneHeader(file, position, whole.to());
      return header.next() ? header.batch() : null;
    } catch (CorruptLogException notAHeader) {
      return null;
    }
  }

  /** Whether the bytes at a position are a batch with a matching CRC. */
  public boolean isWholeBatchAt(int position) throws IOException {
    walk.seek(position);
    return walk.nextValid();
  }

  private Item read(int position) throws IOException {
    SegmentBytes found =
        SegmentBytes.classify(file, walk, whole.rest(position, expected), MAX_CORRUPT_BYTES);
    int sizeBytes = walk.end() - position;
    return switch (found) {
      case SegmentBytes.Batch() -> batchIfInOrder(position);
      case SegmentBytes.Legacy(var message) ->
          new Item(Kind.LEGACY, position, sizeBytes, null, message.offset(), null);
      case SegmentBytes.Corrupt(var defect) ->
          new Item(Kind.CORRUPT, position, sizeBytes, null, -1, defect.toString());
    };
  }

  private Item batchIfInOrder(int position) throws IOException {
    ByteBuffer copy = ByteBuffer.allocate(RecordBatch.HEADER_BYTES);
    copy.put(0, walk.batch().buffer(), walk.batch().position(), RecordBatch.HEADER_BYTES);
    RecordBatch header = RecordBatch.at(copy, 0);
    String disorder = disorder(position, header);
    return disorder == null
        ? new Item(Kind.BATCH, position, header.sizeBytes(), header, header.lastOffset(), null)
        : new Item(Kind.CORRUPT, position, header.sizeBytes(), null, -1, disorder);
  }

  /** The CRC does not cover the base offset. Returns null if it fits the neighbouring batches. */
  private String disorder(int position, RecordBatch header) throws IOException {
    LogPart rest = whole.rest(position, expected);
    if (header.baseOffset() == expected && BaseOffsetRule.fits(header, rest)) {
      return null;
    }
    String[] finding = {null};
    SoundWalk.ofFew(
            file,
            new SoundWalk.Reading(
                rest, SoundWalk.Trust.NONE, range -> finding[0] = range.finding()))
        .next();
    return finding[0];
  }
}
