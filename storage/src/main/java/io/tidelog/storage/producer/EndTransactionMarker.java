package io.tidelog.storage.producer;

import io.tidelog.record.Codecs;
import io.tidelog.record.ControlType;
import io.tidelog.record.EndTransaction;
import io.tidelog.record.RecordBatch;
import io.tidelog.record.RecordBatchWriter;

/**
 * The marker that the transaction coordinator writes to every partition of a finished transaction.
 *
 * @param producerId the transaction's producer
 * @param epoch the producer's epoch; with {@link TransactionProtocol#V2} the one after that of the
 *     transaction
 * @param coordinatorEpoch epoch of the coordinator
 * @param outcome commit or abort
 * @param protocol how the coordinator ends transactions
 */
public record EndTransactionMarker(
    long producerId,
    short epoch,
    int coordinatorEpoch,
    Outcome outcome,
    TransactionProtocol protocol) {

  /** Whether a transaction is committed or aborted. */
  public enum Outcome {
    COMMIT(ControlType.COMMIT),
    ABORT(ControlType.ABORT);

    private final ControlType type;

    Outcome(ControlType type) {
      this.type = type;
    }
  }

  /**
   * Builds the marker's control batch.
   *
   * @param timestampMs the timestamp of its record
   * @param codecs needed by the batch writer, although a marker is never compressed
   */
  public RecordBatch batch(long timestampMs, Codecs codecs) {
    return new RecordBatchWriter(codecs)
        .producer(producerId, epoch, RecordBatch.NO_SEQUENCE)
        .transactional()
        .control()
        .appendControl(timestampMs, outcome.type, new EndTransaction(coordinatorEpoch).value())
        .finish();
  }
}
