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
 * Damage may take the record that added a partition to a transaction, or the marker there. No
 * marker would end it there, and the producer's next commit would count for its records too. So the
 * partitions are asked.
 */
final class ForgottenPartitions {
  private static final Logger LOG = LoggerFactory.getLogger(ForgottenPartitions.class);

  private final MetadataCache topics;

  private record Producer(long id, short epoch) {}

  ForgottenPartitions(MetadataCache topics) {
    this.topics = topics;
  }

  /** Those of these states that lack partitions in which their transaction is open, with these. */
  List<TransactionMetadata> addTo(List<TransactionMetadata> doubtful) {
    Map<Producer, Set<TopicPartition>> open =
        doubtful.isEmpty() ? Map.of() : openTransactions(any -> true);
    List<TransactionMetadata> mended = new ArrayList<>();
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
            "Transaction \"{}\" is open in {}, though no record of the coordinator says so; it goes on until it is ended or times out",
            state.transactionalId(),
            found);
        mended.add(
            Transition.after(
                state,
                before ->
                    before.prepareAddPartitions(
                        found,
                        before.txnLastUpdateTimestamp(),
                        before.clientTransactionVersion())));
      }
    }
    return mended;
  }

  /** A state is over if its producer has begun a later transaction, which is open in this epoch. */
  private static TransactionMetadata caughtUp(TransactionMetadata state, short epoch) {
    boolean isRaised =
        TransactionShard.isEnding(state) && state.clientTransactionVersion().supportsEpochBump();
    return epoch > state.producerEpoch() - (isRaised ? 1 : 0)
        ? Transition.copyOf(state, epoch, TransactionState.EMPTY, Set.of())
        : state;
  }

  /** Those of these states whose commit marker a partition has lost, as they were before it. */
  List<TransactionMetadata> commitAgain(List<TransactionMetadata> sure) {
    Map<Producer, Set<TopicPartition>> open =
        sure.isEmpty() ? Map.of() : openTransactions(ActiveProducer::mayHaveEnded);
    List<TransactionMetadata> mended = new ArrayList<>();
    for (TransactionMetadata state : sure) {
      int raised = state.clientTransactionVersion().supportsEpochBump() ? 1 : 0;
      Set<TopicPartition> found =
          open.get(new Producer(state.producerId(), (short) (state.producerEpoch() - raised)));
      if (found != null && state.state() == TransactionState.COMPLETE_COMMIT) {
        LOG.warn(
            "Transaction \"{}\" was committed; its marker is written to {} again",
            state.transactionalId(),
            found);
        mended.add(Transition.copyOf(state, TransactionState.PREPARE_COMMIT, found));
      }
    }
    return mended;
  }

  private Map<Producer, Set<TopicPartition>> openTransactions(Predicate<ActiveProducer> wanted) {
    Map<Producer, Set<TopicPartition>> open = new HashMap<>();
    for (Topic topic : topics.all()) {
      for (Partition partition : topic.partitions()) {
        for (ActiveProducer producer : partition.log().activeProducers()) {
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
