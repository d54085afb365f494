package io.tidelog.coordinator;

import io.tidelog.replica.Leaders;
import io.tidelog.storage.producer.EndTransactionMarker;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;

/**
 * What transactions need from the other brokers of a cluster: markers in the partitions that they
 * lead, and verification by their coordinators. Thread-safe.
 */
public final class OtherBrokers {
  private final Leaders leaders;
  private final LeaderRequests<EndTransactionMarker> markers;
  private final LeaderRequests<VerificationRequests.Entry> verifications;

  public OtherBrokers(Leaders leaders) {
    this.leaders = leaders;
    LeaderRequests.Network network = (id, request) -> leaders.send(id, request, Leaders.Lane.NODE);
    this.markers = new LeaderRequests<>(new MarkerRequests(), this::leader, network);
    this.verifications = new LeaderRequests<>(new VerificationRequests(), this::leader, network);
  }

  /** Whether one of them leads this partition now. */
  public boolean lead(TopicPartition partition) {
    return leader(partition) != Leaders.NONE;
  }

  private int leader(TopicPartition name) {
    return leaders.otherLeaderOf(name.topic(), name.partition());
  }

  /** Each future completes when the partition's leader has committed the marker. */
  Map<TopicPartition, CompletableFuture<Void>> write(
      Collection<TopicPartition> partitions, EndTransactionMarker marker) {
    return markers.send(marker, partitions);
  }

  /**
   * Asks a transaction's coordinator to add or verify partitions.
   *
   * @param state the partition of {@code __transaction_state} that holds the transaction
   * @return the result for each partition
   */
  public CompletableFuture<Map<TopicPartition, Errors>> admit(
      ProducerClaim producer,
      TopicPartition state,
      Set<TopicPartition> partitions,
      PartitionVerificationMode rule) {
    Map<TopicPartition, CompletableFuture<Void>> calls =
        verifications.send(
            new VerificationRequests.Entry(producer, state, rule != PartitionVerificationMode.ADD),
            partitions);
    return CompletableFuture.allOf(calls.values().toArray(CompletableFuture<?>[]::new))
        .handle((done, anyFailure) -> {
          Map<TopicPartition, Errors> errors = new HashMap<>();
          calls.forEach((partition, call) ->
              errors.put(partition, call.handle((ok, failure) -> error(failure)).join()));
          return errors;
        });
  }

  /** A coordinator may not know a new topic yet, and producers must retry then. */
  private static Errors error(Throwable failure) {
    Errors error = failure == null ? Errors.NONE : Errors.forException(failure);
    return switch (error) {
      case NOT_LEADER_OR_FOLLOWER, UNKNOWN_TOPIC_OR_PARTITION, OPERATION_NOT_ATTEMPTED ->
          Errors.COORDINATOR_NOT_AVAILABLE;
      default -> error;
    };
  }

  /** Call it after each change of the topics. */
  public void leadersChanged() {
    markers.leadersChanged();
    verifications.leadersChanged();
  }
}
