package io.tidelog.storage.tools.verify;

import io.tidelog.disk.DiskFile;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.scan.BatchWalk;
import io.tidelog.storage.scan.LegacyBatch;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.scan.SoundBatches;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Scans a segment file and classifies its bytes as valid batches, legacy messages or corrupt
 * ranges. {@link BatchWalk} decides what is valid. After a corrupt range the scan resumes at the
 * next valid batch.
 *
 * <p>For one thread.
 */
final class BatchScan {
  /** What starts at {@link #position}. */
  enum Step {
    BATCH,
    /** A valid message in format 0 or 1. */
    OLD_BATCH,
    DAMAGE,
    END
  }

  private final DiskFile file;
  private final int to;
  private final OffsetLimits limits;
  private final BatchWalk walk;
  private int position;
  private LegacyBatch legacy;
  private Stretch damage;

  /**
   * The offsets that a batch after a corrupt range may have.
   *
   * @param first the lowest
   * @param end one more than the highest
   */
  record OffsetLimits(long first, long end) {
    boolean contains(long offset) {
      return offset >= first && offset < end;
    }
  }

  /**
   * @param to the size of the file
   * @param limits the base offsets of the segment and of the next one
   */
  BatchScan(DiskFile file, int to, OffsetLimits limits) {
    this.file = file;
    this.to = to;
    this.limits = limits;
    this.walk = BatchWalk.scan(file, 0, to);
  }

  void seek(int from) {
    walk.seek(from);
  }

  /** Moves to the next batch if a valid one starts where the last one ended. */
  boolean nextBatch() throws IOException {
    position = walk.end();
    return position < to && walk.nextValid();
  }

  /**
   * Moves past whatever comes next.
   *
   * @param expectedOffset the offset after the last batch
   */
  Step next(long expectedOffset) throws IOException {
    if (nextBatch()) {
      return Step.BATCH;
    }
    if (position >= to) {
      return Step.END;
    }
    legacy = LegacyBatch.at(file, position, to);
    if (legacy != null) {
      walk.seek(position + legacy.sizeBytes());
      return Step.OLD_BATCH;
    }
    skipCorruptRange(Math.max(expectedOffset, limits.first()));
    return Step.DAMAGE;
  }

  private void skipCorruptRange(long expectedOffset) throws IOException {
    int end =
        SoundBatches.afterOrLegacy(file, new LogPart(position, to, expectedOffset, limits.end()));
    long nextOffset = Stretch.NONE;
    if (end < to) {
      ByteBuffer offset = ByteBuffer.allocate(Long.BYTES);
      file.read(offset, end);
      nextOffset = offset.getLong(0);
    }
    BatchWalk.Defect defect = walk.defect();
    damage =
        new Stretch(position, end, expectedOffset, nextOffset, defect.found(), defect.expected());
    walk.seek(end);
  }

  /** The header of the current batch. */
  RecordBatch batch() {
    return walk.batch();
  }

  /** The current batch with all its bytes, valid until the scan moves on. */
  RecordBatch whole() throws IOException {
    return walk.wholeBatch();
  }

  LegacyBatch legacyBatch() {
    return legacy;
  }

  Stretch damage() {
    return damage;
  }

  int position() {
    return position;
  }

  int end() {
    return walk.end();
  }
}
