package io.tidelog.storage.segment;

import io.tidelog.disk.DiskFile;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.filecache.FileLocation;
import io.tidelog.storage.filecache.IndexHandles;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.scan.CorruptLogException;
import io.tidelog.storage.scan.SoundWalk;
import io.tidelog.storage.scan.WalkWindow;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The two indexes of a segment. Both are caches of the {@code .log} file. Their last entries are
 * checked against it on opening, and any other entry when a search uses it. A wrong entry requires
 * a rebuild.
 *
 * <p>Opening reads a bounded amount. If timestamps do not increase, the time index has long gaps,
 * and looks like one that has lost its last entries. Its {@link SegmentSummary} decides that, or
 * else {@link #confirmByScanning}. Until then nothing may rely on the largest timestamp.
 */
final class SegmentIndexes {
  private static final int DEFAULT_INTERVAL_BYTES = 4096;

  /** Twice the default of replica.fetch.max.bytes. */
  private static final int UNINDEXED_FETCH_BYTES = 2 << 20;

  private final OffsetIndex offsets;
  private final TimeIndex times;
  private final IndexCheck check;
  private final Segment.Setting setting;
  private final int intervalBytes;
  private int lastIndexedPosition;
  private long maxTimestamp = RecordBatch.NO_TIMESTAMP;
  private long offsetOfMaxTimestamp;
  private int lastCrc;

  private OptionalLong foundAbortsSum = OptionalLong.empty();
  private volatile Optional<Unconfirmed> unconfirmed = Optional.empty();

  /**
   * The end of a time index that nothing has confirmed.
   *
   * @param entry its last entry, or -1
   * @param toPosition no batch before this may have a larger timestamp
   */
  private record Unconfirmed(int entry, int toPosition) {}

  private SegmentIndexes(
      Segment.Setting setting, OffsetIndex offsets, TimeIndex times, DiskFile log) {
    this.offsets = offsets;
    this.times = times;
    this.check = new IndexCheck(offsets, times, log);
    this.setting = setting;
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
        indexes.times.trustOnlyLast();
        indexes.takeUp(logBytes, window);
        indexes.readSummary(logBytes);
        indexes.confirmIfExceeded(logBytes, window);
      }
      return indexes;
    } catch (NoSuchFileException missing) {
      throw new CorruptLogException(Path.of(missing.getFile()), 0, "the file is missing");
    } catch (AccessDeniedException denied) {
      throw new CorruptLogException(Path.of(denied.getFile()), 0, "permission denied");
    }
  }

  /** Creates two empty indexes that leave the files alone until {@link #replaceFiles}. */
  static SegmentIndexes inMemory(Segment.Setting setting, long baseOffset, DiskFile log)
      throws IOException {
    return new SegmentIndexes(
        setting,
        OffsetIndex.inMemory(offsetFile(setting, baseOffset), baseOffset),
        TimeIndex.inMemory(timeFile(setting, baseOffset), baseOffset),
        log);
  }

  /** Sets what both indexes may keep open between two searches. */
  void keep(IndexHandles.Keep allowed) {
    offsets.file().keep(allowed);
    times.file().keep(allowed);
  }

  void replaceFiles() throws IOException {
    offsets.file().replaceFile();
    times.file().replaceFile();
  }

  /**
   * The indexes of the first bytes of the log. These indexes must not be used afterwards.
   *
   * @throws CorruptLogException if a last remaining entry is wrong
   */
  SegmentIndexes truncatedTo(DiskFile log, int logBytes) throws IOException {
    try (WalkWindow window = WalkWindow.borrow()) {
      // One more is dropped, because an entry of Kafka 3 may name a truncated batch.
      int last = Math.max(-1, offsets.floorByPosition(logBytes - 1L) - 1);
      int lastTime = -1;
      int indexedBytes = 0;
      if (last >= 0) {
        int position = check.position(last, logBytes, window);
        lastTime = times.floorByOffset(offsets.offset(last));
        indexedBytes = position + window.batchAt(position).sizeBytes();
      }
      boolean isTrusted =
          isConfirmed() && isBesideLongGap(lastTime) && times.isTrustedFrom(lastTime);
      offsets.file().truncateTo(last + 1);
      times.truncateAfter(lastTime);
      SegmentIndexes kept = new SegmentIndexes(setting, offsets, times, log);
      kept.takeUp(indexedBytes, window);
      if (isTrusted) {
        kept.unconfirmed = Optional.empty();
      }
      kept.noteAll(kept.check.walk(indexedBytes, logBytes, window));
      kept.confirmIfExceeded(logBytes, window);
      return kept;
    }
  }

  /** Indexes the batches of a walk, and returns the offset after the last one, if any. */
  OptionalLong noteAll(SoundWalk walk) throws IOException {
    OptionalLong end = OptionalLong.empty();
    while (walk.next()) {
      add(walk.batch(), walk.position());
      end = OptionalLong.of(walk.batch().nextOffset());
    }
    return end;
  }

  private static FileLocation offsetFile(Segment.Setting setting, long baseOffset) {
    return setting.locate(baseOffset, SegmentFiles.OFFSET_INDEX);
  }

  private static FileLocation timeFile(Segment.Setting setting, long baseOffset) {
    return setting.locate(baseOffset, SegmentFiles.TIME_INDEX);
  }

  /** Indexes a batch that starts at a position, if an entry is due. A failure records nothing. */
  void add(RecordBatch batch, int position) throws IOException {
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
    lastCrc = (int) batch.crc();
  }

  IndexView view() {
    return new IndexView(offsets, times);
  }

  /** The largest timestamp of the indexed batches, or -1. A lower bound until it is confirmed. */
  long maxTimestamp() {
    return maxTimestamp;
  }

  long timestampBelow(long offset) throws IOException {
    int entry = times.floorByOffset(offset - 1);
    return entry < 0 ? RecordBatch.NO_TIMESTAMP : times.timestamp(entry);
  }

  /** The last offset of the first batch with the largest timestamp. */
  long offsetOfMaxTimestamp() {
    return offsetOfMaxTimestamp;
  }

  /**
   * Whether an index of this maximum size would be full after this many more entries. The time
   * index reserves one for the final entry. An unconfirmed one takes no more entries, because they
   * would make it look complete at the next startup.
   */
  boolean isFull(int maxIndexBytes, int moreEntries) {
    return !isConfirmed()
        || offsets.entries() + moreEntries >= maxIndexBytes / OffsetIndex.ENTRY_BYTES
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

  /** See {@link IndexCheck#startOf}. */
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
    int start = entry < 0 ? 0 : check.position(entry, logBytes, window);
    return start <= position || entry < 0
        ? start
        : offsets.position(entry); // An entry of Kafka 3 has two batches.
  }

  /** A position such that no record before it has a timestamp this large. */
  int startForTime(long timestamp, int logBytes, WalkWindow window) throws IOException {
    int entry = times.floorByTimestamp(timestamp);
    int start = entry < 0 ? 0 : check.startOfTime(entry, logBytes, window);
    if (entryMs(entry) < timestamp && check.hasLongGapAfter(entry) && times.isTrustedFrom(entry)) {
      if (entry + 1 < times.entries()) {
        check.batchOfTime(entry + 1, logBytes, window); // The file may have changed since.
      }
      start = check.position(check.endOfGapAfter(entry), logBytes, window);
    }
    if (times.differsFromSummary()) {
      SegmentSummary.deleteIfPossible(summaryFile()); // So that the next startup makes a new one.
    }
    return start;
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

  /** Saves the summary, unless the segment is small enough to scan. */
  void writeSummary(int logBytes, OptionalLong abortsSum) {
    if (logBytes > IndexCheck.LONG_GAP_BYTES && isConfirmed()) {
      times
          .summary(logBytes, lastCrc, maxTimestamp, abortsSum)
          .ifPresent(summary -> summary.writeIfPossible(summaryFile()));
    }
  }

  private void readSummary(int logBytes) {
    Optional<SegmentSummary> summary =
        logBytes > IndexCheck.LONG_GAP_BYTES
            ? SegmentSummary.read(summaryFile())
            : Optional.empty();
    if (summary.isPresent()
        && summary.get().logBytes() == logBytes
        && summary.get().lastCrc() == lastCrc
        && summary.get().maxTimestamp() == maxTimestamp
        && summary.get().firstEntry() < times.entries()) {
      times.trust(summary.get());
      foundAbortsSum = summary.get().abortsSum();
      unconfirmed = Optional.empty();
    }
  }

  /** From the summary that matched when the indexes were opened. */
  OptionalLong foundAbortsSum() {
    return foundAbortsSum;
  }

  private FileLocation summaryFile() {
    return setting.locate(offsets.baseOffset(), SegmentFiles.SUMMARY);
  }

  /** Whether the time index is known to lack no last entry. */
  boolean isConfirmed() {
    return unconfirmed.isEmpty();
  }

  /**
   * Reads the headers in the gaps before and after the last time entry.
   *
   * @throws CorruptLogException if that entry is wrong, or a later one is missing
   */
  void confirmByScanning(int logBytes, WalkWindow window) throws IOException {
    Unconfirmed end = unconfirmed.orElseThrow();
    setting.disk().beforeScan(times.file().path());
    if (end.entry >= 0) {
      check.scanToTime(end.entry, logBytes, window);
    }
    long lastEntryMs = entryMs(end.entry);
    SoundWalk walk =
        end.entry < 0
            ? check.walk(0, logBytes, window)
            : check.batchOfTime(end.entry, logBytes, window);
    while (walk.next() && walk.position() < end.toPosition) {
      if (walk.batch().maxTimestamp() > lastEntryMs) {
        throw lacksTime(end.entry + 1, walk.batch().maxTimestamp(), walk.batch().lastOffset());
      }
    }
    unconfirmed = Optional.empty();
  }

  /** A larger timestamp gets an entry, which must not follow an unconfirmed one. */
  private void confirmIfExceeded(int logBytes, WalkWindow window) throws IOException {
    if (!isConfirmed() && maxTimestamp > entryMs(unconfirmed.orElseThrow().entry)) {
      confirmByScanning(logBytes, window);
    }
  }

  /** An entry with the timestamp 0 may have been taken for padding. */
  private long entryMs(int entry) throws IOException {
    return entry < 0 ? 0 : Math.max(times.timestamp(entry), 0);
  }

  private CorruptLogException lacksTime(int entry, long timestamp, long offset) {
    return check.damagedTime(
        entry, "no entry for timestamp %d of offset %d".formatted(timestamp, offset));
  }

  private boolean isBesideLongGap(int entry) throws IOException {
    return check.hasLongGapAfter(entry) || (entry >= 0 && check.hasLongGapAfter(entry - 1));
  }

  /**
   * Checks the last entries and that none is missing after them, and reads the state of the
   * unindexed tail. Leaves long gaps of the time index unconfirmed.
   */
  private void takeUp(int logBytes, WalkWindow window) throws IOException {
    int lastOffset = offsets.entries() - 1;
    int lastTime = times.entries() - 1;
    lastIndexedPosition = lastOffset < 0 ? 0 : check.position(lastOffset, logBytes, window);
    int gapFrom = 0;
    boolean hasLongGap =
        lastIndexedPosition > IndexCheck.LONG_GAP_BYTES && isBesideLongGap(lastTime);
    if (hasLongGap) {
      unconfirmed = Optional.of(new Unconfirmed(lastTime, lastIndexedPosition));
    } else if (lastTime >= 0) {
      check.scanToTime(lastTime, logBytes, window);
    }
    if (lastTime >= 0) {
      gapFrom = check.batchOfTime(lastTime, logBytes, window).position();
      maxTimestamp = times.timestamp(lastTime);
      offsetOfMaxTimestamp = times.offset(lastTime);
    } else if (hasLongGap) {
      SoundWalk first = check.walk(0, logBytes, window);
      if (first.next()) { // Its entry looks like padding if its timestamp is 0.
        maxTimestamp = first.batch().maxTimestamp();
        offsetOfMaxTimestamp = first.batch().lastOffset();
      }
    }
    int from = hasLongGap ? lastIndexedPosition : Math.min(lastIndexedPosition, gapFrom);
    long indexedOffset = lastOffset < 0 ? -1 : offsets.offset(lastOffset);
    long allowedBytes = 2L * Math.max(intervalBytes, 1);
    SoundWalk walk = check.walk(from, logBytes, window);
    while (walk.next()) {
      if (walk.position() - lastIndexedPosition > allowedBytes) {
        allowedBytes = allowUnindexed(walk.position(), indexedOffset);
      }
      if (walk.batch().maxTimestamp() > maxTimestamp) {
        maxTimestamp = walk.batch().maxTimestamp();
        offsetOfMaxTimestamp = check.lastOffset(walk.position(), walk.batch());
      }
      if (walk.position() == lastIndexedPosition
          && lastOffset >= 0
          && maxTimestamp > entryMs(lastTime)) {
        throw lacksTime(times.entries(), maxTimestamp, offsetOfMaxTimestamp);
      }
      lastCrc = (int) walk.batch().crc();
    }
  }

  /**
   * Finds a reason why a batch far after the last offset entry has no entry. Such an index is
   * sparse, not corrupt. A restarted broker counts the interval afresh, the interval may have been
   * larger, and a follower of Kafka 3 adds no entry within a fetch. The time index then has only
   * its final entry there.
   *
   * @return how many bytes after the last entry the reason explains
   * @throws CorruptLogException if there is none
   */
  private long allowUnindexed(int position, long indexedOffset) throws IOException {
    int lastTime = times.entries() - 1;
    long allowed = 0;
    if (lastTime >= 0 && lastTime - times.floorByOffset(indexedOffset) <= 1) {
      allowed = UNINDEXED_FETCH_BYTES;
    } else if (lastTime < 0 && offsets.entries() == 0) {
      allowed = 2L * DEFAULT_INTERVAL_BYTES;
    }
    for (int i = offsets.entries() - 1; position - lastIndexedPosition > allowed; i--) {
      if (i < 0) {
        throw check.damagedOffset(
            offsets.entries(), "no entry for the batch at position " + position);
      }
      allowed = 2L * (offsets.position(i) - (i == 0 ? 0 : offsets.position(i - 1)));
    }
    return allowed;
  }
}
