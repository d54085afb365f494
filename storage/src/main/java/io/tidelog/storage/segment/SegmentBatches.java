package io.tidelog.storage.segment;

import io.tidelog.disk.DiskFile;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.scan.BaseOffsetRule;
import io.tidelog.storage.scan.BatchWalk;
import io.tidelog.storage.scan.CorruptLogException;
import io.tidelog.storage.scan.DamagedStretch;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.scan.LostOffsetsException;
import io.tidelog.storage.scan.SoundWalk;
import io.tidelog.storage.scan.WalkWindow;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Finds the valid batches of a segment by offset, position and timestamp. Batches that this process
 * has not written or checked recently get a CRC check on access, and corrupt ranges are remembered.
 * Thread-safe; the caller holds a pin.
 */
public final class SegmentBatches {
  private final Segment segment;
  private final CheckedBytes checked;
  private volatile EpochCheck epochCheck;

  /** Knows the leader epochs of the segment's log. */
  @FunctionalInterface
  public interface EpochCheck {
    /** The batch's own epoch, unless that is impossible and the right one is known. */
    int rightEpoch(RecordBatch header) throws IOException;
  }

  SegmentBatches(Segment segment, CheckedBytes checked) {
    this.segment = segment;
    this.checked = checked;
  }

  /**
   * The position of the first valid batch that ends at or after an offset.
   *
   * @param extent the part of the segment to search
   * @return the end of the extent if there is none
   * @throws LostOffsetsException if the offset is in a corrupt range
   */
  public int positionOf(long offset, Extent extent) throws IOException {
    try (WalkWindow window = WalkWindow.borrow()) {
      int position = nearIndexed(offset, extent, window);
      return position != IntactRun.UNDECIDED ? position : walkTo(offset, extent, window);
    }
  }

  /**
   * The same. If the index names the batch, the read that checks the entry also fills the buffer.
   *
   * @param maxBytes how much the caller will read from that batch on
   * @param cachedTo where the data ends that can be read without waiting
   */
  public int positionOf(
      long offset, Extent extent, PrefetchBuffer buffer, int maxBytes, int cachedTo)
      throws IOException {
    WalkWindow window = buffer.forLookup(maxBytes, cachedTo);
    int position = nearIndexed(offset, extent, window);
    if (position != IntactRun.UNDECIDED) {
      return position;
    }
    try (WalkWindow other = WalkWindow.borrow()) {
      return walkTo(offset, extent, other);
    }
  }

  /** The position of the batch with an offset if it is valid and near an entry of the index. */
  private int nearIndexed(long offset, Extent extent, WalkWindow window) throws IOException {
    int start = segment.search(SegmentIndexes::startOf, offset, window);
    if (start == IndexCheck.NOT_INDEXED) {
      return IntactRun.UNDECIDED;
    }
    int position =
        window.batchAt(start).lastOffset() >= offset && isKnown(start, extent, window)
            ? start
            : IntactRun.find(
                offset, Long.MIN_VALUE, start, extent, segment.file(), checked, window);
    return position != IntactRun.UNDECIDED && window.batchAt(position).baseOffset() <= offset
        ? position
        : IntactRun.UNDECIDED;
  }

  private int walkTo(long offset, Extent extent, WalkWindow window) throws IOException {
    List<DamagedStretch> passed = new ArrayList<>(0);
    SoundWalk walk = walkToward(offset, extent, passed, window);
    boolean isBefore = true;
    while (isBefore) {
      isBefore = walk.next() && walk.batch().lastOffset() < offset;
    }
    for (DamagedStretch stretch : passed) {
      if (stretch.holds(offset)) {
        throw new LostOffsetsException(stretch);
      }
    }
    return walk.position();
  }

  /**
   * Whether the CRC of a batch, whose header is in the window, was already checked. The index
   * vouches for its offsets.
   */
  private boolean isKnown(int position, Extent extent, WalkWindow window) {
    RecordBatch header = window.batchAt(position);
    return header.sizeBytes() <= extent.bytes() - position && checked.covers(position, header);
  }

  /** A walk from an indexed batch at or before the one that holds an offset. */
  private SoundWalk walkToward(
      long offset, Extent extent, List<DamagedStretch> passed, WalkWindow window)
      throws IOException {
    int start = segment.search(SegmentIndexes::startFor, offset, window);
    SoundWalk.Reading reading = reading(Math.min(start, extent.bytes()), extent);
    return SoundWalk.in(
        window,
        segment.file(),
        new SoundWalk.Reading(
            reading.part(),
            reading.trust(),
            stretch -> {
              passed.add(stretch);
              met(stretch);
            }));
  }

  private SoundWalk.Reading reading(int from, Extent extent) {
    return new SoundWalk.Reading(part(from, extent), trust(extent), this::met);
  }

  /** Without the segment's end offset, a walk cannot verify the last batch's offsets. */
  private SoundWalk.Trust trust(Extent extent) {
    return extent.endOffset() == LogPart.OPEN ? checked.withoutNotes() : checked;
  }

  /** The range that a walk from this position covers. */
  LogPart part(int from, Extent extent) {
    long first = from == 0 ? segment.baseOffset() : LogPart.AS_FOUND;
    return new LogPart(from, extent.bytes(), first, Math.min(extent.endOffset(), tooLarge()));
  }

  /** The first offset that is too far from the base offset. */
  private long tooLarge() {
    return BaseOffsetRule.limit(segment.baseOffset());
  }

  /** A retired segment's file may have been replaced, and so may only look corrupt. */
  private void met(DamagedStretch stretch) {
    if (segment.isRetired()) {
      return;
    }
    boolean isOpen = stretch.part().endOffset() == tooLarge();
    checked.met(isOpen ? stretch.endingAt(LogPart.OPEN) : stretch);
  }

  /** A walk over the batches between two positions, whatever the indexes say. */
  SoundWalk between(int from, int to) {
    return SoundWalk.over(segment.file(), reading(from, new Extent(to, LogPart.OPEN)));
  }

  /** False if no batch that has been read or written so far belongs to a transaction. */
  public boolean hasSeenTransactions() {
    return checked.hasSeenTransactions();
  }

  /** Largest timestamp of the first batch, ms, or -1. */
  long firstTimestamp(Extent extent) throws IOException {
    SoundWalk walk = SoundWalk.ofFew(segment.file(), reading(0, extent));
    return walk.next() ? walk.batch().maxTimestamp() : RecordBatch.NO_TIMESTAMP;
  }

  /** Forgets that the batches below a position were written or checked by this process. */
  public void distrust(int position) {
    checked.distrust(position);
  }

  /**
   * The same for the batches that begin in a range, if it is not empty. One begins at its start.
   */
  public void distrust(int from, int to) {
    if (from < to) {
      checked.distrust(from, to);
    }
  }

  /**
   * Checks batches as the disk holds them, whatever the page cache has. Reports what is corrupt.
   *
   * @param maxBytes the approximate limit, which the last batch may exceed
   * @return where the check has ended
   */
  public Boundary checkOnDisk(Boundary from, int maxBytes, Extent extent) throws IOException {
    segment.beforeScan();
    LogPart part = new LogPart(from.position, extent.bytes(), from.nextOffset, extent.endOffset());
    Consumer<DamagedStretch> damage =
        stretch -> {
          distrust(stretch.part().from(), stretch.part().to());
          met(stretch);
        };
    Boundary end = from;
    try (DiskFile file = segment.openUncached();
        WalkWindow window = WalkWindow.borrow()) {
      SoundWalk walk =
          SoundWalk.in(window, file, new SoundWalk.Reading(part, checked.ofNothing(), damage))
              .checking(from.position, (int) Math.min((long) from.position + maxBytes, part.to()));
      while (end.position < part.to() && end.position - from.position < maxBytes) {
        if (!walk.next()) {
          return new Boundary(part.to(), part.endOffset());
        }
        end = new Boundary(walk.end(), walk.batch().nextOffset());
      }
    }
    if (part.to() == 0) {
      segment.maxTimestamp(); // Its indexes may show that it lost data.
    }
    return end;
  }

  /** Makes the check of a batch's CRC also correct its leader epoch. */
  public void checkEpochsWith(EpochCheck check) {
    if (epochCheck == null) {
      checked.distrust(0); // Recovery has checked bytes without their epochs.
    }
    epochCheck = check;
  }

  void checkEpoch(int position, RecordBatch header) throws IOException {
    EpochCheck check = epochCheck;
    int epoch = check == null ? header.leaderEpoch() : check.rightEpoch(header);
    if (epoch != header.leaderEpoch()) {
      segment.correctEpoch(position, header, epoch);
      header.stampLeaderEpoch(epoch);
    }
  }

  /** A walk that checks only headers, from an indexed batch at or before an offset. */
  public SoundWalk headersFrom(long offset, Extent extent) throws IOException {
    try (WalkWindow window = WalkWindow.borrow()) {
      int start = segment.search(SegmentIndexes::startFor, offset, window);
      LogPart part = part(Math.min(start, extent.bytes()), extent);
      return SoundWalk.ofFew(
          segment.file(), new SoundWalk.Reading(part, SoundWalk.Trust.ALL, skipped -> {}));
    }
  }

  /** Records and reports a corrupt range that was found elsewhere. */
  public void keep(DamagedStretch stretch) {
    met(stretch);
  }

  /** The offset after the last batch, if the headers after the last index entry are right. */
  public long endByHeaders(int to) throws IOException {
    return boundary(0, to, to).nextOffset();
  }

  /** The corrupt ranges found so far. */
  public List<DamagedStretch> damage() {
    return checked.stretches();
  }

  /**
   * Returns the position up to which the batches from {@code from} on are valid. Checks those that
   * were not checked before, so data that this process wrote costs nothing.
   *
   * @param from where a batch begins
   * @param firstOffset the lowest base offset that it may have, or {@link LogPart#AS_FOUND}
   * @param atLeast the check may stop here, once it is past the first batch
   * @param extent the part of the segment to check
   * @throws LostOffsetsException if the first batch is corrupt
   */
  public int soundTo(int from, long firstOffset, int atLeast, Extent extent) throws IOException {
    int known = Math.min(checked.soundTo(from), extent.bytes());
    if (known > from && (known >= atLeast || checked.knownAt(known) != null)) {
      return known;
    }
    List<DamagedStretch> met = new ArrayList<>(0);
    long first = known > from ? LogPart.AS_FOUND : firstOffset;
    LogPart part = new LogPart(from, extent.bytes(), first, extent.endOffset());
    SoundWalk.Reading reading = new SoundWalk.Reading(part, checked, met::add);
    int sound = from;
    try (WalkWindow window = WalkWindow.borrow()) {
      SoundWalk walk = SoundWalk.in(window, segment.file(), reading).checking(known, atLeast);
      while (sound < Math.max(atLeast, from + 1) && walk.next() && met.isEmpty()) {
        sound = walk.end();
      }
    }
    met.forEach(this::met);
    if (sound == from) {
      throw new LostOffsetsException(met.get(0));
    }
    return sound;
  }

  /**
   * A position between two batches, or at the start or end of the segment.
   *
   * @param position the byte position
   * @param nextOffset an offset such that exactly the batches before the position end below it
   */
  public record Boundary(int position, long nextOffset) {}

  /**
   * The last boundary at or before {@code at}, but at least one batch after the boundary {@code
   * from}, unless the segment ends there.
   *
   * @param to the boundary at which the search ends; all batches before it are valid
   */
  public Boundary boundary(int from, int at, int to) throws IOException {
    try (WalkWindow window = WalkWindow.borrow()) {
      int indexed = segment.search(SegmentIndexes::startAtOrBefore, Math.min(at, to - 1), window);
      return boundary(BatchWalk.in(window, segment.file(), Math.max(from, indexed), to), from, at);
    }
  }

  /**
   * The same without the index: reads the whole range into the buffer and walks over its batches.
   */
  public Boundary boundary(int from, int at, int to, PrefetchBuffer buffer) throws IOException {
    try {
      WalkWindow window = buffer.fill(segment.file(), from, at, to);
      return boundary(BatchWalk.atOne(window, segment.file(), from, to), from, at);
    } catch (CorruptLogException changedOnDisk) {
      return boundary(from, at, to); // Its index check locates and reports the corruption.
    }
  }

  private Boundary boundary(BatchWalk walk, int from, int at) throws IOException {
    int boundary = walk.position();
    long nextOffset = segment.baseOffset();
    while (walk.next()) {
      if (walk.end() > at && walk.position() > from) {
        return new Boundary(walk.position(), walk.batch().baseOffset());
      }
      boundary = walk.end();
      nextOffset = walk.batch().nextOffset();
    }
    return new Boundary(boundary, nextOffset);
  }

  /**
   * Returns a walk that starts at, or shortly before, the later of two batches: the first with at
   * least this timestamp, and the one that contains {@code fromOffset}.
   *
   * @param extent the part of the segment to walk; the indexes may list later batches
   * @param window the window for the walk
   */
  public SoundWalk walkForTimestamp(
      long timestamp, long fromOffset, Extent extent, WalkWindow window) throws IOException {
    segment.maxTimestamp(); // Confirms the time index.
    int ofOffset =
        fromOffset <= segment.baseOffset()
            ? 0
            : segment.search(SegmentIndexes::startFor, fromOffset, window);
    int start = Math.max(ofOffset, segment.search(SegmentIndexes::startForTime, timestamp, window));
    int near =
        start == 0
            ? IntactRun.UNDECIDED
            : IntactRun.find(fromOffset, timestamp, start, extent, segment.file(), checked, window);
    if (near == IntactRun.UNDECIDED) {
      return SoundWalk.in(window, segment.file(), reading(Math.min(extent.bytes(), start), extent));
    }
    long end = Math.min(extent.endOffset(), tooLarge());
    LogPart part = new LogPart(near, extent.bytes(), window.batchAt(near).baseOffset(), end);
    return SoundWalk.in(
            window, segment.file(), new SoundWalk.Reading(part, trust(extent), this::met))
        .startingIntact();
  }

  /**
   * A walk over the valid batches from the one that holds this offset, or from the next one if it
   * is lost.
   */
  public SoundWalk walkFrom(long offset, Extent extent) throws IOException {
    return walkFrom(offset, extent, damage -> {});
  }

  /**
   * Like {@link #walkFrom(long, Extent)}, with a listener.
   *
   * @param damage notified of each corrupt range on the way
   */
  public SoundWalk walkFrom(long offset, Extent extent, Consumer<DamagedStretch> damage)
      throws IOException {
    segment.beforeScan();
    return SoundWalk.over(segment.file(), readingFrom(offset, extent, trust(extent), damage));
  }

  /** Like {@link #walkFrom}, but reads only the header of a large batch. */
  public SoundWalk scanHeadersFrom(long offset, Extent extent, Consumer<DamagedStretch> damage)
      throws IOException {
    segment.beforeScan();
    return SoundWalk.ofFew(
        segment.file(), readingFrom(offset, extent, checked.ofLargeBatches(), damage));
  }

  private SoundWalk.Reading readingFrom(
      long offset, Extent extent, SoundWalk.Trust trust, Consumer<DamagedStretch> damage)
      throws IOException {
    return new SoundWalk.Reading(
        part(start(offset, extent, damage), extent),
        trust,
        stretch -> {
          met(stretch);
          damage.accept(stretch);
        });
  }

  /** Where {@link #checkOnDisk} begins for the batches from an offset on. */
  public Boundary boundaryAt(long offset, Extent extent) throws IOException {
    int position = start(offset, extent, damage -> {});
    return new Boundary(position, part(position, extent).firstOffset());
  }

  /** The start position of a walk over all batches from an offset on. */
  private int start(long offset, Extent extent, Consumer<DamagedStretch> damage)
      throws IOException {
    if (offset <= segment.baseOffset()) {
      return 0;
    }
    try {
      return positionOf(offset, extent);
    } catch (LostOffsetsException lost) {
      damage.accept(lost.stretch());
      return lost.stretch().part().to();
    }
  }
}
