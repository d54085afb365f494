package io.tidelog.console.backend;

import io.tidelog.disk.DiskFile;
import io.tidelog.record.RecordBatch;
import io.tidelog.recovery.PartitionDirectory;
import io.tidelog.segment.BatchWalk;
import io.tidelog.segment.CorruptLogException;
import io.tidelog.segment.DamagedStretch;
import io.tidelog.segment.IndexWalk;
import io.tidelog.segment.LegacyBatch;
import io.tidelog.segment.LogPart;
import io.tidelog.segment.SegmentFiles;
import io.tidelog.segment.SoundWalk;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * One segment of a directory without a broker, open for reading. Its indexes are only hints: they
 * may be missing, preallocated or wrong. For one thread.
 */
final class SegmentFile implements Closeable {
  private static final int INDEX_ENTRY_BYTES = 8;

  /** After this many index entries that point to no valid batch, the scan starts at byte 0. */
  private static final int MAX_BAD_ENTRIES = 64;

  private final PartitionDirectory files;
  private final long baseOffset;
  private final DiskFile log;
  private final LogPart whole;

  /**
   * The end of a segment.
   *
   * @param offset the offset after its last valid batch
   * @param isCorrupt whether bytes that are not a valid batch follow
   */
  record End(long offset, boolean isCorrupt) {}

  SegmentFile(PartitionDirectory files, long baseOffset) throws IOException {
    int sizeBytes =
        (int) Math.min(files.sizeBytes(baseOffset, SegmentFiles.LOG), Integer.MAX_VALUE);
    this.files = files;
    this.baseOffset = baseOffset;
    this.whole =
        new LogPart(0, sizeBytes, baseOffset, files.nextBase(baseOffset).orElse(LogPart.OPEN));
    this.log = files.disk().openReadOnly(files.path(baseOffset, SegmentFiles.LOG));
  }

  End end() throws IOException {
    List<DamagedStretch> corrupt = new ArrayList<>();
    SoundWalk walk = walkFrom(Long.MAX_VALUE, corrupt);
    long end = baseOffset;
    while (walk.next()) {
      end = walk.batch().nextOffset();
      corrupt.clear();
    }
    return new End(end, !corrupt.isEmpty() && !isPreallocated(corrupt.get(0).part().from()));
  }

  private boolean isPreallocated(int position) throws IOException {
    ByteBuffer header = ByteBuffer.allocate(RecordBatch.HEADER_BYTES);
    log.read(header, position);
    return header.clear().equals(ByteBuffer.allocate(RecordBatch.HEADER_BYTES));
  }

  /** Like {@link PartitionData#read}, within this segment and below {@code readLimit}. */
  Chunk read(long offset, int maxBytes, long readLimit) throws IOException {
    List<DamagedStretch> corrupt = new ArrayList<>();
    SoundWalk walk = walkFrom(offset, corrupt);
    boolean isFound = false;
    while (!isFound && walk.next()) {
      isFound = walk.batch().lastOffset() >= offset;
    }
    for (DamagedStretch range : corrupt) {
      Chunk.Unreadable lost = Chunk.Unreadable.of(range, readLimit);
      if (lost.nextOffset() > Math.max(offset, lost.offset())) {
        return LegacyBatch.at(log, range.part().from(), whole.to()) == null ? lost : legacy(lost);
      }
    }
    if (!isFound) {
      return Chunk.END;
    }
    if (walk.batch().sizeBytes() > PartitionData.MAX_BATCH_BYTES) {
      return Chunk.Unreadable.tooLarge(walk.batch());
    }
    int from = walk.position();
    int to = walk.end();
    while (to - from < maxBytes
        && walk.next()
        && walk.position() == to
        && walk.end() - from <= maxBytes) {
      to = walk.end();
    }
    ByteBuffer bytes = ByteBuffer.allocate(to - from);
    log.read(bytes, from);
    return Chunk.validPrefix(bytes.flip());
  }

  private static Chunk legacy(Chunk.Unreadable range) {
    return new Chunk.Unreadable(
        range.offset(),
        range.nextOffset(),
        false,
        "messages in format 0 or 1, which `tidelog dump` prints",
        range.segment(),
        range.position());
  }

  /** Like {@link PartitionData#header}, within this segment. */
  Optional<RecordBatch> header(long offset) throws IOException {
    BatchWalk walk = BatchWalk.headers(log, partFrom(offset).from(), whole.to());
    try {
      while (walk.next()) {
        if (walk.batch().lastOffset() >= offset) {
          return Optional.of(walk.batch());
        }
      }
      return Optional.empty();
    } catch (CorruptLogException reportedByRead) {
      return Optional.empty();
    }
  }

  /** The base offset of the first batch from an offset on that reaches a time; -1 if none does. */
  long batchAtTime(long timestampMs, long fromOffset) throws IOException {
    SoundWalk walk =
        walkFrom(Math.max(fromOffset, offsetBeforeTime(timestampMs)), new ArrayList<>());
    while (walk.next()) {
      if (walk.batch().maxTimestamp() >= timestampMs && walk.batch().lastOffset() >= fromOffset) {
        return walk.batch().baseOffset();
      }
    }
    return -1;
  }

  private long offsetBeforeTime(long timestampMs) throws IOException {
    try (DiskFile index =
        files.disk().openReadOnly(files.path(baseOffset, SegmentFiles.TIME_INDEX))) {
      IndexWalk walk = IndexWalk.times(index, baseOffset);
      long offset = baseOffset;
      while (walk.next() && walk.timestamp() < timestampMs) {
        offset = walk.offset();
      }
      return offset;
    } catch (NoSuchFileException | CorruptLogException unusable) {
      return baseOffset;
    }
  }

  private SoundWalk walkFrom(long offset, List<DamagedStretch> corrupt) throws IOException {
    return SoundWalk.over(
        log, new SoundWalk.Reading(partFrom(offset), SoundWalk.Trust.NONE, corrupt::add));
  }

  /** The rest of the segment, from a valid batch that starts at or before an offset. */
  private LogPart partFrom(long offset) throws IOException {
    try (DiskFile index =
        files.disk().openReadOnly(files.path(baseOffset, SegmentFiles.OFFSET_INDEX))) {
      ByteBuffer entry = ByteBuffer.allocate(INDEX_ENTRY_BYTES);
      long floor = floorEntry(index, entry, offset);
      for (long n = floor; n >= 0 && n > floor - MAX_BAD_ENTRIES; n--) {
        index.read(entry.clear(), n * INDEX_ENTRY_BYTES);
        long indexed = baseOffset + entry.getInt(0);
        int position = entry.getInt(Integer.BYTES);
        if (position > 0 && position < whole.to() && indexed <= offset) {
          BatchWalk walk = BatchWalk.oneHeader(log, position, whole.to());
          if (walk.nextValid()
              && walk.batch().baseOffset() >= baseOffset
              && walk.batch().lastOffset() <= indexed) {
            return new LogPart(position, whole.to(), walk.batch().baseOffset(), whole.endOffset());
          }
        }
      }
      return whole;
    } catch (NoSuchFileException noIndex) {
      return whole;
    }
  }

  /** The last entry at or below an offset, or -1. The zeros of a preallocated index sort last. */
  private long floorEntry(DiskFile index, ByteBuffer entry, long offset) throws IOException {
    long low = -1;
    long high = index.sizeBytes() / INDEX_ENTRY_BYTES - 1;
    while (low < high) {
      long middle = (low + high + 1) / 2;
      index.read(entry.clear(), middle * INDEX_ENTRY_BYTES);
      boolean isUnused = middle > 0 && entry.getLong(0) == 0;
      if (isUnused || baseOffset + entry.getInt(0) > offset) {
        high = middle - 1;
      } else {
        low = middle;
      }
    }
    return low;
  }

  @Override
  public void close() throws IOException {
    log.close();
  }
}
