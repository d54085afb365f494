package io.tidelog.log;

import io.tidelog.segment.Extent;
import io.tidelog.segment.LostOffsetsException;
import io.tidelog.segment.Segment;
import io.tidelog.segment.SoundWalk;
import java.io.IOException;

/**
 * Checks a log's sealed segments in steps, to find corruption in records that nobody reads. The
 * segment reports it to its owner. Each batch is checked once. Not thread-safe.
 */
public final class ColdCheck {
  private final PartitionLog log;
  private long next;

  public ColdCheck(PartitionLog log) {
    this.log = log;
  }

  /**
   * Checks the next range of batches.
   *
   * @param maxBytes the approximate limit, which the last batch may exceed
   * @return the number of bytes checked, or 0 if nothing is left for now
   */
  public int step(int maxBytes) throws IOException {
    LogView view = log.view();
    next = Math.max(next, view.localStart());
    int index = view.floor(next);
    Segment segment = view.segment(index);
    if (index == view.segmentCount() - 1 || !segment.pin()) {
      return 0;
    }
    try {
      SoundWalk walk = segment.batches().walkFrom(next, view.extent(index));
      int bytes = 0;
      while (bytes < maxBytes) {
        if (!walk.next()) {
          reachEnd(segment, view.extent(index));
          next = view.endOf(index);
          return Math.max(bytes, 1);
        }
        bytes += walk.batch().sizeBytes();
        next = walk.batch().nextOffset();
      }
      return bytes;
    } finally {
      segment.unpin();
    }
  }

  /** Looks up the offset after the last batch as a read does, so that a gap there is reported. */
  private void reachEnd(Segment segment, Extent extent) throws IOException {
    try {
      if (next < extent.endOffset()) {
        segment.batches().positionOf(next, extent);
      }
    } catch (LostOffsetsException reportedByTheWalk) {
      // The offsets are corrupt, not missing.
    }
  }
}
