package io.tidelog.storage.heal;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.append.FetchedBatches;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.OffsetRanges;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.log.LogSurroundings;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.scan.DamagedStretch;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.scan.SoundWalk;
import io.tidelog.storage.segment.Rescanned;
import io.tidelog.storage.segment.Segment;
import io.tidelog.storage.txn.Filler;
import io.tidelog.storage.view.BrokenInvariant;
import io.tidelog.storage.view.LogChangedException;
import io.tidelog.storage.view.LogView;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Replaces a range of offsets in a sealed segment. It writes a new file with the old bytes around
 * the new batches, and renames it over the old file. For one thread.
 */
final class SegmentPatch implements Closeable {
  private static final int COPY_BYTES = 1 << 16;
  private static final int MAX_NEW_SEGMENT_BYTES = 1 << 30;

  private final PartitionLog log;
  private final LogSurroundings around;
  private final Disk disk;
  private final Segment segment;
  private final long segmentEnd;
  private final boolean isEmptyFirst;

  /** The offsets that are replaced. */
  private long from;

  private long to;

  /** The bytes that are replaced. */
  private int fromByte;

  private int toByte;

  /** The first valid batches in the range, which follow each other; null if it has none. */
  private OffsetRange valid;

  private boolean isValidComplete;

  /** The offset after the last batch that is kept before the range, or written to the draft. */
  private long writtenTo;

  /** Of the new segment file. */
  private long baseOffset;

  private DiskFile draft;
  private Path draftPath;
  private long draftBytes;

  /** Locates the part of a range that is in the segment of its first offset. */
  SegmentPatch(PartitionLog log, LogView view, long from, long to) throws IOException {
    int index = view.floor(from);
    this.log = log;
    this.around = log.handle().surroundings();
    this.disk = around.disk();
    this.segment = view.segment(index);
    this.segmentEnd = view.endOf(index);
    this.isEmptyFirst = index == 0 && segment.sizeBytes() == 0;
    this.from = from;
    this.to = Math.min(to, segmentEnd);
    if (segment == view.active()) {
      throw LogChangedException.byRestore(log.topicPartition());
    }
    locate(view, index);
  }

  /** Finds the bytes of the range, and widens it to the whole batches and corrupt bytes there. */
  private void locate(LogView view, int index) throws IOException {
    List<DamagedStretch> corrupt = new ArrayList<>();
    writtenTo = segment.baseOffset();
    toByte = segment.sizeBytes();
    pin();
    try {
      SoundWalk walk = segment.batches().walkFrom(writtenTo, view.extent(index), corrupt::add);
      while (walk.next()) {
        RecordBatch batch = walk.batch();
        if (batch.nextOffset() <= from) {
          fromByte = walk.end();
          writtenTo = batch.nextOffset();
          corrupt.clear();
        } else if (batch.baseOffset() >= to) {
          toByte = walk.position();
          break;
        } else if (isKnownCorrupt(walk.position())) {
          to = Math.max(to, batch.nextOffset());
        } else if (walk.position() == fromByte && isMovedIntoMissing(batch, view)) {
          from = Math.min(from, writtenTo);
          to = Math.max(to, batch.nextOffset());
        } else {
          noteValid(batch);
        }
      }
    } finally {
      segment.unpin();
    }
    for (DamagedStretch stretch : corrupt) {
      LogPart part = stretch.part();
      from = Math.min(from, Math.max(writtenTo, part.firstOffset()));
      to = Math.max(to, Math.min(segmentEnd, part.endOffset()));
    }
    from = Math.max(from, view.localStart());
    baseOffset = isNewSegment() ? writtenTo : segment.baseOffset();
  }

  /** Recovery knew where the segment ended, and this walk does not. */
  private boolean isKnownCorrupt(int position) {
    return segment.batches().damage().stream()
        .anyMatch(stretch -> stretch.part().from() <= position && position < stretch.part().to());
  }

  /**
   * The CRC does not cover a base offset. It is too high if the batch lies in missing offsets, and
   * nothing explains some part of the gap before it.
   */
  private boolean isMovedIntoMissing(RecordBatch batch, LogView view) {
    LogHealing healing = LogHealing.of(log);
    return view.localStart() <= writtenTo
        && writtenTo < batch.baseOffset()
        && !healing.mayHaveGaps()
        && !OffsetRanges.of(writtenTo, batch.baseOffset())
            .minus(healing.ranges())
            .minus(healing.accepted())
            .isEmpty();
  }

  private void noteValid(RecordBatch batch) {
    if (valid == null) {
      valid = new OffsetRange(batch.baseOffset(), batch.nextOffset());
      isValidComplete = Filler.isComplete(batch);
    } else if (valid.end() == batch.baseOffset() && isValidComplete == Filler.isComplete(batch)) {
      valid = new OffsetRange(valid.start(), batch.nextOffset());
    }
    from = Math.min(from, batch.baseOffset());
    to = Math.max(to, batch.nextOffset());
  }

  private void pin() throws IOException {
    if (!segment.pin()) {
      throw LogChangedException.byRestore(log.topicPartition());
    }
  }

  Segment segment() {
    return segment;
  }

  OffsetRange range() {
    return new OffsetRange(from, to);
  }

  /** The first valid batches in the range; null if it has none. */
  OffsetRange valid() {
    return valid;
  }

  /** Whether compaction has removed no record from {@link #valid}. */
  boolean isValidComplete() {
    return isValidComplete;
  }

  int replacedBytes() {
    return toByte - fromByte;
  }

  /** The replaced bytes from a position on; null if there are fewer. */
  ByteBuffer oldBytes(int position, int count) throws IOException {
    if (count > replacedBytes() - position) {
      return null;
    }
    ByteBuffer bytes = ByteBuffer.allocate(count);
    read(bytes, fromByte + position);
    return bytes;
  }

  /** The first offset that the next batch may have. */
  long writtenTo() {
    // The log start offset may be inside the first batch, which then gives the file its name.
    return isEmptyFirst && draftPath == null ? 0 : writtenTo;
  }

  /** The offset at which the next batch must end at the latest. */
  long limit() {
    return Math.min(
        to, (isEmptyFirst && draftPath == null ? from : baseOffset) + Integer.MAX_VALUE);
  }

  /** Whether the rest of the range belongs in another segment. */
  boolean isFull() {
    return toByte == segment.sizeBytes()
        && (draftBytes >= Math.min(log.settings().segmentBytes(), MAX_NEW_SEGMENT_BYTES)
            || writtenTo >= baseOffset + Integer.MAX_VALUE);
  }

  /**
   * A range behind the last byte of a segment gets a segment of its own, which saves a copy. And an
   * empty first segment stays empty until the batch at the log start offset is restored.
   */
  private boolean isNewSegment() {
    return isEmptyFirst
        ? baseOffset > segment.baseOffset()
        : fromByte > 0 && fromByte == segment.sizeBytes();
  }

  void write(RecordBatch batch) throws IOException {
    BrokenInvariant.check(
        writtenTo() <= batch.baseOffset() && batch.nextOffset() <= limit(),
        "a restored batch lies in the replaced range",
        batch.baseOffset(),
        to);
    if (isEmptyFirst && draftPath == null) {
      baseOffset = batch.baseOffset();
    }
    openDraft();
    append(FetchedBatches.bytes(batch, batch));
    writtenTo = batch.nextOffset();
  }

  private void openDraft() throws IOException {
    if (draftPath != null) {
      return;
    }
    draftPath = SegmentFiles.path(segment.directory(), baseOffset, SegmentFiles.LOG + ".tmp");
    deleteIfPresent(draftPath);
    draft = disk.create(draftPath);
    if (!isNewSegment()) {
      copy(0, fromByte, this::append);
    }
  }

  private interface Sink {
    void accept(ByteBuffer bytes) throws IOException;
  }

  private void copy(int first, int end, Sink sink) throws IOException {
    ByteBuffer piece = ByteBuffer.allocate(Math.min(COPY_BYTES, end - first));
    for (int at = first; at < end; at += piece.limit()) {
      read(piece.clear().limit(Math.min(piece.capacity(), end - at)), at);
      sink.accept(piece.duplicate());
    }
  }

  /** Fills a buffer, and flips it. */
  private void read(ByteBuffer bytes, int position) throws IOException {
    pin();
    try {
      while (bytes.hasRemaining()) {
        if (segment.read(bytes, position + bytes.position()) <= 0) {
          throw new IOException(segment + " ends before byte " + (position + bytes.limit()));
        }
      }
      bytes.flip();
    } finally {
      segment.unpin();
    }
  }

  private void append(ByteBuffer bytes) throws IOException {
    long end = draftBytes + bytes.remaining();
    if (end > Integer.MAX_VALUE) {
      throw new IOException(draftPath + " would exceed 2147483647 bytes");
    }
    around.host().takeRoom(segment.directory(), bytes.remaining());
    draft.write(bytes, draftBytes);
    draftBytes = end;
  }

  /** Saves the replaced bytes as a {@code .cut} file, unless an earlier attempt has done so. */
  void keepOldBytes() throws IOException {
    Path copy = segment.path(SegmentFiles.LOG + "." + fromByte + ".cut");
    if (fromByte < toByte && !disk.exists(copy)) {
      try (DiskFile file = disk.create(copy)) {
        copy(fromByte, toByte, bytes -> file.write(bytes, file.sizeBytes()));
        file.sync();
      }
    }
  }

  /** Completes the new file and makes it durable. */
  void finish() throws IOException {
    if (draftPath == null && fromByte == toByte) {
      return;
    }
    openDraft();
    copy(toByte, segment.sizeBytes(), this::append);
    draft.sync();
    draft.close();
    draft = null;
  }

  /** Whether the segment is still sealed and in the log, with the same offsets. */
  boolean isCurrent(LogView view) {
    int index = view.floor(segment.baseOffset());
    return view.segment(index) == segment
        && segment != view.active()
        && view.endOf(index) == segmentEnd;
  }

  /** Whether {@link #install} has a file. */
  boolean hasFile() {
    return draftPath != null;
  }

  /**
   * Renames the new file and indexes it, and retires the old segment if that is replaced. Runs
   * under the log's locks.
   *
   * @param keepsAborts whether the transaction index still applies
   */
  Segment install(Segment.Setting setting, boolean keepsAborts) throws IOException {
    Path directory = segment.directory();
    if (!isNewSegment()) {
      segment.retire();
    }
    if (baseOffset < segment.baseOffset()) {
      for (String suffix : SegmentFiles.DATA_SUFFIXES) {
        deleteIfPresent(segment.path(suffix));
      }
    }
    // The old indexes must be gone first: they have the positions of the old file.
    for (String suffix : List.of(SegmentFiles.OFFSET_INDEX, SegmentFiles.TIME_INDEX)) {
      deleteIfPresent(SegmentFiles.path(directory, baseOffset, suffix));
    }
    disk.syncDirectory(directory);
    disk.rename(draftPath, SegmentFiles.path(directory, baseOffset, SegmentFiles.LOG));
    disk.syncDirectory(directory);
    Segment fresh = Segment.open(setting, baseOffset);
    try {
      Rescanned scan = fresh.recover(segmentEnd, 0, batch -> {});
      scan.damage().forEach(fresh.batches()::keep);
      scan.tail().map(tail -> tail.endingAt(segmentEnd)).ifPresent(fresh.batches()::keep);
      fresh.seal();
      fresh.syncIndexes();
      if (isNewSegment()) { // Recovery has put the aborts of the missing offsets there.
        fresh
            .aborted()
            .addAll(
                segment.aborted().all().stream()
                    .filter(aborted -> aborted.lastOffset() >= baseOffset)
                    .toList());
        segment.aborted().truncateTo(baseOffset);
      }
      if (!keepsAborts) {
        fresh.aborted().truncateTo(from);
      }
      disk.syncDirectory(directory);
      return fresh;
    } catch (IOException e) {
      fresh.unpin();
      throw e;
    }
  }

  private void deleteIfPresent(Path file) throws IOException {
    if (disk.exists(file)) {
      disk.delete(file);
    }
  }

  /** Deletes the new file unless it was installed. */
  @Override
  public void close() throws IOException {
    if (draft != null) {
      draft.close();
      draft = null;
    }
    if (draftPath != null) {
      deleteIfPresent(draftPath);
    }
  }
}
