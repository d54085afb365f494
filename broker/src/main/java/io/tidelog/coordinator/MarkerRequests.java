package io.tidelog.coordinator;

import io.tidelog.storage.producer.EndTransactionMarker;
import io.tidelog.storage.producer.EndTransactionMarker.Outcome;
import io.tidelog.storage.producer.TransactionProtocol;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.TransactionResult;
import org.apache.kafka.common.requests.WriteTxnMarkersRequest;
import org.apache.kafka.common.requests.WriteTxnMarkersRequest.TxnMarkerEntry;
import org.apache.kafka.common.requests.WriteTxnMarkersResponse;
import org.apache.kafka.server.common.TransactionVersion;

/** WriteTxnMarkers, as a transaction coordinator sends it to the leaders of partitions. */
final class MarkerRequests implements LeaderRequests.Api<EndTransactionMarker> {

  @Override
  public TopicPartition destination(EndTransactionMarker marker, TopicPartition partition) {
    return partition;
  }

  @Override
  public Object key(EndTransactionMarker marker) {
    return marker.producerId();
  }

  /** Without the epoch bump of version 2, a late marker would end the next transaction. */
  @Override
  public boolean mayArriveLate(EndTransactionMarker marker) {
    return marker.protocol() == TransactionProtocol.V2;
  }

  @Override
  public AbstractRequest.Builder<?> request(
      Map<EndTransactionMarker, Set<TopicPartition>> markers) {
    List<TxnMarkerEntry> entries = new ArrayList<>();
    markers.forEach((marker, partitions) -> entries.add(entry(marker, partitions)));
    return new WriteTxnMarkersRequest.Builder(entries);
  }

  private static TxnMarkerEntry entry(EndTransactionMarker marker, Set<TopicPartition> partitions) {
    TransactionVersion version =
        marker.protocol() == TransactionProtocol.V2
            ? TransactionVersion.TV_2
            : TransactionVersion.TV_0;
    return new TxnMarkerEntry(
        marker.producerId(),
        marker.epoch(),
        marker.coordinatorEpoch(),
        marker.outcome() == Outcome.COMMIT ? TransactionResult.COMMIT : TransactionResult.ABORT,
        List.copyOf(partitions),
        version.featureLevel());
  }

  /**
   * A broker that does not know a partition may only be behind with its metadata. Whether the
   * partition is deleted is decided by this broker's metadata, at the next attempt.
   */
  @Override
  public BiFunction<EndTransactionMarker, TopicPartition, Errors> results(
      AbstractResponse response) {
    Map<Long, Map<TopicPartition, Errors>> errors =
        ((WriteTxnMarkersResponse) response).errorsByProducerId();
    return (marker, partition) -> {
      Errors error = errors.getOrDefault(marker.producerId(), Map.of()).get(partition);
      return error == Errors.UNKNOWN_TOPIC_OR_PARTITION ? Errors.NOT_LEADER_OR_FOLLOWER : error;
    };
  }
}
