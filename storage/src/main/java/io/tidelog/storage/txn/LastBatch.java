package io.tidelog.storage.txn;

import io.tidelog.record.RecordBatch;

/**
 * The batch that compaction must keep so that the log retains a producer's state.
 *
 * @param lastOffset the last offset of the producer's last data batch in its epoch, or -1
 * @param epoch the epoch of the producer's last batch or marker
 */
public record LastBatch(long lastOffset, short epoch) {

  /** Whether this is that batch or, if there is none, a marker of that epoch. */
  public boolean is(RecordBatch batch) {
    return lastOffset >= 0
        ? batch.lastOffset() == lastOffset
        : batch.isControl() && batch.producerEpoch() == epoch;
  }
}
