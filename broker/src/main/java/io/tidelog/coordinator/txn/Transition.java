package io.tidelog.coordinator.txn;

import java.util.function.Function;
import org.apache.kafka.coordinator.transaction.TransactionMetadata;
import org.apache.kafka.coordinator.transaction.TxnTransitMetadata;

/**
 * Applies one of Kafka's state transitions to a copy. The previous state stays unchanged, because
 * readers may use it and the write may fail.
 */
final class Transition {
  private Transition() {}

  /**
   * The state after a transition.
   *
   * @param step calls one of the prepare methods of its argument
   */
  static TransactionMetadata after(
      TransactionMetadata before, Function<TransactionMetadata, TxnTransitMetadata> step) {
    TransactionMetadata next = copyOf(before, before.producerEpoch());
    next.completeTransitionTo(step.apply(next));
    return next;
  }

  static TransactionMetadata copyOf(TransactionMetadata state, short producerEpoch) {
    return new TransactionMetadata(
        state.transactionalId(),
        state.producerId(),
        state.prevProducerId(),
        state.prepareNoTransit().nextProducerId(),
        producerEpoch,
        state.lastProducerEpoch(),
        state.txnTimeoutMs(),
        state.state(),
        state.topicPartitions(),
        state.txnStartTimestamp(),
        state.txnLastUpdateTimestamp(),
        state.clientTransactionVersion());
  }
}
