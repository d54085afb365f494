package io.tidelog.coordinator.txn;

import io.tidelog.coordinator.ProducerClaim;
import io.tidelog.record.RecordBatch;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.LongToIntFunction;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.coordinator.transaction.TransactionMetadata;
import org.apache.kafka.coordinator.transaction.TransactionState;
import org.apache.kafka.server.common.TransactionVersion;

/**
 * Gives a producer the next epoch of its transactional id, which fences the previous producer, or a
 * new producer id if the epochs are exhausted. An open transaction is aborted first, and the
 * producer retries.
 *
 * @param producer the request
 * @param newIds supplies producer ids
 * @param usedEpoch by producer id, the highest epoch in the partitions of this broker, or -1
 * @param transactionVersion the level of the feature {@code transaction.version}
 * @param nowMs the current time
 */
record InitProducerId(
    StartingProducer producer,
    LongSupplier newIds,
    LongToIntFunction usedEpoch,
    TransactionVersion transactionVersion,
    long nowMs) {
  private static final long NO_TIME = -1;

  /**
   * @param known the state of the transactional id; empty if it is new
   */
  Decision<ProducerGrant> decide(Optional<TransactionMetadata> known) {
    TransactionMetadata state = known.orElseGet(this::fresh);
    TransactionShard.requireNotEnding(state);
    if (!mayContinueAs(state)) {
      throw Errors.PRODUCER_FENCED.exception();
    }
    return switch (state.state()) {
      case ONGOING ->
          Decision.move(
              new Abort(transactionVersion, newIds, nowMs).of(state),
              ProducerGrant.of(Errors.CONCURRENT_TRANSACTIONS));
      case EMPTY, COMPLETE_ABORT, COMPLETE_COMMIT ->
          grant(known.isEmpty() ? state : caughtUp(state));
      default -> throw new IllegalStateException("Unexpected transaction state " + state.state());
    };
  }

  /**
   * A power cut can lose the coordinator's last records but keep the producer's. The partitions
   * would then reject every epoch up to the last one that they have seen.
   */
  private TransactionMetadata caughtUp(TransactionMetadata state) {
    int used = usedEpoch.applyAsInt(state.producerId());
    return used > state.producerEpoch() ? Transition.copyOf(state, (short) used) : state;
  }

  private TransactionMetadata fresh() {
    return new TransactionMetadata(
        producer.transactionalId(),
        newIds.getAsLong(),
        RecordBatch.NO_PRODUCER_ID,
        RecordBatch.NO_PRODUCER_ID,
        RecordBatch.NO_PRODUCER_EPOCH,
        RecordBatch.NO_PRODUCER_EPOCH,
        producer.timeoutMs(),
        TransactionState.EMPTY,
        Set.of(),
        NO_TIME,
        nowMs,
        TransactionVersion.TV_0);
  }

  /**
   * A producer that states an id must hold the current one, or the previous one with exhausted
   * epochs.
   */
  private boolean mayContinueAs(TransactionMetadata state) {
    if (producer.known().isEmpty() || state.producerEpoch() == RecordBatch.NO_PRODUCER_EPOCH) {
      return true;
    }
    ProducerClaim claim = producer.known().get();
    return claim.producerId() == state.producerId()
        || (claim.producerId() == state.prevProducerId()
            && TransactionMetadata.isEpochExhausted(claim.producerEpoch()));
  }

  private Decision<ProducerGrant> grant(TransactionMetadata state) {
    Optional<Short> knownEpoch = producer.known().map(ProducerClaim::producerEpoch);
    boolean isCurrent = knownEpoch.isEmpty() || knownEpoch.get() == state.producerEpoch();
    TransactionMetadata next =
        Transition.after(
            state,
            before ->
                before.isProducerEpochExhausted() && isCurrent
                    ? before.prepareProducerIdRotation(
                        newIds.getAsLong(), producer.timeoutMs(), nowMs, knownEpoch.isPresent())
                    : before.prepareIncrementProducerEpoch(
                        producer.timeoutMs(), knownEpoch, nowMs));
    return Decision.move(next, ProducerGrant.of(next.producerId(), next.producerEpoch()));
  }
}
