package io.tidelog.cluster.broker;

import io.tidelog.replica.FollowerReplica;
import io.tidelog.replica.Partition;
import io.tidelog.replica.Topic;
import io.tidelog.replication.FollowerProgress;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.store.DiskSpace;
import io.tidelog.storage.store.LogStore;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.image.ClusterImage;
import org.apache.kafka.metadata.LeaderConstants;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;

/**
 * Decides which replicas on a full disk are reported as offline. A full follower would hold up
 * producers for replica.lag.time.max.ms, and a full leader rejects them. A replica is only offline
 * while another one can lead. This class does no I/O, and one thread uses it.
 */
final class FullReplicas {
  /** Disks often fill together, so a leader gives its followers this many scans to report first. */
  private static final int SETTLE_SCANS = 3;

  private final int nodeId;
  private final DiskSpace space;
  private final List<Path> directories;

  /** As of the start of this scan. */
  private final Set<Path> fullDirectories = new HashSet<>();

  /** The full leaders of the previous scan and of this one. */
  private Map<PartitionLog, Watch> before = Map.of();

  private Map<PartitionLog, Watch> now = new HashMap<>();

  /**
   * A full leader as of one scan.
   *
   * @param successor null if no replica can take over
   */
  private record Watch(int scans, FollowerProgress successor) {}

  FullReplicas(int nodeId, LogStore store) {
    this.nodeId = nodeId;
    this.space = store.space();
    this.directories = store.directories();
  }

  /** Returns whether a directory has filled up or has free space again. */
  boolean beginScan() {
    before = now;
    now = new HashMap<>();
    boolean hasChanged = false;
    for (Path path : directories) {
      hasChanged |= space.isFull(path) ? fullDirectories.add(path) : fullDirectories.remove(path);
    }
    return hasChanged;
  }

  /** Internal topics may use the reserve. */
  boolean isFull(Topic topic, Partition partition) {
    return hasFailedToAppend(partition)
        || (!topic.isInternal() && fullDirectories.contains(partition.directory().getParent()));
  }

  /** Call it once in each scan for each open local replica that {@link #isFull}. */
  boolean mustBeOffline(Topic topic, Partition partition, ClusterImage brokers) {
    if (!isFull(topic, partition) || partition.state().leader == LeaderConstants.NO_LEADER) {
      return false;
    }
    return partition.state().leader != nodeId || canHandOver(partition, brokers);
  }

  /** Whether this is a follower whose last append failed for lack of space. */
  static boolean hasFailedToAppend(Partition partition) {
    return partition instanceof FollowerReplica following && following.follower().isOutOfSpace();
  }

  /**
   * An offline leader leaves the ISR, and may not be electable if its successor then fails. So the
   * successor must have the whole log, and must have fetched since the previous scan.
   */
  private boolean canHandOver(Partition partition, ClusterImage brokers) {
    Watch last = before.getOrDefault(partition.log(), new Watch(0, null));
    FollowerProgress successor = successor(partition, brokers).orElse(null);
    now.put(partition.log(), new Watch(Math.min(last.scans + 1, SETTLE_SCANS), successor));
    return last.scans == SETTLE_SCANS
        && successor != null
        && last.successor != null
        && successor.replicaId() == last.successor.replicaId()
        && successor.lastFetchMs() > last.successor.lastFetchMs()
        && successor.endOffset() == partition.log().view().end();
  }

  /** The controller elects the first replica that is in the ISR, active and online. */
  private Optional<FollowerProgress> successor(Partition partition, ClusterImage brokers) {
    PartitionRegistration state = partition.state();
    for (int id : state.replicas) {
      if (id != nodeId
          && Replicas.contains(state.isr, id)
          && DirectoryAssignments.isActive(brokers, id)
          && DirectoryAssignments.isOnline(brokers, state, id)) {
        return partition.followers().stream().filter(each -> each.replicaId() == id).findAny();
      }
    }
    return Optional.empty();
  }
}
