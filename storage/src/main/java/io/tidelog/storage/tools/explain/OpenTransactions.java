package io.tidelog.storage.tools.explain;

import io.tidelog.record.RecordBatch;
import io.tidelog.storage.producer.ProducerState;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * The transactions that are open at the end of a log, found in the newest producer snapshot and the
 * batches after it. The first of them holds the last stable offset.
 */
public final class OpenTransactions {

  /**
   * An open transaction.
   *
   * @param producerId its producer
   * @param epoch the producer's epoch
   * @param firstOffset of its first record here
   * @param sinceMs that record's timestamp, ms
   * @param lastOffset of the producer's last record here, -1 if unknown
   * @param lastMs that record's timestamp, ms
   * @param coordinatorEpoch of the coordinator that ended the producer's last transaction here, -1
   *     if none did
   */
  public record Open(
      long producerId,
      short epoch,
      long firstOffset,
      long sinceMs,
      long lastOffset,
      long lastMs,
      int coordinatorEpoch) {}

  private OpenTransactions() {}

  /** The open transactions of a log, by first offset. */
  public static List<Open> of(PartitionOnDisk log) throws IOException {
    List<Open> open = new ArrayList<>();
    for (ProducerState state : log.reader().openTransactions()) {
      open.add(open(log, state));
    }
    return open;
  }

  private static Open open(PartitionOnDisk log, ProducerState state) throws IOException {
    long first = state.transactionStart().getAsLong();
    OffsetLookup found = OffsetLookup.of(log.reader().segmentOf(first), first);
    return new Open(
        state.producerId(),
        state.epoch(),
        first,
        found.batch().map(RecordBatch::baseTimestamp).orElse(RecordBatch.NO_TIMESTAMP),
        state.lastOffset(),
        state.lastTimestampMs(),
        state.coordinatorEpoch());
  }
}
