package io.tidelog.coordinator.txn;

import io.tidelog.record.RecordBatch;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.apache.kafka.coordinator.transaction.TransactionMetadata;
import org.apache.kafka.coordinator.transaction.TransactionState;
import org.apache.kafka.server.common.TransactionVersion;

/**
 * An abort by the coordinator, after a timeout or when a new producer takes over. It bumps the
 * producer epoch, which fences the old producer.
 *
 * @param transactionVersion the level of the feature {@code transaction.version}
 * @param newIds supplies producer ids
 * @param nowMs the current time
 */
record Abort(TransactionVersion transactionVersion, LongSupplier newIds, long nowMs) {
  /** The state of an ongoing transaction after the abort. */
  TransactionMetadata of(TransactionMetadata ongoing) {
    return transactionVersion.supportsEpochBump()
        ? raisingAtTheEnd(ongoing)
        : raisingFirst(ongoing);
  }

  private TransactionMetadata raisingAtTheEnd(TransactionMetadata ongoing) {
    long nextId =
        ongoing.isProducerEpochExhausted() ? newIds.getAsLong() : RecordBatch.NO_PRODUCER_ID;
    return Transition.after(
        ongoing,
        state ->
            state.prepareAbortOrCommit(
                TransactionState.PREPARE_ABORT, transactionVersion, nextId, nowMs, false));
  }

  private TransactionMetadata raisingFirst(TransactionMetadata ongoing) {
    return Transition.after(
        ongoing,
        state -> {
          short raised = state.prepareFenceProducerEpoch().producerEpoch();
          state.pendingState(Optional.empty());
          state.setProducerEpoch(raised);
          state.setLastProducerEpoch(RecordBatch.NO_PRODUCER_EPOCH);
          return state.prepareAbortOrCommit(
              TransactionState.PREPARE_ABORT,
              TransactionVersion.TV_0,
              RecordBatch.NO_PRODUCER_ID,
              nowMs,
              false);
        });
  }
}
