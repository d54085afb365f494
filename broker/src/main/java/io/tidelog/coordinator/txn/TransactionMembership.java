package io.tidelog.coordinator.txn;

import io.tidelog.coordinator.ProducerClaim;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.coordinator.transaction.TransactionMetadata;
import org.apache.kafka.coordinator.transaction.TransactionState;
import org.apache.kafka.server.common.TransactionVersion;

/**
 * Adds partitions to a producer's transaction, or verifies that they are in it.
 *
 * @param producer the requesting producer
 * @param partitions the partitions to add or verify
 */
record TransactionMembership(ProducerClaim producer, Set<TopicPartition> partitions) {

  /**
   * Adds the partitions; the first ones start a transaction. A PREPARE state already holds the
   * producer's next epoch or id, so the producer is validated only after that state.
   */
  Decision<Errors> add(TransactionMetadata state, TransactionVersion version, long nowMs) {
    TransactionShard.requireNotEnding(state);
    requireProducer(state);
    if (state.state() == TransactionState.ONGOING
        && state.topicPartitions().containsAll(partitions)) {
      return Decision.stay(Errors.NONE);
    }
    TransactionMetadata next =
        Transition.after(state, before -> before.prepareAddPartitions(partitions, nowMs, version));
    return Decision.move(next, Errors.NONE);
  }

  /**
   * Returns for each partition whether it is in the transaction. As in Kafka, this validates the
   * producer first, because a v1 producer keeps its epoch across transactions.
   */
  Map<TopicPartition, Errors> verify(TransactionMetadata state) {
    requireProducer(state);
    TransactionShard.requireNotEnding(state);
    Map<TopicPartition, Errors> outcomes = new HashMap<>();
    for (TopicPartition partition : partitions) {
      outcomes.put(
          partition,
          state.topicPartitions().contains(partition) ? Errors.NONE : Errors.TRANSACTION_ABORTABLE);
    }
    return outcomes;
  }

  private void requireProducer(TransactionMetadata state) {
    if (state.producerId() != producer.producerId()) {
      throw Errors.INVALID_PRODUCER_ID_MAPPING.exception();
    }
    if (state.producerEpoch() != producer.producerEpoch()) {
      throw Errors.PRODUCER_FENCED.exception();
    }
  }
}
