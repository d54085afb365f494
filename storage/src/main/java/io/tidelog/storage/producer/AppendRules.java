package io.tidelog.storage.producer;

import io.tidelog.record.RecordBatch;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.producer.ProducerStateException.Reason;

/**
 * Checks a producer's batch or transaction marker against its state in the partition. Each check
 * throws if the append is not allowed, and changes nothing.
 */
final class AppendRules {
  private final TopicPartition partition;

  AppendRules(TopicPartition partition) {
    this.partition = partition;
  }

  /** Rejects a batch with an older producer epoch. */
  void requireEpoch(ProducerState state, long producerId, short epoch) {
    if (epoch < state.epoch()) {
      throw newerInstance(state, producerId, epoch);
    }
  }

  private ProducerStateException newerInstance(ProducerState state, long producerId, short epoch) {
    return refused(
        Reason.INVALID_PRODUCER_EPOCH,
        producerId,
        epoch,
        "fenced by a newer producer with epoch " + state.epoch());
  }

  void requireNoDoubt(ProducerState state, short epoch) {
    if (state.isInDoubt) {
      throw refused(
          Reason.TRANSACTION_IN_DOUBT,
          state.producerId(),
          epoch,
          "the marker of its transaction at offset %d may be lost, and the outcome is not known yet"
              .formatted(state.transactionStart().getAsLong()));
    }
  }

  /** Only a batch with a valid guard may open a transaction. */
  void requireVerified(
      RecordBatch batch, ProducerState state, PendingTransaction pending, TransactionGuard guard) {
    boolean opensOne = batch.isTransactional() && !state.isInTransaction(batch.producerEpoch());
    if (opensOne && (pending == null || pending.guard() != guard)) {
      throw refused(
          Reason.INVALID_TXN_STATE,
          batch,
          "no transaction is open in this partition, and the coordinator has not verified a new one");
    }
  }

  /** A client's sequence numbers must be consecutive. */
  void requireSequence(RecordBatch batch, ProducerState state, PendingTransaction pending) {
    boolean sameEpoch = batch.producerEpoch() == state.epoch();
    // Once the epoch has a batch, the sequence decides. A late copy may have asked for the guard.
    if (pending != null && !(sameEpoch && state.hasBatches())) {
      requireFirst(batch, state, pending);
    }
    int expected = sameEpoch ? RecordBatch.addToSequence(state.lastSequence(), 1) : 0;
    if (batch.baseSequence() != expected && state.epoch() != RecordBatch.NO_PRODUCER_EPOCH) {
      throw refused(
          Reason.OUT_OF_ORDER_SEQUENCE,
          batch,
          "found sequence %d, expected %d%s"
              .formatted(batch.baseSequence(), expected, sameEpoch ? "" : " for a new epoch"));
    }
  }

  private void requireFirst(RecordBatch batch, ProducerState state, PendingTransaction pending) {
    int first =
        pending.raisesEpochs() && !state.hasBatches()
            ? Math.min(0, pending.lowestSequence())
            : pending.lowestSequence();
    if (batch.baseSequence() > first) {
      throw refused(
          Reason.OUT_OF_ORDER_SEQUENCE,
          batch,
          "found sequence %d, expected %d for the first batch of the transaction"
              .formatted(batch.baseSequence(), first));
    }
  }

  /** A producer with an open transaction may write only transactional batches. */
  void requireInTransaction(RecordBatch batch, ProducerState state) {
    if (state.hasOpenTransaction() && !batch.isTransactional()) {
      throw refused(
          Reason.INVALID_TXN_STATE,
          batch,
          "the batch is not transactional, but a transaction is open since offset "
              + state.transactionStart().getAsLong());
    }
  }

  /** Rejects a marker with an older producer epoch or coordinator epoch. */
  void requireCurrent(EndTransactionMarker marker, ProducerState state) {
    boolean isOld =
        marker.protocol() == TransactionProtocol.V2
            ? marker.epoch() <= state.epoch() && !isWrittenAgain(marker, state)
            : marker.epoch() < state.epoch();
    if (isOld) {
      throw newerInstance(state, marker.producerId(), marker.epoch());
    }
    if (marker.coordinatorEpoch() < state.coordinatorEpoch()) {
      throw refused(
          Reason.TRANSACTION_COORDINATOR_FENCED,
          marker.producerId(),
          marker.epoch(),
          "coordinator epoch %d of the marker is fenced by coordinator epoch %d"
              .formatted(marker.coordinatorEpoch(), state.coordinatorEpoch()));
    }
  }

  /** A coordinator that got no response resends its marker. The maximum epoch is not bumped. */
  private static boolean isWrittenAgain(EndTransactionMarker marker, ProducerState state) {
    return marker.epoch() == state.epoch()
        && (!state.hasOpenTransaction() || marker.epoch() == Short.MAX_VALUE);
  }

  private ProducerStateException refused(Reason reason, RecordBatch batch, String problem) {
    return refused(reason, batch.producerId(), batch.producerEpoch(), problem);
  }

  private ProducerStateException refused(
      Reason reason, long producerId, short epoch, String problem) {
    return new ProducerStateException(
        reason, "%s: producer %d, epoch %d: %s".formatted(partition, producerId, epoch, problem));
  }
}
