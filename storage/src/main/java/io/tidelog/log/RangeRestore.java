package io.tidelog.log;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.disk.Internal;
import io.tidelog.producer.OffsetRange;
import io.tidelog.record.RecordBatch;
import io.tidelog.segment.DamagedStretch;
import io.tidelog.segment.LogPart;
import io.tidelog.segment.Rescanned;
import io.tidelog.segment.Segment;
import io.tidelog.segment.SegmentFiles;
import io.tidelog.segment.SoundWalk;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Restores a corrupt or missing range of a replica from the batches of another one. It writes a new
 * segment file with the old bytes around the fetched batches, and renames it over the old file. No
 * valid batch outside the range is touched, so this replica may hold the last copy of those.
 *
 * <p>One restore covers one segment. For one thread; every call may wait for the disk.
 */
@Internal
public final class RangeRestore implements Closeable {
  private static final int COPY_BYTES = 1 << 16;
  private static final int MAX_NEW_SEGMENT_BYTES = 1 << 30;

  private final PartitionLog log;
  private final LogSurroundings around;
  private final Disk disk;
  private final Segment segment;
  private final long segmentEnd;

  /** The offsets to replace. */
  private long from;

  private long to;

  /** The bytes of the segment that are replaced. */
  private int fromByte;

  private int toByte;

  /** The offset after the last batch that is kept before the range, or written to the draft. */
  private long writtenTo;

  /** Of the new segment file. */
  private long baseOffset;

  private long fetchOffset;
  private boolean isTail;
  private DiskFile draft;
  private Path draftPath;
  private long draftBytes;
  private boolean isClosed;

  /** The outcome of {@link #accept}. */
  public enum Result {
    /** Fetch again at {@link #fetchOffset}. */
    MORE,
    /** The batches are in the log. Other ranges, or the rest of a large one, may remain. */
    DONE,
    /** The other replica has different records here. The log is unchanged. */
    DIVERGED
  }

  private RangeRestore(PartitionLog log, LogSurroundings around, LogView view, OffsetRange range) {
    int index = view.floor(range.start());
    this.log = log;
    this.around = around;
    this.disk = around.disk();
    this.segment = view.segment(index);
    this.segmentEnd = view.endOf(index);
    this.from = range.start();
    this.to = Math.min(range.end(), segmentEnd);
  }

  /** Begins with the first lost range of a log; returns null if there is none. */
  public static RangeRestore begin(PartitionLog log) throws IOException {
    return begin(log, 0);
  }

  /**
   * Begins with the first lost range that ends after an offset; returns null if there is none.
   *
   * @throws LogChangedException another restore is running, or the log has just changed
   */
  public static RangeRestore begin(PartitionLog log, long after) throws IOException {
    OffsetRange range = firstAfter(log, after);
    if (range == null) {
      return null;
    }
    if (log.view().active().baseOffset() <= range.start()) {
      log.rollIfNotEmpty();
    }
    LogView view = log.openView();
    if (range.start() < view.start() || range.start() >= view.active().baseOffset()) {
      throw changed(log);
    }
    RangeRestore restore = new RangeRestore(log, log.beginRestore(), view, range);
    boolean isLocated = false;
    try {
      restore.locate(view);
      isLocated = true;
      return restore;
    } finally {
      if (!isLocated) {
        log.endRestore();
      }
    }
  }

  private static OffsetRange firstAfter(PartitionLog log, long after) {
    for (OffsetRange range : log.lostRanges()) {
      if (range.end() > after) {
        return new OffsetRange(Math.max(after, range.start()), range.end());
      }
    }
    return null;
  }

  static LogChangedException changed(PartitionLog log) {
    return new LogChangedException(log.topicPartition() + " changed while a range was restored");
  }

  /** Finds the bytes of the range, and widens it to the whole batches and corrupt bytes there. */
  private void locate(LogView view) throws IOException {
    List<DamagedStretch> corrupt = new ArrayList<>();
    boolean hasValidBatch = false;
    writtenTo = segment.baseOffset();
    toByte = segment.sizeBytes();
    pin();
    try {
      SoundWalk walk =
          segment.batches().walkFrom(writtenTo, view.extent(view.floor(from)), corrupt::add);
      while (walk.next()) {
        RecordBatch batch = walk.batch();
        if (batch.nextOffset() <= from) {
          fromByte = walk.end();
          writtenTo = batch.nextOffset();
          corrupt.clear();
        } else if (batch.baseOffset() >= to) {
          toByte = walk.position();
          break;
        } else {
          hasValidBatch = true;
          from = Math.min(from, batch.baseOffset());
          to = Math.max(to, batch.nextOffset());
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
    from = Math.max(from, view.start());
    fetchOffset = from;
    baseOffset = isNewSegment() ? writtenTo : segment.baseOffset();
    isTail = !hasValidBatch && to >= view.end();
  }

  private void pin() throws IOException {
    if (!segment.pin()) {
      throw changed(log);
    }
  }

  /** The offsets that this restore replaces. */
  public OffsetRange range() {
    return new OffsetRange(from, to);
  }

  /** Whether the log has no valid batch from the start of the range on. */
  public boolean isTail() {
    return isTail;
  }

  /** Where to fetch from another replica. */
  public long fetchOffset() {
    return fetchOffset;
  }

  /**
   * Takes the records of a fetch at {@link #fetchOffset}. A batch belongs in the range only if it
   * has the leader epoch that this log has for its offsets, because an epoch and an offset identify
   * a record. After any result but {@code MORE}, or an exception, close this restore.
   *
   * @throws io.tidelog.record.InvalidBatchException the first batch is invalid
   * @throws LogChangedException the segment was deleted, compacted or truncated meanwhile
   */
  public Result accept(ByteBuffer records) throws IOException {
    for (RecordBatch batch : FetchedBatches.of(records, Integer.MAX_VALUE)) {
      if (batch.nextOffset() <= fetchOffset) {
        continue;
      }
      if (batch.baseOffset() > fetchOffset) {
        around.host().replicaHost().orElseThrow().allowGaps(log);
      }
      if (batch.baseOffset() >= to) {
        return complete(to);
      }
      if (!belongs(batch)) {
        return Result.DIVERGED;
      }
      write(batch);
      if (fetchOffset == to || isFull()) {
        return complete(fetchOffset);
      }
    }
    return Result.MORE;
  }

  /**
   * Puts the batches that were fetched so far in the log, for a caller that then truncates it at
   * {@link #fetchOffset}. The rest of the segment is recorded as missing until then. Close this
   * restore afterwards.
   */
  public void completeBeforeTruncation() throws IOException {
    if (draft != null) {
      to = segmentEnd;
      toByte = segment.sizeBytes();
      complete(fetchOffset);
    }
  }

  private boolean belongs(RecordBatch batch) {
    return batch.baseOffset() >= writtenTo
        && batch.nextOffset() <= to
        && batch.lastOffset() - baseOffset <= Integer.MAX_VALUE
        && batch.leaderEpoch() == log.epochAt(batch.lastOffset());
  }

  /** A range of several missing segments becomes several segments again. */
  private boolean isFull() {
    return toByte == segment.sizeBytes()
        && draftBytes >= Math.min(log.settings().segmentBytes(), MAX_NEW_SEGMENT_BYTES);
  }

  /** A range behind the last byte of a segment gets a segment of its own, which saves a copy. */
  private boolean isNewSegment() {
    return fromByte > 0 && fromByte == segment.sizeBytes();
  }

  private void write(RecordBatch batch) throws IOException {
    openDraft();
    around.host().takeRoom(segment.directory(), batch.sizeBytes());
    append(FetchedBatches.bytes(batch, batch));
    writtenTo = batch.nextOffset();
    fetchOffset = writtenTo;
  }

  private void openDraft() throws IOException {
    if (draft != null) {
      return;
    }
    draftPath = SegmentFiles.path(segment.directory(), baseOffset, SegmentFiles.LOG + ".tmp");
    if (disk.exists(draftPath)) {
      disk.delete(draftPath);
    }
    draft = disk.create(draftPath);
    if (!isNewSegment()) {
      copy(0, fromByte);
    }
  }

  private void copy(int first, int end) throws IOException {
    ByteBuffer piece = ByteBuffer.allocate(Math.min(COPY_BYTES, end - first));
    pin();
    try {
      for (int at = first; at < end; at += piece.limit()) {
        piece.clear().limit(Math.min(piece.capacity(), end - at));
        if (segment.read(piece, at) <= 0) {
          throw new IOException(segment + " ends at byte " + at + ", expected " + end + " bytes");
        }
        around.host().takeRoom(segment.directory(), piece.position());
        append(piece.flip().duplicate());
      }
    } finally {
      segment.unpin();
    }
  }

  private void append(ByteBuffer bytes) throws IOException {
    long end = draftBytes + bytes.remaining();
    if (end > Integer.MAX_VALUE) {
      throw new IOException(draftPath + " would exceed 2147483647 bytes");
    }
    draft.write(bytes, draftBytes);
    draftBytes = end;
  }

  private Result complete(long end) throws IOException {
    OffsetRange restored = new OffsetRange(from, end);
    if (draft == null && fromByte == toByte) {
      log.completeRestore(segment, segmentEnd, restored, to, null);
    } else {
      openDraft();
      copy(toByte, segment.sizeBytes());
      draft.sync();
      draft.close();
      draft = null;
      log.completeRestore(segment, segmentEnd, restored, to, this::install);
    }
    return Result.DONE;
  }

  /** Renames the draft and indexes it. Runs under the log's locks. */
  private Segment install(Segment.Setting setting) throws IOException {
    Path directory = segment.directory();
    if (!isNewSegment()) {
      segment.retire();
    }
    // The old indexes must be gone first: they have the positions of the old file.
    for (String suffix : List.of(SegmentFiles.OFFSET_INDEX, SegmentFiles.TIME_INDEX)) {
      Path index = SegmentFiles.path(directory, baseOffset, suffix);
      if (disk.exists(index)) {
        disk.delete(index);
      }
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
      disk.syncDirectory(directory);
      return fresh;
    } catch (IOException e) {
      fresh.unpin();
      throw e;
    }
  }

  /** Deletes what was fetched and is not in the log yet. */
  @Override
  public void close() throws IOException {
    if (isClosed) {
      return;
    }
    isClosed = true;
    try {
      if (draft != null) {
        draft.close();
      }
      if (draftPath != null && disk.exists(draftPath)) {
        disk.delete(draftPath);
      }
    } finally {
      log.endRestore();
    }
  }
}
