package io.tidelog.coordinator;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;

/** Decides whether a partition may take part in a transaction. */
@FunctionalInterface
public interface TransactionAdmission {

  /**
   * Checks whether these partitions may accept the first batches of a producer's transaction.
   *
   * @return the rejected partitions, each with the error for the producer
   */
  CompletableFuture<Map<TopicPartition, Errors>> admit(
      ProducerClaim producer, Set<TopicPartition> partitions, PartitionVerificationMode rule);
}
