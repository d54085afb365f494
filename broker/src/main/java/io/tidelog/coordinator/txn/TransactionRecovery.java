package io.tidelog.coordinator.txn;

import io.tidelog.producer.ActiveProducer;
import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.Partition;
import io.tidelog.replica.Topic;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BinaryOperator;
import java.util.function.Predicate;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.coordinator.transaction.TransactionMetadata;
import org.apache.kafka.coordinator.transaction.TransactionState;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reconciles loaded transactions with the partitions after corruption. If the record that added a
 * partition, or the marker in it, is lost, the transaction stays open there and the producer's next
 * commit would include its records. Only for a single node, which has all partitions.
 */
final class TransactionRecovery {
  private static final Logger LOG = LoggerFactory.getLogger(TransactionRecovery.class);

  private final MetadataCache topics;

  private record Producer(long id, short epoch) {}

  TransactionRecovery(MetadataCache topics) {
    this.topics = topics;
  }

  /**
   * Returns the states that lack partitions in which their transaction is open, with those added.
   */
  List<TransactionMetadata> addTo(List<TransactionMetadata> doubtful) {
    Map<Producer, Set<TopicPartition>> open =
        doubtful.isEmpty() ? Map.of() : openTransactions(any -> true);
    List<TransactionMetadata> repaired = new ArrayList<>();
    Map<Long, Short> epochs = new HashMap<>();
    open.keySet()
        .forEach(
            producer ->
                epochs.merge(producer.id, producer.epoch, BinaryOperator.maxBy(Short::compare)));
    for (TransactionMetadata saved : doubtful) {
      TransactionMetadata state =
          caughtUp(saved, epochs.getOrDefault(saved.producerId(), (short) -1));
      Set<TopicPartition> found =
          open.getOrDefault(new Producer(state.producerId(), state.producerEpoch()), Set.of());
      if (!TransactionShard.isEnding(state) && !state.topicPartitions().containsAll(found)) {
        LOG.warn(
            "Transaction \"{}\" is open in {}, but the coordinator's record of that is lost. It stays open until its producer ends it or it times out.",
            state.transactionalId(),
            found);
        repaired.add(
            Transition.after(
                state,
                before ->
                    before.prepareAddPartitions(
                        found,
                        before.txnLastUpdateTimestamp(),
                        before.clientTransactionVersion())));
      }
    }
    return repaired;
  }

  /** A state is obsolete if its producer has a later transaction open at this epoch. */
  private static TransactionMetadata caughtUp(TransactionMetadata state, short epoch) {
    boolean isRaised =
        TransactionShard.isEnding(state) && state.clientTransactionVersion().supportsEpochBump();
    return epoch > state.producerEpoch() - (isRaised ? 1 : 0)
        ? Transition.copyOf(state, epoch, TransactionState.EMPTY, Set.of())
        : state;
  }

  /** Returns the committed states whose marker a partition has lost, reset to PREPARE_COMMIT. */
  List<TransactionMetadata> commitAgain(List<TransactionMetadata> sure) {
    Map<Producer, Set<TopicPartition>> open =
        sure.isEmpty() ? Map.of() : openTransactions(ActiveProducer::mayHaveEnded);
    List<TransactionMetadata> repaired = new ArrayList<>();
    for (TransactionMetadata state : sure) {
      int raised = state.clientTransactionVersion().supportsEpochBump() ? 1 : 0;
      Set<TopicPartition> found =
          open.get(new Producer(state.producerId(), (short) (state.producerEpoch() - raised)));
      if (found != null && state.state() == TransactionState.COMPLETE_COMMIT) {
        LOG.warn(
            "Transaction \"{}\" was committed, but its marker is missing in {}. Writing the marker again.",
            state.transactionalId(),
            found);
        repaired.add(Transition.copyOf(state, TransactionState.PREPARE_COMMIT, found));
      }
    }
    return repaired;
  }

  private Map<Producer, Set<TopicPartition>> openTransactions(Predicate<ActiveProducer> wanted) {
    Map<Producer, Set<TopicPartition>> open = new HashMap<>();
    for (Topic topic : topics.all()) {
      for (Partition partition : topic.partitions()) {
        for (ActiveProducer producer : partition.activeProducers()) {
          if (producer.transactionStart().isPresent() && wanted.test(producer)) {
            open.computeIfAbsent(
                    new Producer(producer.producerId(), producer.epoch()), first -> new HashSet<>())
                .add(new TopicPartition(topic.name(), partition.index()));
          }
        }
      }
    }
    return open;
  }
}
