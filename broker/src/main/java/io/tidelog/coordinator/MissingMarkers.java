package io.tidelog.coordinator;

import io.tidelog.replica.Partition;
import io.tidelog.storage.producer.EndTransactionMarker;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.requests.TransactionResult;
import org.apache.kafka.coordinator.common.runtime.CoordinatorPlayback;

/**
 * Where a coordinator's log has lost a marker, gives the coordinator the outcome that
 * read_committed consumers see. It decides nothing: a transaction that is open in the log stays
 * open.
 */
final class MissingMarkers {
  private final Partition partition;
  private final CoordinatorPlayback<?> playback;
  private final Map<Long, Open> open = new HashMap<>();

  private long next;
  private long gapEnd;

  private record Open(long producerId, short epoch, long offset) {}

  MissingMarkers(Partition partition, CoordinatorPlayback<?> playback) {
    this.partition = partition;
    this.playback = playback;
  }

  /** Call before each batch is replayed. */
  void before(RecordBatch batch) throws IOException {
    if (batch.baseOffset() > next) {
      gapEnd = batch.baseOffset();
    }
    next = batch.nextOffset();
    Open earlier = open.remove(batch.producerId());
    if (earlier != null && earlier.offset < gapEnd) {
      settle(earlier);
    }
    if (batch.isTransactional() && !batch.isControlBatch()) {
      open.put(
          batch.producerId(),
          new Open(batch.producerId(), batch.producerEpoch(), batch.baseOffset()));
    }
  }

  /** Call after the last batch is replayed. */
  void finish() throws IOException {
    for (Open transaction : open.values()) {
      settle(transaction);
    }
    open.clear();
  }

  /** If the real marker follows after all, it finds nothing left to end. */
  private void settle(Open transaction) throws IOException {
    partition
        .transactionOutcome(transaction.producerId, transaction.offset)
        .ifPresent(outcome ->
            playback.replayEndTransactionMarker(
                transaction.producerId,
                transaction.epoch,
                outcome == EndTransactionMarker.Outcome.ABORT
                    ? TransactionResult.ABORT
                    : TransactionResult.COMMIT));
  }
}
