package io.tidelog.log;

import io.tidelog.disk.Internal;
import io.tidelog.segment.LogPart;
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

  /** Whether a sealed segment has bytes that are not checked yet. */
  @Internal
  public boolean hasNext() {
    LogView view = log.view();
    return view.floor(Math.max(next, view.localStart())) < view.segmentCount() - 1;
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
      int lastAt = -1;
      while (bytes < maxBytes) {
        if (!walk.next()) {
          // Either call reports a gap after the segment, as it does for a read.
          if (lastAt >= 0) {
            segment
                .batches()
                .soundTo(lastAt, LogPart.AS_FOUND, Integer.MAX_VALUE, view.extent(index));
          } else if (segment.sizeBytes() == 0) {
            segment.maxTimestamp();
          }
          next = view.endOf(index);
          return Math.max(bytes, 1);
        }
        lastAt = walk.position();
        bytes += walk.batch().sizeBytes();
        next = walk.batch().nextOffset();
      }
      return bytes;
    } finally {
      segment.unpin();
    }
  }
}
