package io.tidelog.storage.heal;

import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.OffsetRanges;
import io.tidelog.storage.log.LogHandle;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.loss.LossState;
import io.tidelog.storage.loss.LostRanges;
import io.tidelog.storage.scan.SoundWalk;
import io.tidelog.storage.segment.Rescanned;
import io.tidelog.storage.segment.Segment;
import io.tidelog.storage.view.BrokenInvariant;
import io.tidelog.storage.view.LogView;
import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/**
 * Rebuilds what a log has derived without some batches, after an operator has put their file back.
 * Such indexes, summaries and producer snapshots look valid, because only their ends are checked.
 *
 * <p>The invariant: <b>a range that was lost stays in {@link LostRanges} until all of them durably
 * include its batches.</b> So a crash repeats the rebuild.
 */
@NullMarked
final class ReturnedBatches {
  private final PartitionLog log;
  private final LogHandle handle;
  private final OffsetRanges returned;

  /**
   * @param returned offsets that are recorded as lost, and that can be read
   */
  ReturnedBatches(PartitionLog log, OffsetRanges returned) {
    this.log = log;
    this.handle = log.handle();
    this.returned = returned;
  }

  /** Call it under both locks of the log. */
  void rebuildDerivedFiles() throws IOException {
    LogView view = log.view();
    int[] affected =
        IntStream.range(0, view.segmentCount()).filter(i -> !in(view, i).isEmpty()).toArray();
    for (int index : affected) {
      reindex(view, index);
      checkLargestTimestamp(view, index);
    }
    handle.disk().syncDirectory(log.directory());
    LossState losses = handle.lost().state();
    List<OffsetRange> stillLost =
        LostRanges.corruptIn(view).plus(losses.missing().plus(losses.accepted()).minus(returned));
    log.transactions().aborts().reopened(view.end());
    for (int index : affected) {
      OffsetRanges here = in(view, index);
      long to = here.get(here.size() - 1).end();
      handle
          .producers()
          .rebuildFrom(
              view, index, to, stillLost, handle.producerCutoffMs(), handle.host()::repaired);
      view.segment(index).writeSummaryIfSealed();
    }
    handle.advanceHighWatermark(view.highWatermark()); // The last stable offset may have changed.
    LogHealing.of(log).restored();
    log.transactions().doubtTransactions();
  }

  private OffsetRanges in(LogView view, int index) {
    return returned.from(view.segment(index).baseOffset()).below(view.endOf(index));
  }

  private static void reindex(LogView view, int index) throws IOException {
    Segment segment = view.segment(index);
    long end = view.endOf(index);
    Rescanned scan = segment.recover(end, 0, batch -> {});
    segment.batches().distrust(0); // The scan has not checked the leader epochs.
    scan.damage().forEach(segment.batches()::keep);
    scan.tail().map(tail -> tail.endingAt(end)).ifPresent(segment.batches()::keep);
    if (!segment.isActive()) {
      segment.seal();
    }
    segment.syncIndexes();
  }

  /** Retention deletes by that timestamp. */
  private void checkLargestTimestamp(LogView view, int index) throws IOException {
    Segment segment = view.segment(index);
    for (OffsetRange range : in(view, index)) {
      SoundWalk walk = segment.batches().walkFrom(range.start(), view.extent(index));
      while (walk.next() && walk.batch().baseOffset() < range.end()) {
        BrokenInvariant.check(
            walk.batch().maxTimestamp() <= segment.maxTimestamp(),
            "timestamp of a returned batch <= largest timestamp of its segment",
            walk.batch().maxTimestamp(),
            segment.maxTimestamp());
      }
    }
  }
}
