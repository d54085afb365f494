package io.tidelog.log;

import io.tidelog.disk.Internal;
import io.tidelog.record.RecordBatch;
import io.tidelog.segment.Segment;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.InstantSource;

/**
 * Decides whether a follower of a compacted log can continue where it stopped. After
 * delete.retention.ms the leader removes tombstones and transaction markers. A follower that missed
 * them would keep deleted keys for ever, and a later commit would expose its aborted records.
 *
 * <p>The leader compacts only below the high watermark. So a follower that is sent compacted
 * batches is not electable, and may delete its log.
 */
@Internal
public final class CompactedCopy {
  private final PartitionLog log;
  private final InstantSource clock;

  /** The log was empty and has not caught up since. Starting over again would never end. */
  private volatile boolean isNew;

  CompactedCopy(PartitionLog log, InstantSource clock) {
    this.log = log;
    this.clock = clock;
  }

  /**
   * Whether the log must be copied again from its start. Call it before each append.
   *
   * @param records what the leader has sent for the end offset
   */
  public boolean isStale(ByteBuffer records, long leaderHighWatermark) throws IOException {
    if (!log.settings().compacts()) {
      return false;
    }
    LogView view = log.view();
    boolean isEmpty = log.sizeBytes() == 0; // It may have begun with offsets that the leader lacks.
    if (isEmpty || view.end() >= leaderHighWatermark) {
      isNew = isEmpty;
      return false;
    }
    return !isNew
        && lacksOffsets(records, view.end())
        && clock.millis() - lastTimestamp(view) >= log.settings().compaction().deleteRetentionMs();
  }

  /** The offset after the valid batches at the start of fetched records; -1 if there are none. */
  public static long validEnd(ByteBuffer records) {
    return FetchedBatches.of(records, Integer.MAX_VALUE).stream()
        .mapToLong(RecordBatch::nextOffset)
        .max()
        .orElse(-1);
  }

  /** The log has reached the leader's high watermark. */
  public void caughtUp() {
    if (isNew) {
      isNew = false;
    }
  }

  private static boolean lacksOffsets(ByteBuffer records, long from) {
    long next = from;
    for (RecordBatch batch : FetchedBatches.of(records, Integer.MAX_VALUE)) {
      next += batch.recordCount();
      if (next < batch.nextOffset()) {
        return true;
      }
    }
    return false;
  }

  /** Whatever the leader has removed after these records was written later than they were. */
  private static long lastTimestamp(LogView view) throws IOException {
    for (int i = view.segmentCount() - 1; i >= 0; i--) {
      Segment segment = view.segment(i);
      if (segment.sizeBytes() > 0) {
        return segment.maxTimestamp();
      }
    }
    return 0;
  }
}
