package io.tidelog.coordinator.txn;

import io.tidelog.config.Limits;
import io.tidelog.config.Printable;
import io.tidelog.coordinator.TransactionErrors;
import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.Partition;
import io.tidelog.storage.limit.Limit;
import io.tidelog.storage.producer.ProducerStateException;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.coordinator.transaction.TransactionMetadata;

/**
 * Rejects what would grow the transaction coordinator beyond its limits. Ending a transaction is
 * never rejected. Thread-safe.
 */
final class TransactionLimits {
  /** What an open transaction takes beside its partitions. */
  static final int OPEN_BYTES = 512;

  private static final int CHARS_PER_ID = 256;

  private final MetadataCache topics;
  private final Limits limits;

  TransactionLimits(MetadataCache topics) {
    this.topics = topics;
    this.limits = topics.limits();
  }

  /** A long id counts as several, so that the limit bounds the heap. */
  static int weightOf(String transactionalId) {
    return 1 + transactionalId.length() / CHARS_PER_ID;
  }

  /** The heap for the characters of an id. */
  static int bytesOf(String transactionalId) {
    int length = transactionalId.length();
    return Utils.utf8Length(transactionalId) == length ? length : 2 * length;
  }

  /**
   * @throws PolicyViolationException if there is no room for this new id
   */
  void checkNewId(String transactionalId, String client) {
    Limit ids = limits.transactionalIds();
    if (!ids.hasRoomFor(weightOf(transactionalId), client)) {
      throw new PolicyViolationException(ids.reject("the new " + name(transactionalId), client));
    }
  }

  /**
   * @throws PolicyViolationException if there is no room to add these partitions
   */
  void checkPartitions(TransactionMetadata state, Set<TopicPartition> partitions, String client) {
    List<TopicPartition> added =
        partitions.stream().filter(each -> !state.topicPartitions().contains(each)).toList();
    Limit open = limits.transactionPartitions();
    if (!open.hasRoomFor(added.size(), client)) {
      throw new PolicyViolationException(
          open.reject(
              added.size() + " more partition(s) for " + name(state.transactionalId()), client));
    }
    // The marker for each partition of each open transaction can create a state. A claim waits for
    // the partition's lock, so it is made only if those states might not fit.
    if (!limits.producerStates().hasRoomFor(open.used() + added.size())) {
      added.forEach(partition -> claimProducer(partition, state.producerId(), client));
    }
  }

  /** A partition that is on other brokers does not count against this broker's limit. */
  private void claimProducer(TopicPartition name, long producerId, String client) {
    try {
      topics
          .find(name.topic())
          .flatMap(topic -> topic.partition(name.partition()))
          .filter(Partition::isLocal)
          .ifPresent(partition -> partition.claimProducer(producerId, client));
    } catch (ProducerStateException rejected) {
      throw TransactionErrors.of(rejected);
    }
  }

  private static String name(String transactionalId) {
    return "transactional id \"" + Printable.of(transactionalId) + "\"";
  }
}
