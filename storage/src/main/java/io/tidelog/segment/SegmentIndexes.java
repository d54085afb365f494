package io.tidelog.segment;

import io.tidelog.disk.DiskFile;
import io.tidelog.record.RecordBatch;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/**
 * The two indexes of a segment. Both are caches of the {@code .log} file. Their last entries are
 * checked against it on opening, and any other entry when a search uses it. A wrong entry requires
 * a {@link #rebuild}.
 */
final class SegmentIndexes {
  private static final int DEFAULT_INTERVAL_BYTES = 4096;

  private final OffsetIndex offsets;
  private final TimeIndex times;
  private final IndexCheck check;
  private final int intervalBytes;
  private int lastIndexedPosition;
  private long maxTimestamp = RecordBatch.NO_TIMESTAMP;
  private long offsetOfMaxTimestamp;
  private int widestGap;

  private SegmentIndexes(
      Segment.Setting setting, OffsetIndex offsets, TimeIndex times, DiskFile log) {
    this.offsets = offsets;
    this.times = times;
    this.check = new IndexCheck(offsets, times, log);
    this.intervalBytes = setting.indexIntervalBytes();
  }

  /** Creates two empty indexes, replacing any existing ones. */
  static SegmentIndexes create(Segment.Setting setting, long baseOffset, DiskFile log)
      throws IOException {
    return new SegmentIndexes(
        setting,
        OffsetIndex.create(offsetFile(setting, baseOffset), baseOffset),
        TimeIndex.create(timeFile(setting, baseOffset), baseOffset),
        log);
  }

  /** Creates two empty indexes whose file names have a temporary suffix. */
  static SegmentIndexes createDraft(
      Segment.Setting setting, long baseOffset, DiskFile log, String ending) throws IOException {
    return new SegmentIndexes(
        setting,
        OffsetIndex.create(offsetFile(setting, baseOffset).withEnding(ending), baseOffset),
        TimeIndex.create(timeFile(setting, baseOffset).withEnding(ending), baseOffset),
        log);
  }

  /**
   * Opens the indexes that a clean shutdown left.
   *
   * @throws CorruptLogException if one is missing or does not match the log; the message names the
   *     file, the entry and the reason
   */
  static SegmentIndexes open(Segment.Setting setting, long baseOffset, DiskFile log, int logBytes)
      throws IOException {
    try {
      SegmentIndexes indexes =
          new SegmentIndexes(
              setting,
              OffsetIndex.open(offsetFile(setting, baseOffset), baseOffset),
              TimeIndex.open(timeFile(setting, baseOffset), baseOffset),
              log);
      try (WalkWindow window = WalkWindow.borrow()) {
        indexes.takeUp(logBytes, window);
      }
      return indexes;
    } catch (NoSuchFileException missing) {
      throw new CorruptLogException(Path.of(missing.getFile()), 0, "the file is missing");
    } catch (AccessDeniedException denied) {
      throw new CorruptLogException(Path.of(denied.getFile()), 0, "permission denied");
    }
  }

  /** Rebuilds both indexes from the batches of a walk. */
  static SegmentIndexes rebuild(
      Segment.Setting setting, long baseOffset, DiskFile log, SoundWalk walk) throws IOException {
    SegmentIndexes indexes = create(setting, baseOffset, log);
    while (walk.next()) {
      indexes.note(walk.batch(), walk.position());
    }
    return indexes;
  }

  private static FileLocation offsetFile(Segment.Setting setting, long baseOffset) {
    return FileLocation.of(setting, baseOffset, SegmentFiles.OFFSET_INDEX);
  }

  private static FileLocation timeFile(Segment.Setting setting, long baseOffset) {
    return FileLocation.of(setting, baseOffset, SegmentFiles.TIME_INDEX);
  }

  /** Indexes a batch that starts at a position, if an entry is due. A failure records nothing. */
  void note(RecordBatch batch, int position) throws IOException {
    boolean isLatest = batch.maxTimestamp() > maxTimestamp;
    long latest = isLatest ? batch.maxTimestamp() : maxTimestamp;
    long offsetOfLatest = isLatest ? batch.lastOffset() : offsetOfMaxTimestamp;
    if (position - lastIndexedPosition > intervalBytes) {
      times.appendIfLater(latest, offsetOfLatest);
      offsets.append(batch.lastOffset(), position);
      lastIndexedPosition = position;
    }
    maxTimestamp = latest;
    offsetOfMaxTimestamp = offsetOfLatest;
  }

  IndexView view() {
    return new IndexView(offsets, times);
  }

  /** The largest timestamp of the indexed batches, or -1. */
  long maxTimestamp() {
    return maxTimestamp;
  }

  /**
   * Whether an index of this maximum size would be full after this many more entries. The time
   * index reserves one for the final entry.
   */
  boolean isFull(int maxIndexBytes, int moreEntries) {
    return offsets.entries() + moreEntries >= maxIndexBytes / OffsetIndex.ENTRY_BYTES
        || times.entries() + moreEntries >= maxIndexBytes / TimeIndex.ENTRY_BYTES - 1;
  }

  /** One of the searches below, which map an offset, a position or a timestamp to a position. */
  @FunctionalInterface
  interface Search {
    /**
     * @throws CorruptLogException if an entry that the search uses is wrong
     */
    int in(SegmentIndexes indexes, long key, int logBytes, WalkWindow window) throws IOException;
  }

  /** Where the batch of an offset starts, or {@link IndexCheck#NOT_INDEXED}. */
  int startOf(long offset, int logBytes, WalkWindow window) throws IOException {
    return check.startOf(offset, logBytes, window);
  }

  /** A position at or before the batch that holds this offset. */
  int startFor(long offset, int logBytes, WalkWindow window) throws IOException {
    return check.startFor(offset, logBytes, window);
  }

  /** The start of the last indexed batch at or before a position. */
  int startAtOrBefore(long position, int logBytes, WalkWindow window) throws IOException {
    int entry = offsets.floorByPosition(position);
    return entry < 0 ? 0 : check.position(entry, logBytes, window);
  }

  /** A position such that no record before it has a timestamp this large. */
  int startForTime(long timestamp, int logBytes, WalkWindow window) throws IOException {
    int entry = times.floorByTimestamp(timestamp);
    return entry < 0 ? 0 : check.startOfTime(entry, logBytes, window);
  }

  /** The last offset of a batch. Both indexes together can overrule its header. */
  long lastOffset(int position, RecordBatch header) throws IOException {
    return check.lastOffset(position, header);
  }

  /** Adds the final time index entry, for the largest timestamp, when the segment is sealed. */
  void seal() throws IOException {
    times.appendIfLater(maxTimestamp, offsetOfMaxTimestamp);
  }

  /** Writes all entries to the files. Ignores a failure, because the entries stay in memory. */
  void writeIfPossible() {
    offsets.file().writeIfPossible();
    times.file().writeIfPossible();
  }

  /** Whether both indexes are unchanged since they were opened. */
  boolean areAsFound() {
    return offsets.file().isAsFound() && times.file().isAsFound();
  }

  /** Whether both files have all entries. */
  boolean areWritten() {
    return offsets.file().isWritten() && times.file().isWritten();
  }

  /** Makes both files durable. */
  void sync() throws IOException {
    offsets.file().sync();
    times.file().sync();
  }

  /**
   * Checks the last entries and that none is missing after them, and reads the state of the
   * unindexed tail. Reads the headers from the last time entry on, which are few if timestamps
   * increase.
   */
  private void takeUp(int logBytes, WalkWindow window) throws IOException {
    int lastOffset = offsets.entries() - 1;
    lastIndexedPosition = lastOffset < 0 ? 0 : check.position(lastOffset, logBytes, window);
    int walkFrom = Math.min(lastIndexedPosition, takeUpTimes(logBytes, window));
    long lastEntryMs = Math.max(maxTimestamp, 0);
    SoundWalk walk = check.walk(walkFrom, logBytes, window);
    while (walk.next()) {
      if (isMissing(walk.position())) {
        throw check.damagedOffset(
            offsets.entries(), "no entry for the batch at position " + walk.position());
      }
      if (walk.batch().maxTimestamp() > maxTimestamp) {
        maxTimestamp = walk.batch().maxTimestamp();
        offsetOfMaxTimestamp = check.lastOffset(walk.position(), walk.batch());
      }
      if (walk.position() == lastIndexedPosition && lastOffset >= 0 && maxTimestamp > lastEntryMs) {
        throw check.damagedTime(
            times.entries(),
            "no entry for timestamp %d of offset %d".formatted(maxTimestamp, offsetOfMaxTimestamp));
      }
    }
  }

  /** Takes the largest timestamp from the last entry, if any. @return where its batch starts */
  private int takeUpTimes(int logBytes, WalkWindow window) throws IOException {
    int last = times.entries() - 1;
    if (last < 0) {
      return 0;
    }
    check.time(last, logBytes, window);
    maxTimestamp = times.timestamp(last);
    offsetOfMaxTimestamp = times.offset(last);
    return check.batchOfTime(last, logBytes, window).position();
  }

  /**
   * Whether an expected entry is missing. A restarted broker counts the interval afresh, so up to
   * one more interval plus one batch may pass without an entry, even before the first. Such an
   * index is sparse, not corrupt. The interval may also have been larger when the entries were
   * written, which their spacing shows.
   */
  private boolean isMissing(int position) throws IOException {
    long bytes = (long) position - lastIndexedPosition;
    return bytes > 2L * Math.max(intervalBytes, 1) && bytes > 2L * widestGap();
  }

  /** The largest distance between entries. Cached, because the walk may ask at each batch. */
  private int widestGap() throws IOException {
    if (widestGap == 0) {
      widestGap = findWidestGap();
    }
    return widestGap;
  }

  /** Assumes the default interval if both indexes show that no entry was ever due. */
  private int findWidestGap() throws IOException {
    int widest = offsets.entries() == 0 && times.entries() <= 1 ? DEFAULT_INTERVAL_BYTES : 1;
    int before = 0;
    for (int i = 0; i < offsets.entries(); i++) {
      widest = Math.max(widest, offsets.position(i) - before);
      before = offsets.position(i);
    }
    return widest;
  }
}
