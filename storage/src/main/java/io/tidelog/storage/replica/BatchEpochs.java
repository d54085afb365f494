package io.tidelog.storage.replica;

import io.tidelog.disk.NonBlocking;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.checkpoint.EpochEntry;
import io.tidelog.storage.epoch.LeaderEpochs;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.scan.SoundWalk;
import io.tidelog.storage.segment.Segment;
import io.tidelog.storage.segment.SegmentBatches;
import io.tidelog.storage.view.LogView;
import java.io.IOException;

/**
 * Corrects the impossible leader epochs of a replica's batches, which the CRC does not cover. A
 * follower could not copy such a batch. Thread-safe.
 *
 * <p>Its invariant: <b>the checkpoint alone never changes a batch</b>, because it may be what is
 * wrong. The batch must also break the order of its neighbours, or exceed the current leader epoch.
 *
 * <p>Treating the batch as corrupt would make intact records unreadable whenever no other replica
 * has them.
 */
final class BatchEpochs implements SegmentBatches.EpochCheck {
  private final PartitionLog log;
  private volatile int currentEpoch = Integer.MAX_VALUE;

  /** Whether a batch has passed although the checkpoint has another epoch for it. */
  private volatile boolean hasMismatch;

  /** The epochs of the batches before and after the one at an offset. */
  private record Neighbours(int before, int after) {}

  BatchEpochs(PartitionLog log) {
    this.log = log;
  }

  @Override
  public int rightEpoch(RecordBatch batch) throws IOException {
    // The checkpoint begins at the log start offset, which may be inside the batch.
    int recorded =
        log.epochAt(Math.max(batch.baseOffset(), Math.min(log.view().start(), batch.lastOffset())));
    if (recorded == batch.leaderEpoch() || recorded < 0) {
      return batch.leaderEpoch();
    }
    NonBlocking.check();
    Neighbours near = neighbours(batch.baseOffset());
    int highest = Math.min(near.after, currentEpoch);
    if (LeaderEpochs.isImpossible(batch.leaderEpoch(), near.before, highest)
        && !LeaderEpochs.isImpossible(recorded, near.before, highest)) {
      return recorded;
    }
    hasMismatch = true;
    return batch.leaderEpoch();
  }

  /**
   * Takes the partition's leader epoch. Recovery does not know it, and so may have learned a later
   * one from the last batch. Call it between appends.
   */
  void limitTo(int leaderEpoch) throws IOException {
    currentEpoch = leaderEpoch;
    if (hasMismatch) { // This epoch may decide it.
      hasMismatch = false;
      LogHealing.of(log).distrust();
    }
    int latest = log.latestEpoch();
    if (latest <= leaderEpoch || log.isClosed()) {
      return;
    }
    long start = log.endOfEpoch(latest - 1).endOffset();
    Neighbours near = neighbours(start);
    if (start < log.view().end() && near.after == Integer.MAX_VALUE && near.before <= leaderEpoch) {
      log.handle().epochs().truncateTo(start);
      log.handle().epochs().noteLikeliest(new EpochEntry(latest, start), leaderEpoch);
      LogHealing.of(log).distrust();
    }
  }

  private Neighbours neighbours(long offset) throws IOException {
    LogView view = log.view();
    int before = 0;
    // After a compaction, a segment can begin with a gap, or be empty.
    int first = Math.max(0, view.floor(Math.max(view.localStart(), offset)) - 1);
    while (first > 0 && view.publishedBytes(first) == 0) {
      first--;
    }
    for (int i = first; i < view.segmentCount(); i++) {
      Segment segment = view.segment(i);
      if (!segment.pin()) {
        return new Neighbours(Integer.MAX_VALUE, -1); // Proves nothing.
      }
      try {
        SoundWalk walk =
            segment.batches().headersFrom(Math.min(offset, view.endOf(i)) - 1, view.extent(i));
        while (walk.next()) {
          if (walk.batch().baseOffset() > offset) {
            return new Neighbours(before, walk.batch().leaderEpoch());
          }
          before = walk.batch().lastOffset() < offset ? walk.batch().leaderEpoch() : before;
        }
      } finally {
        segment.unpin();
      }
    }
    return new Neighbours(before, Integer.MAX_VALUE);
  }
}
