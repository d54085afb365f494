package io.tidelog.handler.fetch;

import io.tidelog.config.ReplicaSelectors;
import io.tidelog.config.ServerSettings;
import io.tidelog.handler.common.Brokers;
import io.tidelog.handler.common.PartitionLookup;
import io.tidelog.protocol.Request;
import io.tidelog.replica.CombinedNode;
import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.Partition;
import io.tidelog.replica.ReplicationThrottle;
import io.tidelog.replication.FollowerProgress;
import java.io.Closeable;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.replica.ClientMetadata.DefaultClientMetadata;
import org.apache.kafka.common.replica.PartitionView.DefaultPartitionView;
import org.apache.kafka.common.replica.RackAwareReplicaSelector;
import org.apache.kafka.common.replica.ReplicaSelector;
import org.apache.kafka.common.replica.ReplicaView;
import org.apache.kafka.common.replica.ReplicaView.DefaultReplicaView;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.Replicas;

/**
 * The policies of Fetch that concern other replicas: the leader's throttle, and which replica a
 * consumer should read (KIP-392). Thread-safe.
 */
final class ReplicaReads implements Closeable {
  private final MetadataCache cache;
  private final ReplicationThrottle throttle;
  private final LongSupplier nowMs;

  /** Null if consumers read from the leader. */
  private final ReplicaSelector selector;

  private ReplicaReads(
      MetadataCache cache,
      ReplicationThrottle throttle,
      LongSupplier nowMs,
      ReplicaSelector selector) {
    this.cache = cache;
    this.throttle = throttle;
    this.nowMs = nowMs;
    this.selector = selector;
  }

  /** A single node ignores the settings of replication, and has not validated them. */
  static ReplicaReads of(CombinedNode node, LongSupplier nowMs) {
    if (node.replicas().isEmpty()) {
      return new ReplicaReads(node.cache(), ReplicationThrottle.NONE, nowMs, null);
    }
    ServerSettings settings = node.cache().settings();
    ReplicaSelector selector =
        ReplicaSelectors.find(settings.explicit()).map(Utils::newInstance).orElse(null);
    if (selector != null) {
      selector.configure(settings.explicit());
    }
    return new ReplicaReads(node.cache(), node.replicas().get().leaderThrottle(), nowMs, selector);
  }

  long nowMs() {
    return nowMs.getAsLong();
  }

  /** Whether consumers may wait at a follower, which then needs each high watermark at once. */
  boolean servesFromFollowers() {
    return selector != null;
  }

  /** Whether a follower gets no records for now. One that is in sync always gets them. */
  boolean mustPause(PartitionLookup found, int replicaId) {
    return isThrottled(found)
        && !Replicas.contains(found.partition().isr(), replicaId)
        && throttle.isExceeded();
  }

  void sentToFollower(PartitionLookup found, int replicaId, int sizeBytes) {
    if (sizeBytes == 0 || !isThrottled(found)) {
      return;
    }
    if (Replicas.contains(found.partition().isr(), replicaId)) {
      throttle.recordInSync(sizeBytes);
    } else {
      throttle.record(sizeBytes);
    }
  }

  private boolean isThrottled(PartitionLookup found) {
    return throttle.isThrottled(found.topic().name(), found.partition().index());
  }

  /** The follower that a consumer should read this offset from, or -1 to serve it here. */
  int preferredReplica(Request request, PartitionLookup found, long offset) {
    Partition partition = found.partition();
    if (selector == null || !partition.isLeader()) {
      return FetchResponse.INVALID_PREFERRED_REPLICA_ID;
    }
    String rack = request.body(FetchRequest.class).rackId();
    if (rack.isEmpty() && selector.getClass() == RackAwareReplicaSelector.class) {
      return FetchResponse.INVALID_PREFERRED_REPLICA_ID;
    }
    int nodeId = cache.node().nodeId();
    return selector
        .select(
            new TopicPartition(found.topic().name(), partition.index()),
            new DefaultClientMetadata(
                rack,
                request.clientId(),
                request.clientAddress(),
                request.principal(),
                request.listenerName()),
            candidates(partition, offset, request.listenerName()))
        .map(ReplicaView::endpoint)
        .filter(node -> !node.isEmpty() && node.id() != nodeId)
        .map(Node::id)
        .orElse(FetchResponse.INVALID_PREFERRED_REPLICA_ID);
  }

  /** The leader, and the in-sync followers that have the offset. */
  private DefaultPartitionView candidates(Partition partition, long offset, String listener) {
    MetadataImage image = cache.image();
    Node self = Brokers.find(image, cache.node().nodeId(), listener).orElse(Node.noNode());
    ReplicaView leader = new DefaultReplicaView(self, partition.offsets().end(), 0);
    Set<ReplicaView> replicas = new HashSet<>();
    replicas.add(leader);
    long now = nowMs();
    for (FollowerProgress follower : partition.followers()) {
      Optional<Node> node = Brokers.find(image, follower.replicaId(), listener);
      if (node.isPresent()
          && follower.isInSync()
          && follower.startOffset() <= offset
          && offset <= follower.endOffset()) {
        replicas.add(
            new DefaultReplicaView(
                node.get(), follower.endOffset(), now - follower.lastCaughtUpMs()));
      }
    }
    return new DefaultPartitionView(replicas, leader);
  }

  @Override
  public void close() {
    Utils.closeQuietly(selector, ReplicaSelectors.SETTING);
  }
}
