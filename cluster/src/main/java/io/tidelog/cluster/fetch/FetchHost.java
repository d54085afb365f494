package io.tidelog.cluster.fetch;

import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.log.RemoteEnd;
import java.io.IOException;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.server.common.TopicIdPartition;

/** What a fetcher needs from its broker. Thread-safe. */
interface FetchHost {
  FetchSettings settings();

  /** A monotonic time. */
  long nowMs();

  int nodeId();

  long brokerEpoch();

  /** The version of Fetch that all brokers of the cluster support. */
  short fetchVersion();

  /** The inter-broker endpoint of a broker. */
  Optional<Node> endpoint(int brokerId);

  boolean isThrottled(String topic, int partition);

  boolean isThrottleExceeded();

  void recordThrottled(long bytes, boolean isCatchingUp);

  /** follower.fetch.last.tiered.offset.enable. */
  default boolean skipsUploadedSegments() {
    return false;
  }

  /** See {@link io.tidelog.replica.RemoteTier#endOf}. */
  default CompletableFuture<RemoteEnd> remoteEnd(
      PartitionLog log, int leaderEpoch, long offset, int attempt) {
    return CompletableFuture.failedFuture(new IOException("This broker has no remote store"));
  }

  /** A request from this broker as a follower, with no partition yet. */
  default FetchRequestData newFetch(short version) {
    FetchRequestData request = new FetchRequestData().setMaxBytes(settings().responseBytes());
    return version < 15
        ? request.setReplicaId(nodeId())
        : request.setReplicaState(
            new FetchRequestData.ReplicaState()
                .setReplicaId(nodeId())
                .setReplicaEpoch(brokerEpoch()));
  }

  /** The replicas that a fetch would bring back into an ISR that they have left on purpose. */
  default Set<TopicIdPartition> handedOver() {
    return Set.of();
  }
}
