package io.tidelog.broker.node;

import io.tidelog.metadata.NodeIdentity;
import io.tidelog.metrics.QuorumMetrics;
import io.tidelog.replica.CombinedNode;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.storage.store.LogStore;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.image.MetadataImage;

/**
 * The part of a node that takes part in a cluster. The module {@code cluster} implements it, and is
 * loaded only if the settings ask for a cluster. Startup calls the methods in this order, and stops
 * after {@link #start} for a node without the broker role.
 */
public interface ClusterMember extends Closeable {
  /** Found by {@link java.util.ServiceLoader}. */
  interface Provider {
    ClusterMember create(ClusterHost host);
  }

  /** Checks the directories against the cluster, and starts the Raft client and any controller. */
  NodeIdentity start() throws IOException;

  /** The directory that holds the metadata log. */
  Path metadataDirectory();

  /** The data directories that the node starts without, each with the reason. */
  Map<Path, String> unusableDirectories();

  /** Waits until the metadata has caught up, and frees the data directories for the store. */
  MetadataImage awaitMetadata() throws IOException;

  /**
   * Registers the broker and opens its replicas. Metadata changes are held back until {@link
   * #serve}.
   */
  CombinedNode register(LogStore store, AccessControl access) throws IOException;

  /**
   * Starts to apply metadata changes and to replicate.
   *
   * @return stops both
   */
  Closeable serve(CombinedNode node, LogStore store) throws IOException;

  /** Waits until the controller has unfenced the broker. The listeners are open. */
  void unfence() throws IOException;

  /** Why the node does not serve its cluster now, as a sentence; empty if it does. */
  Optional<String> whyNotReady();

  /** Empty in a simulation, which has no Raft client. */
  Optional<QuorumMetrics> quorumMetrics();

  /**
   * The controlled shutdown: waits, for a limited time, until other brokers lead the partitions.
   */
  void handOver();

  /** Stops the controller and the Raft client. A second call has no effect. */
  @Override
  void close() throws IOException;
}
