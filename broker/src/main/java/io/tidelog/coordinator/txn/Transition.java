package io.tidelog.coordinator.txn;

import java.util.Set;
import java.util.function.Function;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.coordinator.transaction.TransactionMetadata;
import org.apache.kafka.coordinator.transaction.TransactionState;
import org.apache.kafka.coordinator.transaction.TxnTransitMetadata;

/**
 * One step of a transaction, by Kafka's own rules. The state before is left as it is, for readers
 * may look at it, and for the case that the step cannot be written.
 */
final class Transition {
  private Transition() {}

  /**
   * The state after a step.
   *
   * @param step calls one of the prepare methods of the state that it is given
   */
  static TransactionMetadata after(
      TransactionMetadata before, Function<TransactionMetadata, TxnTransitMetadata> step) {
    TransactionMetadata next = copyOf(before, before.state(), before.topicPartitions());
    next.completeTransitionTo(step.apply(next));
    return next;
  }

  /** The same transaction in any phase and partitions, whatever the rules say. */
  static TransactionMetadata copyOf(
      TransactionMetadata state, TransactionState phase, Set<TopicPartition> partitions) {
    return copyOf(state, state.producerEpoch(), phase, partitions);
  }

  /** The same in any epoch. */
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
