package io.tidelog.coordinator.group;

import io.tidelog.coordinator.MarkerWriter;
import io.tidelog.coordinator.PartitionVerificationMode;
import io.tidelog.coordinator.ProducerClaim;
import io.tidelog.coordinator.TransactionAdmission;
import io.tidelog.producer.ActiveProducer;
import io.tidelog.producer.EndTransactionMarker;
import io.tidelog.producer.EndTransactionMarker.Outcome;
import io.tidelog.producer.TransactionProtocol;
import io.tidelog.replica.MetadataCache;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.CoordinatorNotAvailableException;

/**
 * Commits pending offsets whose transaction marker was lost. The log treats such a transaction as
 * committed once its producer starts another one, but the group coordinator needs a marker. Only
 * for a single node.
 */
record LostOffsetMarkers(
    MetadataCache topics, TransactionAdmission admission, MarkerWriter markers) {
  /**
   * Writes the commit marker if one is missing. It verifies the producer first, because until then
   * the real marker may still be in flight.
   */
  CompletableFuture<Void> endBefore(
      ProducerClaim next, TopicPartition offsets, PartitionVerificationMode rule) {
    if (earlier(next, offsets).isEmpty()) {
      return CompletableFuture.completedFuture(null);
    }
    return admission
        .admit(next, Set.of(offsets), rule)
        .thenCompose(
            rejected ->
                earlier(next, offsets)
                    .filter(producer -> rejected.isEmpty())
                    .map(producer -> markers.write(offsets, commitOf(producer)))
                    .orElse(CompletableFuture.completedFuture(null)))
        .exceptionally(
            failure -> {
              throw new CoordinatorNotAvailableException(failure.getMessage(), failure);
            });
  }

  private Optional<ActiveProducer> earlier(ProducerClaim next, TopicPartition offsets) {
    return topics
        .find(offsets.topic())
        .flatMap(topic -> topic.partition(offsets.partition()))
        .flatMap(partition -> partition.activeProducer(next.producerId()))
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
