package io.tidelog.coordinator.group;

import static org.apache.kafka.common.internals.Topic.GROUP_METADATA_TOPIC_NAME;

import io.tidelog.coordinator.LazyCoordinator;
import io.tidelog.coordinator.MarkerWriter;
import io.tidelog.coordinator.PartitionVerificationMode;
import io.tidelog.coordinator.ProducerClaim;
import io.tidelog.coordinator.TransactionAdmission;
import io.tidelog.producer.ActiveProducer;
import io.tidelog.producer.EndTransactionMarker;
import io.tidelog.producer.EndTransactionMarker.Outcome;
import io.tidelog.producer.TransactionProtocol;
import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.Partition;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.CoordinatorNotAvailableException;

/**
 * Commits pending offsets whose transaction marker was lost. The log may treat such a transaction
 * as committed once its producer starts another one, but the group coordinator needs a marker.
 */
record LostOffsetMarkers(
    MetadataCache topics, TransactionAdmission admission, MarkerWriter markers) {
  /**
   * Writes the commit marker if one is missing. It verifies the producer first, because until then
   * the real marker may still be in flight.
   */
  CompletableFuture<Void> endBefore(
      ProducerClaim next, String groupId, PartitionVerificationMode rule) {
    Partition partition =
        topics
            .find(GROUP_METADATA_TOPIC_NAME)
            .flatMap(
                topic ->
                    topic.partition(LazyCoordinator.partitionFor(groupId, topic.partitionCount())))
            .filter(Partition::repairsTransactions)
            .orElse(null);
    if (partition == null || earlier(next, partition).isEmpty()) {
      return CompletableFuture.completedFuture(null);
    }
    TopicPartition offsets = new TopicPartition(GROUP_METADATA_TOPIC_NAME, partition.index());
    return admission
        .admit(next, Set.of(offsets), rule)
        .thenCompose(
            rejected ->
                earlier(next, partition)
                    .filter(producer -> rejected.isEmpty())
                    .map(producer -> markers.write(offsets, commitOf(producer)))
                    .orElse(CompletableFuture.completedFuture(null)))
        .exceptionally(
            failure -> {
              throw new CoordinatorNotAvailableException(failure.getMessage(), failure);
            });
  }

  private static Optional<ActiveProducer> earlier(ProducerClaim next, Partition offsets) {
    return offsets
        .activeProducer(next.producerId())
        .filter(producer -> producer.isCommittedByEpoch(next.producerEpoch()));
  }

  private static EndTransactionMarker commitOf(ActiveProducer producer) {
    return new EndTransactionMarker(
        producer.producerId(),
        producer.epoch(),
        Math.max(0, producer.coordinatorEpoch()),
        Outcome.COMMIT,
        TransactionProtocol.V1);
  }
}
