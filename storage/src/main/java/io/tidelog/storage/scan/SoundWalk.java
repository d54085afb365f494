package io.tidelog.storage.scan;

import io.tidelog.disk.DiskFile;
import io.tidelog.record.RecordBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.Consumer;

/**
 * Iterates over the valid batches in a range of a segment, and skips corrupt ranges. Each corrupt
 * range is reported once, when its end is found. A batch is valid if its header is plausible, its
 * offsets are in order, and its CRC matches.
 *
 * <p>For trusted batches only the header is checked, as long as each continues its predecessor's
 * offsets. Any other batch is checked in full. The CRC does not cover the base offset, so a batch
 * that skips offsets counts as corrupt if the next valid batch has some of them.
 *
 * <p>Not thread-safe.
 */
public final class SoundWalk {
  private final DiskFile file;
  private final LogPart part;
  private final Trust trust;
  private final Consumer<DamagedStretch> damage;
  private final BatchWalk walk;
  private final RecordBatch batch;
  private int position;
  private int end;
  private long expected;
  private boolean readsWholeBatches;
  private int knownToBeSound = -1;
  private int intactAt = -1;
  private int lastChecked = -1;
  private int checkedEpoch = RecordBatch.NO_LEADER_EPOCH;

  /** Not a lambda: an AOT cache cannot hold a lambda whose interface has an initializer. */
  private record FixedTrust(boolean coversAll) implements Trust {
    @Override
    public boolean covers(int position, RecordBatch header) {
      return coversAll;
    }
  }

  /** Decides which batches need no CRC check. */
  @FunctionalInterface
  public interface Trust {
    Trust NONE = new FixedTrust(false);
    Trust ALL = new FixedTrust(true);

    boolean covers(int position, RecordBatch header);

    /**
     * The last offset of a batch according to other evidence, or else its header. Called for
     * untrusted batches next to an offset gap.
     */
    default long lastOffset(int position, RecordBatch header) throws IOException {
      return header.lastOffset();
    }

    /** May correct the leader epoch of an otherwise valid batch, in the file and in the header. */
    default void checkEpoch(int position, RecordBatch header) throws IOException {}

    /** A batch matched its CRC, and its offsets are in order. */
    default void verified(int from, int to) {}

    /** The known corrupt range that begins at a position; null if there is none. */
    default DamagedStretch knownAt(int position) {
      return null;
    }
  }

  private SoundWalk(BatchWalk walk, DiskFile file, Reading reading) {
    this.walk = walk;
    this.file = file;
    this.part = reading.part;
    this.trust = reading.trust;
    this.damage = reading.damage;
    this.batch = RecordBatch.at(ByteBuffer.allocate(BatchWalk.HEAD_BYTES), 0);
    this.position = part.from();
    this.end = part.from();
    this.expected = part.firstOffset();
  }

  /**
   * The parameters of a walk.
   *
   * @param part the range to walk
   * @param trust which batches need no CRC check
   * @param damage notified of each corrupt range
   */
  public record Reading(LogPart part, Trust trust, Consumer<DamagedStretch> damage) {}

  /** A walk over many batches. */
  public static SoundWalk over(DiskFile file, Reading reading) {
    LogPart part = reading.part;
    return new SoundWalk(BatchWalk.scan(file, part.from(), part.to()), file, reading);
  }

  /** A walk over a few batches, most of which are small or trusted. */
  public static SoundWalk ofFew(DiskFile file, Reading reading) {
    LogPart part = reading.part;
    return new SoundWalk(BatchWalk.headers(file, part.from(), part.to()), file, reading);
  }

  /** Creates a walk in a borrowed window, which starts with small reads. */
  public static SoundWalk in(WalkWindow window, DiskFile file, Reading reading) {
    LogPart part = reading.part;
    return new SoundWalk(BatchWalk.in(window, file, part.from(), part.to()), file, reading);
  }

  /** See {@link BatchWalk#checking}. */
  public SoundWalk checking(int from, int upTo) {
    walk.checking(from, upTo);
    return this;
  }

  /**
   * Declares that an {@code IntactRun} has checked the first batch. That is not recorded, because a
   * record of one small batch costs more than checking it again.
   */
  public SoundWalk startingIntact() {
    intactAt = part.from();
    knownToBeSound = intactAt;
    return this;
  }

  /**
   * Moves to the next valid batch.
   *
   * @return false if there is none
   */
  public boolean next() throws IOException {
    int at = end;
    CorruptLogException first = null;
    while (at < part.to()) {
      try {
        require(at, first != null);
        report(first, at, batch.baseOffset());
        expected = batch.nextOffset();
        return true;
      } catch (CorruptLogException found) {
        DamagedStretch known = first == null ? trust.knownAt(at) : null;
        first = first == null ? found : first;
        at = known == null ? SoundBatches.after(file, part.rest(at, expected)) : known.part().to();
      }
    }
    report(first, part.to(), part.endOffset());
    position = part.to();
    end = part.to();
    return false;
  }

  private void report(CorruptLogException first, int to, long endOffset) {
    if (first != null) {
      int from = (int) first.position();
      damage.accept(
          new DamagedStretch(
              file.path(), new LogPart(from, to, expected, endOffset), first.finding()));
    }
  }

  /**
   * The header of the current batch, perhaps with some bytes that follow it, as a view that is
   * valid until the walk advances.
   */
  public RecordBatch batch() {
    return batch;
  }

  /**
   * Returns the whole current batch after checking its CRC. The view is valid until the walk
   * advances.
   *
   * @throws CorruptLogException if the CRC does not match, which can happen for a trusted batch
   */
  public RecordBatch soundBatch() throws IOException {
    readsWholeBatches |= !batch.isControl(); // A scan of headers reads its markers too.
    walk.seek(position);
    walk.next();
    return walk.soundBatch();
  }

  /**
   * Checks the CRC of the current batch if it was trusted. Needs no memory for a huge batch.
   *
   * @throws CorruptLogException if the CRC does not match
   */
  public void checkCrc() throws IOException {
    if (lastChecked != position) {
      readsWholeBatches = true;
      requireCrc(position);
    }
  }

  /** Where the current batch starts in the file. */
  public int position() {
    return position;
  }

  /** Where the current batch ends in the file. */
  public int end() {
    return end;
  }

  /** Checks that a valid batch in offset order begins here, and makes it the current one. */
  private void require(int at, boolean followsDamage) throws IOException {
    walk.seek(at);
    walk.next();
    if (readsWholeBatches) {
      walk.holdWithNextHeader();
    }
    keepHead(walk.batch().buffer(), walk.batch().position());
    position = at;
    end = walk.end();
    if (!fits(batch, expected)) {
      expected = expected == LogPart.AS_FOUND ? firstByIndexes() : expected;
      throw outOfOrder("%d or more".formatted(expected));
    }
    boolean isTrusted = trust.covers(at, batch);
    if (!isTrusted && !isContiguous()) {
      requireNoOtherNamed();
    }
    expected = expected == LogPart.AS_FOUND ? batch.baseOffset() : expected;
    if (!isTrusted || !isFollowed()) {
      requireCrc(at);
    }
    if (batch.baseOffset() > expected && !(followsDamage && isConfirmedBySecondNext())) {
      requireNoOtherWith();
    }
    if (!isTrusted) {
      if (batch.leaderEpoch() != checkedEpoch) {
        trust.checkEpoch(at, batch);
        checkedEpoch = batch.leaderEpoch();
      }
      if (at != intactAt) {
        trust.verified(at, end);
      }
    }
  }

  /**
   * The first offset of a corrupt batch at which a walk begins. Without it the range would seem to
   * hold no offset, and a read would skip it.
   */
  private long firstByIndexes() throws IOException {
    long last = trust.lastOffset(position, batch);
    if (last == batch.lastOffset()) {
      return LogPart.AS_FOUND;
    }
    boolean isBasePossible = 0 <= batch.baseOffset() && batch.baseOffset() <= last;
    return isBasePossible ? batch.baseOffset() : last - batch.lastOffsetDelta();
  }

  private boolean fits(RecordBatch header, long first) {
    return BaseOffsetRule.fits(
        header.baseOffset(), header.lastOffsetDelta(), first, part.endOffset());
  }

  private boolean isContiguous() {
    return BaseOffsetRule.isContiguous(
        batch.baseOffset(), batch.lastOffsetDelta(), expected, walk.followingOffset());
  }

  /** Checks that the indexes do not give the current batch other possible offsets. */
  private void requireNoOtherNamed() throws IOException {
    long last = trust.lastOffset(position, batch);
    long first = last - batch.lastOffsetDelta();
    if (BaseOffsetRule.isOverruled(
        batch.baseOffset(), batch.lastOffsetDelta(), last, expected, part.endOffset())) {
      if (expected == LogPart.AS_FOUND) {
        expected = firstByIndexes();
        requireCrc(position); // The count of offsets may be what is wrong, and not the base offset.
        expected = first;
      }
      throw outOfOrder("%d to %d according to both indexes".formatted(first, last));
    }
  }

  private void keepHead(ByteBuffer window, int at) {
    ByteBuffer kept = batch.buffer().clear();
    int bytes = Math.min(kept.limit(), window.limit() - at);
    kept.put(0, window, at, bytes).limit(bytes);
  }

  private CorruptLogException outOfOrder(String wanted) {
    return new CorruptLogException(
        file.path(),
        position,
        "offsets are %d to %d, expected %s%s"
            .formatted(
                batch.baseOffset(),
                batch.lastOffset(),
                wanted,
                part.endOffset() == LogPart.OPEN
                    ? ""
                    : " (the segment ends below " + part.endOffset() + ")"));
  }

  /** Whether batch and successor fit together without a gap. */
  private boolean isFollowed() throws IOException {
    if (batch.baseOffset() != expected) {
      return false;
    }
    if (end == part.to()) {
      return part.endOffset() == LogPart.OPEN || part.endOffset() == batch.nextOffset();
    }
    try {
      walk.next();
      return walk.batch().baseOffset() == batch.nextOffset()
          && BaseOffsetRule.fits(walk.batch(), part);
    } catch (CorruptLogException damaged) {
      return false;
    }
  }

  private void requireCrc(int at) throws IOException {
    if (knownToBeSound != at) {
      walk.seek(at);
      walk.next();
      walk.checkCrc();
    }
    lastChecked = at;
  }

  /** Checks that the next valid batch has none of the offsets that the current batch skips. */
  private void requireNoOtherWith() throws IOException {
    if (end == part.to() || isFollowedByLater()) {
      return;
    }
    // No end offset here: a walk that knows the log's end must decide as recovery did.
    int other = SoundBatches.after(file, new LogPart(position, part.to(), expected, LogPart.OPEN));
    long unskipped = expected + batch.lastOffsetDelta() + 1;
    if (other > end && followingOffset() == unskipped) { // Even a corrupt batch can show that.
      throw outOfOrder("%d to %d, before the next batch".formatted(expected, unskipped - 1));
    }
    if (other < part.to()) {
      BatchWalk there = BatchWalk.oneHeader(file, other, part.to());
      there.next();
      if (!BaseOffsetRule.fits(
          batch.baseOffset(), batch.lastOffsetDelta(), expected, there.batch().baseOffset())) {
        throw outOfOrder(
            "at least %d and below %d, the base offset of the batch at byte %d"
                .formatted(expected, there.batch().baseOffset(), other));
      }
    }
  }

  private long followingOffset() throws IOException {
    walk.seek(position);
    walk.next();
    return walk.followingOffset();
  }

  /**
   * Whether the next batch fills exactly the offsets up to the one after it, whatever its own base
   * offset says. It then cannot contradict the current batch.
   */
  private boolean isConfirmedBySecondNext() throws IOException {
    try {
      walk.seek(end);
      if (!walk.next()) {
        return false;
      }
      long after = batch.nextOffset() + walk.batch().lastOffsetDelta() + 1;
      return after == (walk.next() ? walk.batch().baseOffset() : part.endOffset());
    } catch (CorruptLogException damaged) {
      return false;
    }
  }

  private boolean isFollowedByLater() throws IOException {
    try {
      walk.seek(end);
      walk.next();
      if (!fits(walk.batch(), batch.nextOffset())) {
        return false;
      }
      walk.checkCrc();
      knownToBeSound = end;
      return true;
    } catch (CorruptLogException damaged) {
      return false;
    }
  }
}
