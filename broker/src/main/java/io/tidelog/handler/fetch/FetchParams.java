package io.tidelog.handler.fetch;

import io.tidelog.handler.common.AdvertisedAddress;
import io.tidelog.handler.common.Brokers;
import io.tidelog.protocol.Request;
import io.tidelog.replica.MetadataCache;
import io.tidelog.storage.view.ReadUpTo;
import java.net.InetSocketAddress;
import java.util.Optional;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchRequest;

/**
 * The inputs of a fetch that are the same for all of its partitions.
 *
 * @param brokerMaxBytes fetch.max.bytes
 * @param access null if there is no authorizer
 */
record FetchParams(
    Request origin,
    FetchRequest request,
    int brokerMaxBytes,
    MetadataCache cache,
    AdvertisedAddress address,
    FetchAccess access,
    ReplicaReads replicas,
    RemoteReads remote) {
  private static final short FIRST_VERSION_WITH_FOLLOWER_READS = 11;
  static final short FIRST_VERSION_WITH_TOPIC_IDS = 13;

  /** The limit for records in the response. Even 0 allows the first batch. */
  int maxBytes() {
    return Math.min(request.maxBytes(), brokerMaxBytes);
  }

  /** The response waits for this many bytes of records, unless its reader is behind. */
  int minBytes() {
    return Math.min(request.minBytes(), maxBytes());
  }

  int maxWaitMs() {
    return request.maxWait();
  }

  ReadUpTo bound() {
    return isFromFollower() || isHealing()
        ? ReadUpTo.LOG_END
        : Isolation.bound(request.data().isolationLevel());
  }

  FetchReader reader() {
    if (isFromFollower()) {
      return new FetchReader(
          bound(), request.replicaId(), request.replicaEpoch(), replicas.servesFromFollowers());
    }
    return switch (bound()) {
      case HIGH_WATERMARK -> FetchReader.UNCOMMITTED;
      case LAST_STABLE_OFFSET -> FetchReader.COMMITTED;
      case LOG_END -> FetchReader.HEALING;
    };
  }

  /** NONE if the client may read the partition. */
  Errors authorize(FetchedPartition partition) {
    return access == null ? Errors.NONE : access.check(partition);
  }

  boolean isOverByteRate() {
    return origin.quota() != null && origin.quota().isOverByteRate();
  }

  boolean isFromFollower() {
    return request.isFromFollower();
  }

  /** Whether another replica reads this one, in any role, to restore its own lost offsets. */
  boolean isHealing() {
    return request.replicaId() == FetchRequest.FUTURE_LOCAL_REPLICA_ID;
  }

  /** Whether that replica is about to give offsets up, and needs the outcomes of transactions. */
  boolean wantsLostMarkers() {
    return isHealing() && request.isolationLevel() == IsolationLevel.READ_COMMITTED;
  }

  /** Whether a follower may serve this fetch (KIP-392). */
  boolean mayReadFollower() {
    return !isFromFollower() && version() >= FIRST_VERSION_WITH_FOLLOWER_READS;
  }

  short version() {
    return request.version();
  }

  /** The address of a broker for this client. */
  Optional<Node> endpointOf(int brokerId) {
    Optional<Node> registered = Brokers.find(cache.image(), brokerId, origin.listenerName());
    if (brokerId != cache.node().nodeId()) {
      return registered;
    }
    InetSocketAddress own = address.of(origin.peer());
    String rack = registered.map(Node::rack).orElse(null);
    return Optional.of(new Node(brokerId, own.getHostString(), own.getPort(), rack));
  }
}
