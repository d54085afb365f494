package io.tidelog.storage.segment;

import io.tidelog.disk.DiskFile;
import io.tidelog.disk.NonBlocking;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.filecache.IndexFile;
import io.tidelog.storage.scan.BaseOffsetRule;
import io.tidelog.storage.scan.BatchWalk;
import io.tidelog.storage.scan.CorruptLogException;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.scan.SoundWalk;
import io.tidelog.storage.scan.WalkWindow;
import java.io.IOException;
import java.util.BitSet;

/**
 * Validates index entries against the log when a search uses them. So whatever an index file holds,
 * a search returns the same result as a scan of the log.
 *
 * <ul>
 *   <li>An offset index entry costs one batch header on every use.
 *   <li>A time index entry costs, on first use, the headers since the previous entry: about one
 *       index interval if timestamps increase. On later uses, and if this process wrote the entry,
 *       it costs the headers from the preceding offset entry on, because the file may have become
 *       corrupt. A long gap before an entry is skipped if the {@link SegmentSummary} covers it.
 * </ul>
 */
final class IndexCheck {
  /** The result for an offset whose batch has no index entry. */
  static final int NOT_INDEXED = -1;

  /** A longer range without a time index entry is a long gap. */
  static final int LONG_GAP_BYTES = 64 << 10;

  /** One read fetches a range of up to this size. */
  static final int NEAR_BYTES = 8192;

  /** A read up to the next entry goes this much further, for the batch of that entry. */
  private static final int NEXT_BATCH_BYTES = 256;

  private final OffsetIndex offsets;
  private final TimeIndex times;
  private final DiskFile log;
  private final OffsetWitness witness;
  private final int foundTimes;

  /** The time index entries that were checked; null until there is one. Guarded by this. */
  private BitSet soundTimes;

  /** The last result of {@link #laterBatch}, because a search uses an entry several times. */
  private volatile int lastLaterBatch;

  /** Creates a check of existing indexes, whose current entries may be wrong. */
  IndexCheck(OffsetIndex offsets, TimeIndex times, DiskFile log) {
    this.offsets = offsets;
    this.times = times;
    this.log = log;
    this.witness = new OffsetWitness(offsets, times);
    this.foundTimes = times.entries();
  }

  /**
   * Where the batch of an offset entry starts. The window then holds its header.
   *
   * @throws CorruptLogException if there is no such batch
   */
  int position(int entry, int logBytes, WalkWindow window) throws IOException {
    return position(offsets.entry(entry), BatchWalk.HEADER_WINDOW_BYTES, logBytes, window);
  }

  /** The same. If the next entry is near, it reads up to there, but at most so many bytes. */
  private int position(OffsetIndex.Entry indexed, int mostBytes, int logBytes, WalkWindow window)
      throws IOException {
    int entry = indexed.number();
    int position = indexed.position();
    if (position < 0 || position > logBytes - RecordBatch.HEADER_BYTES) {
      throw damagedOffset(
          entry, "position " + position + " is outside the segment's " + logBytes + " bytes");
    }
    if (position == 0 && entry > 0) { // A truncated map shows zeros up to the end of its page.
      throw damagedOffset(entry, "position is 0, expected a position after the previous entry's");
    }
    if (window.heldFrom(log, position) < RecordBatch.HEADER_BYTES) {
      int toNext = nextPosition(entry, logBytes) - position;
      int needed =
          0 < toNext && toNext <= NEAR_BYTES ? toNext + NEXT_BATCH_BYTES : BatchWalk.HEAD_BYTES;
      int wanted = Math.max(Math.min(needed, mostBytes), window.aheadBytesAt(position));
      window.hold(log, position, RecordBatch.HEADER_BYTES, Math.min(wanted, logBytes - position));
    }
    RecordBatch header = window.batchAt(position);
    if (!BatchWalk.isPlausible(header, logBytes - position)) {
      throw damagedOffset(entry, "no batch starts at position " + position);
    }
    if (endsWith(indexed.offset(), position, header)) {
      return position;
    }
    long found = header.lastOffset();
    int later = laterBatch(entry, logBytes, window);
    if (later == NOT_INDEXED) {
      throw damagedOffset(
          entry,
          "offset is %d, but the batch at position %d ends with %d"
              .formatted(indexed.offset(), position, found));
    }
    return later;
  }

  /**
   * Finds the batch of an entry before the position of the next entry, or returns {@link
   * #NOT_INDEXED}. Before 4.0, Kafka indexed a follower's whole fetch, or its cleaner's buffer: the
   * position of the first batch, with the last offset of the last one.
   */
  private int laterBatch(int entry, int logBytes, WalkWindow window) throws IOException {
    NonBlocking.check();
    long offset = offsets.offset(entry);
    int next = nextPosition(entry, logBytes);
    int from = offsets.position(entry);
    int hint = lastLaterBatch;
    BatchWalk walk = BatchWalk.headers(log, from < hint && hint < next ? hint : from, logBytes);
    try {
      while (walk.next() && walk.position() < next && walk.batch().lastOffset() <= offset) {
        if (walk.batch().lastOffset() == offset) {
          BatchWalk.atOne(window, log, walk.position(), logBytes).next();
          lastLaterBatch = walk.position();
          return walk.position();
        }
      }
    } catch (CorruptLogException reportedForTheEntry) {
      // The rebuild finds the corrupt range.
    }
    return NOT_INDEXED;
  }

  /**
   * Where the batch of an offset starts, or an indexed batch shortly before it; otherwise {@link
   * #NOT_INDEXED}. The window then holds its header.
   *
   * @throws CorruptLogException if there is no such batch
   */
  int startOf(long offset, int logBytes, WalkWindow window) throws IOException {
    int entry = offsets.floorByOffset(offset - 1) + 1;
    if (entry < offsets.entries()) {
      OffsetIndex.Entry indexed = offsets.entry(entry);
      if (indexed.offset() == offset || isApart(entry - 1, logBytes)) {
        if (indexed.position() > logBytes - RecordBatch.HEADER_BYTES) {
          return NOT_INDEXED; // Its append is in progress.
        }
        int start = position(indexed, BatchWalk.HEADER_WINDOW_BYTES, logBytes, window);
        return window.batchAt(start).baseOffset() <= offset ? start : NOT_INDEXED;
      }
    }
    if (entry == 0 || (entry >= offsets.entries() && isApart(entry - 1, logBytes))) {
      return NOT_INDEXED;
    }
    window.readAhead(0, 0); // The caller's bytes begin at a later batch.
    return position(offsets.entry(entry - 1), Integer.MAX_VALUE, logBytes, window);
  }

  /** The last offset of a batch. Both indexes together can overrule its header. */
  long lastOffset(int position, RecordBatch header) throws IOException {
    return witness.lastOffset(log, position, header);
  }

  /** Whether a batch ends at an offset according to its header or, failing that, both indexes. */
  private boolean endsWith(long offset, int position, RecordBatch header) throws IOException {
    return header.lastOffset() == offset || lastOffset(position, header) == offset;
  }

  /** Whether the next entry's batch is too far away to fetch with the same read. */
  private boolean isApart(int entry, int logBytes) throws IOException {
    int from = entry < 0 ? 0 : offsets.position(entry);
    return nextPosition(entry, logBytes) - from > NEAR_BYTES;
  }

  private int nextPosition(int entry, int logBytes) throws IOException {
    return entry + 1 < offsets.entries() ? offsets.position(entry + 1) : logBytes;
  }

  /** A position at or before the batch that holds this offset. */
  int startFor(long offset, int logBytes, WalkWindow window) throws IOException {
    int entry = offsets.floorByOffset(offset);
    return entry < 0 ? 0 : position(entry, logBytes, window);
  }

  /**
   * Checks a time index entry: its batch has its timestamp, and no batch since the previous entry
   * has one as large.
   *
   * @throws CorruptLogException if the entry is wrong
   */
  void time(int entry, int logBytes, WalkWindow window) throws IOException {
    if (isKnownToBeSound(entry) || (hasLongGapAfter(entry - 1) && times.isTrustedFrom(entry))) {
      batchOfTime(entry, logBytes, window);
    } else {
      scanToTime(entry, logBytes, window);
    }
  }

  /** Like {@link #time}, but always reads the headers since the previous entry. */
  void scanToTime(int entry, int logBytes, WalkWindow window) throws IOException {
    SoundWalk walk =
        entry == 0 ? walk(0, logBytes, window) : batchOfTime(entry - 1, logBytes, window);
    while (walk.next() && isBefore(entry, walk)) {
      if (walk.batch().maxTimestamp() >= times.timestamp(entry)) {
        throw damagedTime(
            entry,
            "timestamp is %d, but an earlier batch at position %d has %d"
                .formatted(times.timestamp(entry), walk.position(), walk.batch().maxTimestamp()));
      }
    }
    requireBatchOfTime(entry, walk);
    markSound(entry);
  }

  private synchronized void markSound(int entry) {
    if (soundTimes == null) {
      soundTimes = new BitSet();
    }
    soundTimes.set(entry);
  }

  /**
   * {@link #scanToTime} for an entry that is near the previous one. Returns the position of its
   * batch, or {@link IntactRun#UNDECIDED}.
   */
  private int scanToNearTime(int entry, int logBytes, WalkWindow window) throws IOException {
    long previous = times.offset(entry - 1);
    Extent all = new Extent(logBytes, BaseOffsetRule.limit(offsets.baseOffset()));
    int at = startFor(previous, logBytes, window);
    at = IntactRun.find(previous, Long.MIN_VALUE, at, all, log, SoundWalk.Trust.ALL, window);
    if (at == IntactRun.UNDECIDED || !isOf(entry - 1, at, window.batchAt(at))) {
      return IntactRun.UNDECIDED;
    }
    at =
        IntactRun.find(
            previous + 1, times.timestamp(entry), at, all, log, SoundWalk.Trust.ALL, window);
    if (at == IntactRun.UNDECIDED || !isOf(entry, at, window.batchAt(at))) {
      return IntactRun.UNDECIDED;
    }
    markSound(entry);
    return at;
  }

  /**
   * A position at or before the batch of an entry of the time index. If timestamps increase, the
   * offset index points to the same batch, so one header checks both entries.
   *
   * @throws CorruptLogException if the entry is wrong
   */
  int startOfTime(int entry, int logBytes, WalkWindow window) throws IOException {
    boolean isSound = isKnownToBeSound(entry);
    int near =
        isSound || entry == 0 ? IntactRun.UNDECIDED : scanToNearTime(entry, logBytes, window);
    if (near != IntactRun.UNDECIDED) {
      return near;
    }
    int start = startFor(times.offset(entry), logBytes, window);
    if (start == 0 || !isSound || !isOf(entry, start, window.batchAt(start))) {
      time(entry, logBytes, window);
    }
    return start;
  }

  /**
   * The last offset entry whose batch precedes that of the next time entry, or -1.
   *
   * @param entry of the time index; -1 for the start of the segment
   */
  int endOfGapAfter(int entry) throws IOException {
    int last = offsets.entries() - 1; // Read first: an append adds its time entry first.
    return entry + 1 < times.entries() ? offsets.floorByOffset(times.offset(entry + 1) - 1) : last;
  }

  /** Whether the largest timestamp stays at that of a time entry for many batches. */
  boolean hasLongGapAfter(int entry) throws IOException {
    int to = endOfGapAfter(entry);
    int from = entry < 0 ? 0 : offsets.floorByOffset(times.offset(entry)) + 1;
    return from < to && offsets.position(to) - offsets.position(from) > LONG_GAP_BYTES;
  }

  private boolean isKnownToBeSound(int entry) {
    if (entry >= foundTimes) {
      return true;
    }
    synchronized (this) {
      return soundTimes != null && soundTimes.get(entry);
    }
  }

  /**
   * Returns a walk positioned at the batch of an entry of the time index.
   *
   * @throws CorruptLogException if there is no such batch, or it has another timestamp
   */
  SoundWalk batchOfTime(int entry, int logBytes, WalkWindow window) throws IOException {
    long offset = times.offset(entry);
    SoundWalk walk = walk(startFor(offset, logBytes, window), logBytes, window);
    while (walk.next() && isBefore(entry, walk)) {
      // Advances to the entry's batch.
    }
    requireBatchOfTime(entry, walk);
    return walk;
  }

  /** Whether a walk has not yet reached the batch of a time index entry. */
  private boolean isBefore(int entry, SoundWalk walk) throws IOException {
    return walk.batch().lastOffset() < times.offset(entry) && !isAt(entry, walk);
  }

  private boolean isAt(int entry, SoundWalk walk) throws IOException {
    return isOf(entry, walk.position(), walk.batch());
  }

  private boolean isOf(int entry, int position, RecordBatch header) throws IOException {
    return header.maxTimestamp() == times.timestamp(entry)
        && endsWith(times.offset(entry), position, header);
  }

  private void requireBatchOfTime(int entry, SoundWalk walk) throws IOException {
    if (walk.position() == walk.end() || !isAt(entry, walk)) {
      throw damagedTime(
          entry,
          "no batch ends with offset %d and has the largest timestamp %d"
              .formatted(times.offset(entry), times.timestamp(entry)));
    }
  }

  /** A walk by headers over the batches from a position on. */
  SoundWalk walk(int from, int logBytes, WalkWindow window) {
    long base = offsets.baseOffset();
    long first = from == 0 ? base : LogPart.AS_FOUND;
    LogPart part = new LogPart(from, logBytes, first, base + Integer.MAX_VALUE + 1);
    return SoundWalk.in(
        window, log, new SoundWalk.Reading(part, SoundWalk.Trust.ALL, damage -> {}));
  }

  CorruptLogException damagedOffset(int entry, String finding) {
    return damaged(offsets.file(), entry, OffsetIndex.ENTRY_BYTES, finding);
  }

  CorruptLogException damagedTime(int entry, String finding) {
    return damaged(times.file(), entry, TimeIndex.ENTRY_BYTES, finding);
  }

  private static CorruptLogException damaged(
      IndexFile index, int entry, int entryBytes, String finding) {
    return new CorruptLogException(
        index.path(), (long) entry * entryBytes, "entry " + entry + ": " + finding);
  }
}
