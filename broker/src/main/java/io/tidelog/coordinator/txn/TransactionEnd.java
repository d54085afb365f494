package io.tidelog.coordinator.txn;

import io.tidelog.coordinator.ProducerClaim;
import io.tidelog.record.RecordBatch;
import java.util.function.LongSupplier;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.TransactionResult;
import org.apache.kafka.coordinator.transaction.TransactionMetadata;
import org.apache.kafka.coordinator.transaction.TransactionState;
import org.apache.kafka.server.common.TransactionVersion;

/**
 * An EndTxn request. With transactions v2 each end bumps the producer epoch, and a retry is
 * recognized by the previous epoch. A v2 producer may also abort without an open transaction, to
 * get a fresh epoch.
 *
 * @param producer the requesting producer
 * @param result commit or abort
 * @param version the client's transaction version
 * @param newIds supplies producer ids
 * @param nowMs the current time
 */
record TransactionEnd(
    ProducerClaim producer,
    TransactionResult result,
    TransactionVersion version,
    LongSupplier newIds,
    long nowMs) {
  /** Ending a transaction at this epoch exhausts the producer's epochs. */
  private static final short LAST_EPOCH = Short.MAX_VALUE - 1;

  Decision<ProducerGrant> decide(TransactionMetadata state) {
    return version.supportsEpochBump() ? decideV2(state) : decideV1(state);
  }

  private Decision<ProducerGrant> decideV1(TransactionMetadata state) {
    if (state.producerId() != producer.producerId()) {
      throw Errors.INVALID_PRODUCER_ID_MAPPING.exception();
    }
    if (state.producerEpoch() != producer.producerEpoch()) {
      throw Errors.PRODUCER_FENCED.exception();
    }
    TransactionShard.requireNotEnding(state);
    return switch (state.state()) {
      case ONGOING ->
          Decision.move(
              ended(state, TransactionVersion.TV_0, Begun.YES), ProducerGrant.of(Errors.NONE));
      case COMPLETE_COMMIT, COMPLETE_ABORT -> {
        requireSameResult(state);
        yield Decision.stay(ProducerGrant.of(Errors.NONE));
      }
      case EMPTY -> throw Errors.INVALID_TXN_STATE.exception();
      default -> throw notKept(state);
    };
  }

  /**
   * A PREPARE state already holds the producer's next epoch or id, so the producer is validated
   * only after the markers are written.
   */
  private Decision<ProducerGrant> decideV2(TransactionMetadata state) {
    TransactionShard.requireNotEnding(state);
    boolean hadTheLastId =
        state.prevProducerId() == producer.producerId()
            && producer.producerEpoch() == LAST_EPOCH
            && state.producerEpoch() == 0;
    boolean isRepeated = hadTheLastId || state.producerEpoch() == producer.producerEpoch() + 1;
    if (state.producerId() != producer.producerId() && !hadTheLastId) {
      throw Errors.INVALID_PRODUCER_ID_MAPPING.exception();
    }
    requireEpoch(state, isRepeated);
    return switch (state.state()) {
      case ONGOING -> raised(ended(state, version, Begun.YES));
      case COMPLETE_COMMIT, COMPLETE_ABORT ->
          isRepeated ? endedBefore(state) : abortedUnbegun(state);
      case EMPTY -> abortedUnbegun(state);
      default -> throw notKept(state);
    };
  }

  private void requireEpoch(TransactionMetadata state, boolean isRepeated) {
    boolean isCurrent = state.producerEpoch() == producer.producerEpoch();
    boolean isOver =
        state.state() == TransactionState.COMPLETE_COMMIT
            || state.state() == TransactionState.COMPLETE_ABORT;
    if (!isCurrent && !(isOver && isRepeated)) {
      throw Errors.PRODUCER_FENCED.exception();
    }
  }

  private Decision<ProducerGrant> endedBefore(TransactionMetadata state) {
    requireSameResult(state);
    return Decision.stay(ProducerGrant.of(state.producerId(), state.producerEpoch()));
  }

  private Decision<ProducerGrant> abortedUnbegun(TransactionMetadata state) {
    if (result == TransactionResult.COMMIT) {
      throw Errors.INVALID_TXN_STATE.exception();
    }
    return raised(ended(state, version, Begun.NO));
  }

  /** Whether the transaction has any partitions. */
  private enum Begun {
    YES,
    NO
  }

  private TransactionMetadata ended(TransactionMetadata state, TransactionVersion as, Begun begun) {
    boolean needsId = as.supportsEpochBump() && state.isProducerEpochExhausted();
    long nextId = needsId ? newIds.getAsLong() : RecordBatch.NO_PRODUCER_ID;
    return Transition.after(
        state,
        before ->
            before.prepareAbortOrCommit(
                result == TransactionResult.COMMIT
                    ? TransactionState.PREPARE_COMMIT
                    : TransactionState.PREPARE_ABORT,
                as,
                nextId,
                nowMs,
                begun == Begun.NO));
  }

  /** Responds with the id and epoch that the producer has once the transaction is complete. */
  private static Decision<ProducerGrant> raised(TransactionMetadata ended) {
    TransactionMetadata complete =
        Transition.after(ended, state -> state.prepareComplete(state.txnLastUpdateTimestamp()));
    return Decision.move(ended, ProducerGrant.of(complete.producerId(), complete.producerEpoch()));
  }

  private void requireSameResult(TransactionMetadata state) {
    boolean committed = state.state() == TransactionState.COMPLETE_COMMIT;
    if (committed != (result == TransactionResult.COMMIT)) {
      throw Errors.INVALID_TXN_STATE.exception();
    }
  }

  private static RuntimeException notKept(TransactionMetadata state) {
    return new IllegalStateException("Unexpected transaction state " + state.state());
  }
}
