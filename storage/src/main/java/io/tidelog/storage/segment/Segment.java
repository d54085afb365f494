package io.tidelog.storage.segment;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.disk.NonBlocking;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.filecache.FileCache;
import io.tidelog.storage.filecache.FileLocation;
import io.tidelog.storage.filecache.IndexHandles.Keep;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.scan.BatchWalk;
import io.tidelog.storage.scan.CorruptLogException;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.scan.SoundWalk;
import io.tidelog.storage.scan.WalkWindow;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;

/**
 * One {@code .log} file with its indexes. The file is opened, and its indexes are checked, on first
 * use, so that a log with many segments opens quickly. Descriptors, index pages and maps are held
 * only through a bounded {@link FileCache}. A reader pins the segment first ({@link #pin}), which
 * keeps it readable even if the log deletes it.
 *
 * <p>{@link SegmentIndexes} indexes each append, and {@link SegmentBatches} finds batches. {@link
 * IndexUpkeep} opens the indexes, and rebuilds them if they are wrong.
 */
public final class Segment implements TimedSegment {
  private static final long UNKNOWN = Long.MIN_VALUE;

  /** Appends may wait while a rebuild reads this much. */
  public static final int CATCH_UP_BYTES = 1 << 20;

  private final Setting setting;
  private final long baseOffset;
  private final LogFile log;
  private final TxnIndex aborted;
  private final CheckedBytes checked;
  private final SegmentBatches batches;
  private final IndexUpkeep upkeep;
  private volatile int sizeBytes;

  /** The size at which the file last had no preallocated space. */
  private volatile int releasedAtBytes;

  private volatile SegmentIndexes indexes;
  private volatile boolean isActive;
  private volatile boolean isRetired;
  private volatile long firstTimestamp = UNKNOWN;

  /**
   * A segment's settings and dependencies, which come from its log.
   *
   * @param disk the file system
   * @param directory the partition directory
   * @param indexIntervalBytes bytes of log per index entry
   * @param nowMs the time at which the segment is opened
   * @param repairs receives a message when an index is rebuilt or corruption is found
   * @param cache bounds the descriptors and index pages
   */
  public record Setting(
      Disk disk,
      Path directory,
      int indexIntervalBytes,
      long nowMs,
      Consumer<String> repairs,
      FileCache cache) {

    FileLocation locate(long baseOffset, String suffix) {
      return new FileLocation(disk, cache, directory, baseOffset, suffix);
    }
  }

  private Segment(Setting setting, long baseOffset, int sizeBytes) {
    this.setting = setting;
    this.baseOffset = baseOffset;
    this.log = new LogFile(setting.locate(baseOffset, SegmentFiles.LOG), sizeBytes);
    this.aborted = new TxnIndex(setting.locate(baseOffset, SegmentFiles.TXN_INDEX));
    this.checked = new CheckedBytes(sizeBytes, setting.repairs(), this);
    this.batches = new SegmentBatches(this, checked);
    this.upkeep = new IndexUpkeep(this, setting);
    this.sizeBytes = sizeBytes;
    this.releasedAtBytes = sizeBytes;
  }

  /** Creates the empty files of a new segment, which is active. */
  public static Segment create(Setting setting, long baseOffset) throws IOException {
    Segment segment = new Segment(setting, baseOffset, 0);
    segment.aborted.expectSum(0);
    segment.aborted.checked();
    segment.log.create();
    try {
      segment.isActive = true;
      segment.use(SegmentIndexes.create(setting, baseOffset, segment.file()));
      return segment;
    } catch (IOException e) {
      segment.unpin();
      segment.deleteUnused();
      throw e;
    }
  }

  /** Appends may pass its base offset, and startup would then take a file of it for a loss. */
  private void deleteUnused() throws IOException {
    for (String suffix :
        List.of(SegmentFiles.TIME_INDEX, SegmentFiles.OFFSET_INDEX, SegmentFiles.LOG)) {
      if (setting.disk().exists(path(suffix))) {
        setting.disk().delete(path(suffix));
      }
    }
    setting.disk().syncDirectory(directory());
  }

  /** Opens an existing sealed segment. Reads only its size now. */
  public static Segment open(Setting setting, long baseOffset) throws IOException {
    Path log = SegmentFiles.path(setting.directory(), baseOffset, SegmentFiles.LOG);
    long sizeBytes = setting.disk().sizeBytes(log);
    if (sizeBytes > Integer.MAX_VALUE) {
      throw new CorruptLogException(
          log,
          Integer.MAX_VALUE,
          "the file has "
              + sizeBytes
              + " bytes, expected at most 2147483647, so another program wrote to it. Restore the file,"
              + " or move it away to serve the partition without its records");
    }
    return new Segment(setting, baseOffset, (int) sizeBytes);
  }

  /** A placeholder for a segment that cannot be opened, in a log that is never read. */
  public static Segment unread(Setting setting, long baseOffset) {
    return new Segment(setting, baseOffset, 0);
  }

  /** Like {@link #open}, for the active segment of a log. */
  public static Segment openActive(Setting setting, long baseOffset) throws IOException {
    Segment segment = open(setting, baseOffset);
    segment.isActive = true;
    segment.releasedAtBytes = 0; // Preallocated space outlasts the process.
    return segment;
  }

  @Override
  public long baseOffset() {
    return baseOffset;
  }

  /** The written size of the {@code .log}. A reader uses its view's size, which may be smaller. */
  @Override
  public int sizeBytes() {
    return sizeBytes;
  }

  /** The partition directory. */
  public Path directory() {
    return setting.directory();
  }

  /** The path of one of the segment's files. */
  public Path path(String suffix) {
    return SegmentFiles.path(setting.directory(), baseOffset, suffix);
  }

  /** Whether an offset's distance from the base offset fits in 31 bits. */
  public boolean canHold(long offset) {
    return offset - baseOffset >= 0 && offset - baseOffset <= Integer.MAX_VALUE;
  }

  /** Whether an index would be full after this many more entries. */
  public boolean isIndexFull(int maxIndexBytes, int moreEntries) throws IOException {
    return indexes().isFull(maxIndexBytes, moreEntries);
  }

  /**
   * Largest timestamp of a batch, ms, or -1. If timestamps do not increase and the segment has no
   * summary, the first call scans its headers.
   */
  @Override
  public long maxTimestamp() throws IOException {
    if (!indexes().isConfirmed()) {
      NonBlocking.check();
      upkeep.confirmByScanning();
    }
    return indexedMaxTimestamp();
  }

  /** For recovery, which rebuilds the transaction index after it has sealed the segment. */
  public void writeSummaryIfSealed() {
    if (!isActive && indexes != null) {
      writeSummary();
    }
  }

  synchronized void writeSummary() {
    if (!isRetired) {
      indexes.writeSummary(sizeBytes, aborted.rightSum());
    }
  }

  /** The last offset of the first batch that has the {@link #maxTimestamp}. */
  public long offsetOfMaxTimestamp() throws IOException {
    return indexes().offsetOfMaxTimestamp();
  }

  /** The largest timestamp that the time index has below an offset, or -1. */
  public long indexedTimestampBelow(long offset) throws IOException {
    return indexes().timestampBelow(offset);
  }

  @Override
  public long indexedMaxTimestamp() throws IOException {
    return indexes().maxTimestamp();
  }

  /** When the log was last written, ms. */
  @Override
  public long modifiedMs() throws IOException {
    return setting.disk().modifiedMs(path(SegmentFiles.LOG));
  }

  /** When the segment was created, or opened, ms. */
  public long openedMs() {
    return setting.nowMs();
  }

  /** Largest timestamp of the first batch, ms, or -1. */
  @Override
  public long firstTimestamp() throws IOException {
    if (firstTimestamp == UNKNOWN && sizeBytes > 0) {
      NonBlocking.check();
      firstTimestamp = batches.firstTimestamp(new Extent(sizeBytes, LogPart.OPEN));
    }
    return firstTimestamp == UNKNOWN ? RecordBatch.NO_TIMESTAMP : firstTimestamp;
  }

  /**
   * Appends one batch that has its final offsets.
   *
   * @param batch a view of the whole batch
   * @throws IOException nothing was appended; any bytes written are past the end, and will be
   *     overwritten or truncated
   */
  public void append(RecordBatch batch) throws IOException {
    cutFailedWrite();
    file().write(bytesOf(batch), sizeBytes);
    index(batch);
  }

  /** Writes batches past the end, in one call. Each is appended by {@link #index}. */
  public void writePastEnd(List<RecordBatch> run) throws IOException {
    ByteBuffer[] bytes = new ByteBuffer[run.size()];
    Arrays.setAll(bytes, i -> bytesOf(run.get(i)));
    cutFailedWrite();
    file().write(bytes, sizeBytes);
  }

  /** The same for batches that are adjacent in a buffer. */
  public void writePastEnd(ByteBuffer batches) throws IOException {
    cutFailedWrite();
    file().write(batches, sizeBytes);
  }

  private static ByteBuffer bytesOf(RecordBatch batch) {
    return batch.buffer().slice(batch.position(), batch.sizeBytes());
  }

  /** Adds the batch that was written at the end to the indexes, and moves the end past it. */
  public void index(RecordBatch batch) throws IOException {
    indexes(); // Not under the monitor, because opening them takes the index lock.
    checked.saw(batch);
    synchronized (this) {
      indexes.add(batch, sizeBytes);
      checked.appended(batch);
      if (sizeBytes == 0) {
        firstTimestamp = batch.maxTimestamp();
      }
      sizeBytes = sizeBytes + batch.sizeBytes();
    }
  }

  /** Truncates the bytes that a failed append may have left past the end. */
  public void cutExcess() throws IOException {
    file().truncate(sizeBytes);
  }

  /** Whether the file has grown since {@link #releasePreallocated}. */
  public boolean mayHavePreallocated() {
    return releasedAtBytes != sizeBytes;
  }

  /**
   * Frees the space that the file system keeps beyond the file's end. The caller must exclude
   * appends and truncations. The monitor excludes {@link #retire}, so the file keeps its name.
   */
  public synchronized void releasePreallocated() {
    try {
      if (mayHavePreallocated() && !isRetired) {
        setting.disk().releasePreallocated(path(SegmentFiles.LOG));
      }
    } catch (IOException stillCountsAsUsed) {
      // The next write or sync reports a failed disk.
    }
    releasedAtBytes = sizeBytes;
  }

  /** Nothing may follow the bytes of a failed write, so this retries a failed truncation. */
  private void cutFailedWrite() throws IOException {
    if (log.writtenTo() > sizeBytes) {
      cutExcess();
    }
  }

  /** Truncates the file at a position, which is the end of a batch, and its indexes with it. */
  public void truncateTo(int position) throws IOException {
    synchronized (upkeep) {
      SegmentIndexes whole = indexes();
      file().truncate(position);
      sizeBytes = position;
      checked.cutTo(position);
      try {
        use(whole.truncatedTo(file(), position));
      } catch (CorruptLogException damage) {
        upkeep.repairIndexes(damage);
      }
      if (!isActive) {
        seal();
      }
    }
  }

  /**
   * Overwrites the leader epoch of a batch, unless its position may now belong to other bytes. The
   * field is outside the CRC, so a crash cannot corrupt the batch.
   */
  synchronized void correctEpoch(int position, RecordBatch header, int epoch) throws IOException {
    if (isRetired || batchAt(position).leaderEpoch() != header.leaderEpoch()) {
      return;
    }
    ByteBuffer field = ByteBuffer.allocate(Integer.BYTES).putInt(0, epoch);
    log.overwrite(field, (long) position + RecordBatch.PARTITION_LEADER_EPOCH_AT);
    setting
        .repairs()
        .accept(
            "%s at byte %d: the batch at offset %d had the impossible leader epoch %d, which was corrected to %d; no record is lost"
                .formatted(this, position, header.baseOffset(), header.leaderEpoch(), epoch));
  }

  /** Header of the batch that starts at a position. */
  public RecordBatch batchAt(int position) throws IOException {
    BatchWalk walk = BatchWalk.oneHeader(file(), position, sizeBytes);
    if (!walk.next()) {
      throw new CorruptLogException(
          path(SegmentFiles.LOG), position, "the file ends here, expected a batch");
    }
    return walk.batch();
  }

  /** The indexes, with the entries that are only in memory. */
  public IndexView indexView() throws IOException {
    return indexes().view();
  }

  /** Finds batches in the log. */
  public SegmentBatches batches() {
    return batches;
  }

  /** Sends bytes of the log to a channel; the caller holds a pin. */
  public long transferTo(long position, long count, WritableByteChannel target) throws IOException {
    return file().transferTo(position, count, target);
  }

  /**
   * Whether a range can be served without waiting: it is in the page cache, and needs no CRC check.
   */
  public boolean isCached(int from, int to, int marginBytes) {
    int start = Math.max(0, from - marginBytes);
    long end = Math.min((long) to + marginBytes, sizeBytes);
    return checked.soundTo(from) >= to
        && setting.disk().isCached(log.path(), start, (int) end - start);
  }

  /** Reads bytes of the log; the caller holds a pin. */
  public int read(ByteBuffer target, long position) throws IOException {
    return file().read(target, position);
  }

  /**
   * Makes the log durable.
   *
   * @throws java.io.SyncFailedException if it is unknown what is on disk
   * @throws IOException if the file could not be opened; a later call may succeed
   */
  public void syncLog() throws IOException {
    log.syncBatches(sizeBytes);
  }

  /** Whether the file has had no truncation and no failure since its last {@link #syncLog}. */
  public boolean isOnlyAppended() {
    return log.isOnlyAppended();
  }

  /**
   * Checks that the next startup would find what was appended. Costs one system call.
   *
   * @throws IOException if another program has deleted, replaced or truncated the {@code .log}
   */
  public void requireFile() throws IOException {
    log.requireAtPath(sizeBytes);
  }

  /**
   * An earlier process has left the bytes from a position on unsynced, and their writeback may have
   * failed. {@link #syncLog} writes them again. Call it before the first append.
   *
   * @param validTo the end of a valid batch at that position, which the sync checks again; or the
   *     position itself
   */
  public void inheritUnsynced(int position, int validTo) {
    log.inheritUnsynced(position, validTo);
  }

  /**
   * How many bytes the next {@link #syncLog} has to read back, because the descriptor was evicted
   * before they were synced.
   */
  public int unconfirmedBytes() {
    return log.unconfirmedBytes();
  }

  /** The index of the aborted transactions whose markers are in this segment. */
  public TxnIndex aborted() {
    return aborted;
  }

  /** Whether it is scanned so quickly that it gets no summary. */
  public boolean isSmall() {
    return sizeBytes <= IndexCheck.LONG_GAP_BYTES;
  }

  /** Marks the transaction index as checked if it matches the summary. Reads all of that index. */
  public void checkAbortedBySummary() throws IOException {
    indexes();
    aborted.checkBySum();
  }

  /** Makes the indexes durable. Rebuilds them first if a file was truncated or removed. */
  public void syncIndexes() throws IOException {
    try {
      indexes().sync();
    } catch (CorruptLogException takenAway) {
      upkeep.repairIndexes(takenAway);
      indexes().sync();
    }
    aborted.sync(setting.repairs());
  }

  /** Whether the index files have all entries. */
  public boolean areIndexesWritten() throws IOException {
    return indexes().areWritten() && aborted.isWritten();
  }

  /**
   * Whether the files are unchanged since opening. Never true of the last segment after a crash.
   */
  public boolean isAsFound() throws IOException {
    return indexes().areAsFound() && aborted.isAsFound() && file().sizeBytes() == sizeBytes;
  }

  /** Whether it is the last segment of its log. */
  public boolean isActive() {
    return isActive;
  }

  /** Seals the segment and completes its indexes, in memory if they cannot be written. */
  public void seal() throws IOException {
    cutFailedWrite();
    indexes();
    synchronized (this) {
      complete(indexes);
      isActive = false;
      limitIndexHandles();
    }
  }

  void complete(SegmentIndexes sealed) throws IOException {
    sealed.seal();
    sealed.writeIfPossible();
    sealed.writeSummary(sizeBytes, aborted.rightSum());
  }

  /**
   * Rereads all batches and rebuilds the indexes from the valid ones. Truncates nothing.
   *
   * @param endOffset the offset after the last possible one, {@link LogPart#OPEN} if unknown
   * @param durableTo batches below this offset were durable, so only their headers are checked
   * @param visitor receives the header of each valid batch
   */
  public Rescanned recover(long endOffset, long durableTo, Consumer<RecordBatch> visitor)
      throws IOException {
    return recoverWith(endOffset, durableTo, walk -> visitor.accept(walk.batch()));
  }

  /** May read the current batch of a walk, but does not advance it. */
  @FunctionalInterface
  public interface Visitor {
    void visit(SoundWalk walk) throws IOException;
  }

  /** Like {@link #recover}, for a visitor that needs more than headers. */
  public synchronized Rescanned recoverWith(long endOffset, long durableTo, Visitor visitor)
      throws IOException {
    closeIndexHandles();
    SegmentIndexes fresh = SegmentIndexes.create(setting, baseOffset, file());
    Rescan rescan = new Rescan(checked, durableTo, visitor);
    Rescanned found = rescan.of(file(), batches.part(0, new Extent(sizeBytes, endOffset)), fresh);
    use(fresh);
    return found;
  }

  /** Truncates the file at the end of the valid part that {@link #recover} found. */
  public void cutTo(int goodBytes) throws IOException {
    file().truncate(goodBytes);
    file().sync(); // Or a power failure could put the old bytes ahead of later appends.
    sizeBytes = goodBytes;
    checked.cutTo(goodBytes);
  }

  /**
   * Marks the segment as about to be renamed, replaced or deleted. A search in progress may fail,
   * but changes nothing on disk.
   */
  public synchronized void retire() {
    isRetired = true;
    limitIndexHandles();
    log.detach();
  }

  /**
   * Call it before a successor truncates the same file. For this segment's readers the file then
   * ends there for good, so that they do not get the bytes of later appends.
   */
  public void handOverFrom(int position, Segment successor) {
    log.handOverFrom(position, successor.log);
  }

  public boolean isRetired() {
    return isRetired;
  }

  /**
   * Keeps the file readable until {@link #unpin}, even if the log drops the segment.
   *
   * @return false if the segment is gone already
   */
  public boolean pin() throws IOException {
    try {
      return log.pin();
    } catch (IOException e) {
      if (isRetired) {
        return false;
      }
      throw e;
    }
  }

  /** Releases one pin. The log holds the first pin, and releasing the last closes the file. */
  public void unpin() throws IOException {
    try {
      log.unpin();
    } finally {
      if (!isRetired && log.isClosed()) {
        limitIndexHandles();
      }
    }
  }

  /** Replaces the indexes, and closes the handles of the old ones. */
  synchronized void use(SegmentIndexes fresh) {
    closeIndexHandles();
    indexes = fresh;
    limitIndexHandles();
  }

  synchronized void closeIndexHandles() {
    if (indexes != null) {
      indexes.keep(Keep.NOTHING);
    }
  }

  /** Only a sealed segment that is in service has maps. */
  private synchronized void limitIndexHandles() {
    if (indexes != null) {
      Keep inService = isActive ? Keep.DESCRIPTOR : Keep.DESCRIPTOR_OR_MAP;
      indexes.keep(isRetired || log.isClosed() ? Keep.NOTHING : inService);
    }
  }

  /** Looks up a position, and rebuilds the indexes if the search meets a wrong entry. */
  int search(SegmentIndexes.Search question, long key, WalkWindow window) throws IOException {
    try {
      return question.in(indexes(), key, sizeBytes, window);
    } catch (CorruptLogException damageOrAppend) {
      NonBlocking.check();
      window.forget();
      return upkeep.searchAlone(question, key, window);
    }
  }

  /** Call it before a walk whose length depends on the segment's size. */
  void beforeScan() {
    setting.disk().beforeScan(log.path());
  }

  DiskFile file() {
    return log;
  }

  /** Opens the log by its name, which belongs to another file once the segment is retired. */
  DiskFile openUncached() throws IOException {
    return setting.disk().openUncached(log.path());
  }

  /** The highest offset in the index files of a segment that is not open yet, or -1. */
  public static long lastIndexedOffset(Setting setting, long baseOffset) {
    return LostTail.lastIndexed(setting, baseOffset);
  }

  SegmentIndexes indexes() throws IOException {
    SegmentIndexes known = indexes;
    if (known != null) {
      return known;
    }
    NonBlocking.check();
    upkeep.open();
    return indexes;
  }

  boolean hasIndexes() {
    return indexes != null;
  }

  /**
   * The offset from which the indexes show that this segment lacks records. It is returned only
   * once; otherwise -1.
   */
  public long takeLostTail() {
    return upkeep.takeLostTail();
  }

  @Override
  public String toString() {
    return path(SegmentFiles.LOG).toString();
  }
}
