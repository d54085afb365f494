package io.tidelog.storage.log;

import io.tidelog.storage.scan.CorruptLogException;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.scan.LostOffsetsException;
import io.tidelog.storage.segment.Segment;
import io.tidelog.storage.segment.SegmentBatches;
import io.tidelog.storage.view.LogView;
import java.io.IOException;

/**
 * Where a truncation ends a log.
 *
 * @param view the log after the truncation
 * @param fileEnd where its last batch ends; below the log start offset if that is inside the first
 *     truncated batch
 */
record TruncationPlan(LogView view, long fileEnd) {
  /** Finds the batch boundary at or before an offset. Changes nothing. */
  static TruncationPlan of(LogView before, long offset) throws IOException {
    int last = before.floor(offset);
    Segment active = before.segment(last);
    int published = before.publishedBytes(last);
    try {
      int position = active.batches().positionOf(offset, before.extent(last));
      long boundary =
          position == published ? offset : Math.min(offset, active.batchAt(position).baseOffset());
      if (active.batches().damage().isEmpty()) { // Also drop a gap that compaction left before it.
        boundary = Math.min(boundary, endBefore(before, last, position, boundary));
      }
      return at(before, last, position, boundary);
    } catch (LostOffsetsException lost) {
      LogPart part = lost.stretch().part();
      return at(before, last, part.from(), part.firstOffset());
    }
  }

  /**
   * The offset after the last batch before a position. If a batch there is corrupt, this registers
   * it before it throws, so that a follower restores it first and the next attempt succeeds.
   */
  private static long endBefore(LogView view, int index, int position, long boundary)
      throws IOException {
    SegmentBatches batches = view.segment(index).batches();
    try {
      return batches.endByHeaders(position);
    } catch (CorruptLogException corrupt) {
      batches.walkFrom(boundary - 1, view.extent(index)).next();
      throw corrupt;
    }
  }

  private static TruncationPlan at(LogView before, int last, int position, long boundary) {
    return new TruncationPlan(
        before.cutAt(last, position, Math.max(boundary, before.localStart())), boundary);
  }
}
