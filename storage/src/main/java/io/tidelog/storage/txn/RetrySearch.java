package io.tidelog.storage.txn;

import io.tidelog.record.RecordBatch;
import io.tidelog.storage.scan.SoundWalk;
import io.tidelog.storage.segment.Segment;
import io.tidelog.storage.view.LogChangedException;
import io.tidelog.storage.view.LogView;
import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Searches a log backwards for the first copy of a retried batch. It reads the disk.
 *
 * <p>The invariant: <b>a retry is acknowledged only if its batch was read from the log.</b> Later
 * sequence numbers prove nothing, because a log takes any first batch of an unknown producer.
 */
@NullMarked
final class RetrySearch {
  private RetrySearch() {}

  /**
   * The header of the copy. Each sequence number takes an offset, so every later batch of the
   * producer shows how much of the log the search can skip.
   *
   * @param lastOffset of the producer's last record
   * @param lastSequence of that record
   * @throws LogChangedException a segment of the view was deleted or replaced
   */
  static Optional<RecordBatch> firstCopy(
      LogView view, RecordBatch retry, long lastOffset, int lastSequence) throws IOException {
    long to = lastOffset + 1 - distance(retry.lastSequence(), lastSequence);
    long step = ProducerSearch.FIRST_STEP_OFFSETS;
    for (long bytes = 0; to > view.localStart() && bytes < ProducerSearch.MAX_BYTES; ) {
      int index = view.floor(to - 1);
      Segment segment = view.segment(index);
      long from = Math.max(segment.baseOffset(), to - step);
      long next = from;
      ProducerSearch.pin(segment);
      try {
        SoundWalk walk = segment.batches().walkFrom(from, view.extent(index));
        while (walk.next() && walk.batch().lastOffset() < to) {
          RecordBatch batch = walk.batch();
          bytes += batch.sizeBytes();
          if (batch.producerId() == retry.producerId() && !batch.isControl()) {
            if (isCopy(batch, retry)) {
              return Optional.of(ProducerSearch.headerOf(batch));
            }
            // The distance to an earlier batch wraps around, which ends the search.
            int later = distance(retry.lastSequence(), batch.lastSequence());
            boolean isLater = batch.producerEpoch() == retry.producerEpoch() && later > 0;
            next = isLater ? Math.min(next, batch.nextOffset() - later) : 0;
          }
        }
      } finally {
        segment.unpin();
      }
      step = next < from ? step : Math.min(2 * step, Integer.MAX_VALUE);
      to = next;
    }
    return Optional.empty();
  }

  private static int distance(int fromSequence, int toSequence) {
    return (toSequence - fromSequence) & Integer.MAX_VALUE;
  }

  /**
   * The timestamp exposes a client that reuses sequence numbers for other records. Only compaction
   * changes it, while the CRC also changes with the compression and the log append time.
   */
  private static boolean isCopy(RecordBatch stored, RecordBatch retry) {
    boolean isCompacted = stored.hasDeleteHorizon() || !Filler.isComplete(stored);
    return stored.producerEpoch() == retry.producerEpoch()
        && stored.baseSequence() == retry.baseSequence()
        && stored.lastOffsetDelta() == retry.lastOffsetDelta()
        && (stored.baseTimestamp() == retry.baseTimestamp() || isCompacted);
  }
}
