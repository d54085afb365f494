package io.tidelog.coordinator.txn;

import io.tidelog.config.Limits;
import io.tidelog.config.Printable;
import io.tidelog.limit.Limit;
import io.tidelog.replica.MetadataCache;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.coordinator.transaction.TransactionMetadata;

/**
 * Rejects what would grow the transaction coordinator beyond its limits. Ending a transaction is
 * never rejected. Thread-safe.
 */
final class TransactionLimits {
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

  /**
   * @throws PolicyViolationException if there is no room for this new id
   */
  void checkNewId(String transactionalId) {
    Limit ids = limits.transactionalIds();
    if (!ids.hasRoomFor(weightOf(transactionalId))) {
      throw new PolicyViolationException(ids.reject("the new " + name(transactionalId)));
    }
  }

  /**
   * @throws PolicyViolationException if there is no room to add these partitions
   */
  void checkPartitions(TransactionMetadata state, Set<TopicPartition> partitions) {
    Limit open = limits.transactionPartitions();
    Limit producers = limits.producerStates();
    // Above the limit, not at it: the guard of this transaction's first batch may have filled it.
    boolean isOverfull = producers.used() > producers.max();
    int added = 0;
    for (TopicPartition partition : partitions) {
      if (!state.topicPartitions().contains(partition)) {
        added++;
        // The marker creates a producer state even without a batch, and cannot be rejected.
        if (isOverfull && addsProducer(partition, state.producerId())) {
          throw new PolicyViolationException(
              producers.reject(partition + " for " + name(state.transactionalId())));
        }
      }
    }
    if (!open.hasRoomFor(added)) {
      throw new PolicyViolationException(
          open.reject(added + " more partition(s) for " + name(state.transactionalId())));
    }
  }

  /** A partition that is on other brokers does not count against this broker's limit. */
  private boolean addsProducer(TopicPartition name, long producerId) {
    return topics
        .find(name.topic())
        .flatMap(topic -> topic.partition(name.partition()))
        .map(partition -> partition.isLocal() && partition.activeProducer(producerId).isEmpty())
        .orElse(true);
  }

  private static String name(String transactionalId) {
    return "transactional id \"" + Printable.of(transactionalId) + "\"";
  }
}
