package io.tidelog.storage.tools.repair;

import io.tidelog.disk.DiskFile;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.scan.LegacyBatch;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.scan.SoundWalk;
import java.io.IOException;
import java.util.NavigableSet;

/**
 * Finds batches that two segments of a partition both hold. An interrupted split leaves identical
 * copies, and the later segment wins. Different batches with the same offsets are a conflict.
 *
 * <p>Each query reads the segments again, so memory does not grow with their size.
 */
final class DuplicateBatches {
  private final Target target;
  private final NavigableSet<Long> bases;

  /**
   * @param bases the base offsets of the partition's segments
   */
  DuplicateBatches(Target target, NavigableSet<Long> bases) {
    this.target = target;
    this.bases = bases;
  }

  /** The base offset of the next segment with a valid batch; null if there is none. */
  Long nextThatCounts(long base) throws IOException {
    Long next = bases.higher(base);
    while (next != null && !hasValidBatch(next)) {
      next = bases.higher(next);
    }
    return next;
  }

  private boolean hasValidBatch(long base) throws IOException {
    try (DiskFile log = open(base)) {
      LogPart all = whole(log, base);
      return LegacyBatch.at(log, 0, all.to()) != null || validIn(log, all).next();
    }
  }

  /** Whether a range holds a valid batch of which no later segment has an identical copy. */
  boolean areContradictedIn(long base, LogPart bytes) throws IOException {
    try (DiskFile log = open(base);
        Later later = new Later()) {
      SoundWalk walk =
          validIn(log, new LogPart(bytes.from(), bytes.to(), bytes.firstOffset(), LogPart.OPEN));
      while (walk.next()) {
        Long holder = bases.floor(walk.batch().baseOffset());
        if (holder == null || holder <= base || !later.hasCopyOf(walk.batch(), holder)) {
          return true;
        }
      }
      return false;
    }
  }

  private DiskFile open(long base) throws IOException {
    return target.disk().openReadOnly(target.path(base, SegmentFiles.LOG));
  }

  private static LogPart whole(DiskFile log, long base) throws IOException {
    return new LogPart(0, Math.toIntExact(log.sizeBytes()), base, LogPart.OPEN);
  }

  private static SoundWalk validIn(DiskFile log, LogPart part) throws IOException {
    return SoundWalk.over(log, new SoundWalk.Reading(part, SoundWalk.Trust.NONE, stretch -> {}));
  }

  /** Walks the later segments in step with batches of ascending offsets. */
  private final class Later implements AutoCloseable {
    private DiskFile log;
    private long base = -1;
    private SoundWalk walk;
    private boolean isAtBatch;

    boolean hasCopyOf(RecordBatch batch, long holder) throws IOException {
      if (holder != base) {
        close();
        log = open(holder);
        base = holder;
        walk = validIn(log, whole(log, holder));
        isAtBatch = walk.next();
      }
      while (isAtBatch && walk.batch().baseOffset() < batch.baseOffset()) {
        isAtBatch = walk.next();
      }
      return isAtBatch
          && walk.batch().baseOffset() == batch.baseOffset()
          && walk.batch().nextOffset() == batch.nextOffset()
          && walk.batch().sizeBytes() == batch.sizeBytes()
          && walk.batch().crc() == batch.crc();
    }

    @Override
    public void close() throws IOException {
      if (log != null) {
        log.close();
        log = null;
      }
    }
  }
}
