package io.tidelog.coordinator.txn;

import java.util.Set;
import java.util.function.Function;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.coordinator.transaction.TransactionMetadata;
import org.apache.kafka.coordinator.transaction.TransactionState;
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
    TransactionMetadata next = copyOf(before, before.state(), before.topicPartitions());
    next.completeTransitionTo(step.apply(next));
    return next;
  }

  /** A copy with another state and partitions, without Kafka's validation. */
  static TransactionMetadata copyOf(
      TransactionMetadata state, TransactionState phase, Set<TopicPartition> partitions) {
    return copyOf(state, state.producerEpoch(), phase, partitions);
  }

  /** A copy that also has another producer epoch. */
  static TransactionMetadata copyOf(
      TransactionMetadata state,
      short epoch,
      TransactionState phase,
      Set<TopicPartition> partitions) {
    return new TransactionMetadata(
        state.transactionalId(),
        state.producerId(),
        state.prevProducerId(),
        state.prepareNoTransit().nextProducerId(),
        epoch,
        state.lastProducerEpoch(),
        state.txnTimeoutMs(),
        phase,
        partitions,
        state.txnStartTimestamp(),
        state.txnLastUpdateTimestamp(),
        state.clientTransactionVersion());
  }
}
