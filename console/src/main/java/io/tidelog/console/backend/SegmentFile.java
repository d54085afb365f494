package io.tidelog.console.backend;

import io.tidelog.disk.DiskFile;
import io.tidelog.record.RecordBatch;
import io.tidelog.recovery.PartitionDirectory;
import io.tidelog.segment.CorruptLogException;
import io.tidelog.segment.DamagedStretch;
import io.tidelog.segment.IndexView;
import io.tidelog.segment.IndexWalk;
import io.tidelog.segment.LegacyBatch;
import io.tidelog.segment.LogPart;
import io.tidelog.segment.SegmentFiles;
import io.tidelog.segment.SegmentInspector;
import io.tidelog.segment.SegmentInspector.Item;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * One segment of a directory without a broker, open for reading. Its indexes are only hints: they
 * may be missing, preallocated or wrong. For one thread.
 */
final class SegmentFile implements Closeable {
  private final PartitionDirectory files;
  private final long baseOffset;
  private final DiskFile log;
  private final LogPart whole;
  private final SegmentInspector batches;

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
    IndexView index = index();
    this.log = files.disk().openReadOnly(files.path(baseOffset, SegmentFiles.LOG));
    this.batches = new SegmentInspector(log, whole, index);
  }

  private IndexView index() throws IOException {
    try {
      return IndexView.ofFiles(files.disk(), files.folder(), baseOffset);
    } catch (NoSuchFileException | CorruptLogException unusable) {
      return null;
    }
  }

  /** The first valid batch that ends at or after an offset; null if there is none. */
  private Item find(long offset, Consumer<DamagedStretch> corrupt) throws IOException {
    batches.seekOffset(offset);
    Item batch = batches.nextBatch(corrupt);
    while (batch != null && batch.lastOffset() < offset) {
      batch = batches.nextBatch(corrupt);
    }
    return batch;
  }

  End end() throws IOException {
    List<DamagedStretch> corrupt = new ArrayList<>();
    batches.seekOffset(Long.MAX_VALUE);
    long end = baseOffset;
    for (Item batch = batches.nextBatch(corrupt::add);
        batch != null;
        batch = batches.nextBatch(corrupt::add)) {
      end = batch.lastOffset() + 1;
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
    Item first = find(offset, corrupt::add);
    for (DamagedStretch range : corrupt) {
      Chunk.Unreadable lost = Chunk.Unreadable.of(range, readLimit);
      if (lost.nextOffset() > Math.max(offset, lost.offset())) {
        return LegacyBatch.at(log, range.part().from(), whole.to()) == null ? lost : legacy(lost);
      }
    }
    if (first == null) {
      return Chunk.END;
    }
    if (first.sizeBytes() > PartitionData.MAX_BATCH_BYTES) {
      return Chunk.Unreadable.tooLarge(first.header());
    }
    int from = first.position();
    int to = first.end();
    while (to - from < maxBytes && to < whole.to()) {
      Item next = batches.at(to);
      if (next.header() == null || next.end() - from > maxBytes) {
        break;
      }
      to = next.end();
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
    List<DamagedStretch> corrupt = new ArrayList<>();
    return Optional.ofNullable(find(offset, corrupt::add))
        .filter(batch -> corrupt.stream().noneMatch(range -> range.holds(offset)))
        .map(Item::header);
  }

  /** The base offset of the first batch from an offset on that reaches a time; -1 if none does. */
  long batchAtTime(long timestampMs, long fromOffset) throws IOException {
    Item batch = find(Math.max(fromOffset, offsetBeforeTime(timestampMs)), range -> {});
    while (batch != null && batch.header().maxTimestamp() < timestampMs) {
      batch = batches.nextBatch(range -> {});
    }
    return batch == null ? -1 : batch.header().baseOffset();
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

  @Override
  public void close() throws IOException {
    log.close();
  }
}
