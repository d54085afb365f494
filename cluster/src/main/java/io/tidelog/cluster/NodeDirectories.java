package io.tidelog.cluster;

import io.tidelog.broker.BrokerStartException;
import io.tidelog.broker.StartupError;
import io.tidelog.broker.node.ClusterHost;
import io.tidelog.config.ClusterSettings;
import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskLock;
import io.tidelog.disk.NewDirectory;
import io.tidelog.metadata.IdentityFiles;
import io.tidelog.metadata.Ids;
import io.tidelog.metadata.MetadataDirectory;
import io.tidelog.metadata.MetadataReplay;
import io.tidelog.metadata.NodeIdentity;
import io.tidelog.metadata.Quorum;
import io.tidelog.metadata.RejectedDirectoryException;
import io.tidelog.metadata.RejectedDirectoryException.Reason;
import io.tidelog.metadata.StartupValidator;
import io.tidelog.storage.checkpoint.PartitionFolder;
import io.tidelog.storage.store.DirectoryProbe;
import io.tidelog.storage.tools.verify.LostMetadataException;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.image.ClusterImage;
import org.apache.kafka.image.MetadataImage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The data directories and the metadata directory of a node of a cluster: validation, locks and
 * identity.
 */
final class NodeDirectories implements Closeable {
  private static final Logger LOG = LoggerFactory.getLogger(NodeDirectories.class);
  private static final String LOCK = ".lock";

  private final ClusterHost host;
  private final ClusterSettings cluster;
  private final Disk disk;

  /** The data directories, without the unusable ones. */
  private final List<Path> data = new ArrayList<>();

  private final Map<Path, String> unusable = new LinkedHashMap<>();
  private final Path metadata;
  private final Optional<NodeIdentity> found;
  private final String clusterId;
  private final Map<Path, DiskLock> locks = new HashMap<>();

  /** Validates the directories, and changes nothing. */
  NodeDirectories(ClusterHost host) throws IOException {
    this.host = host;
    this.cluster = host.cluster();
    this.disk = host.around().disk();
    this.metadata = findMetadataDirectory();
    if (cluster.isBroker()) {
      data.addAll(host.dataDirectories());
      for (Path directory : host.dataDirectories()) {
        if (canStartWithout(directory) && disk.exists(directory)) {
          whyUnusable(directory).ifPresent(reason -> leaveOut(directory, reason));
        }
      }
    }
    this.found =
        new StartupValidator(disk, all(), host.settings()).admitToCluster(cluster.nodeId());
    this.clusterId = found.isPresent() ? found.get().clusterId() : newClusterId();
    if (found.isPresent()) {
      requireOwnHistory();
    }
  }

  private String newClusterId() throws BrokerStartException {
    if (host.settings().clusterId().isPresent()) {
      return host.settings().clusterId().get();
    }
    Optional<String> fallback = host.settings().newClusterId();
    if (fallback.isEmpty()) {
      throw BrokerStartException.of(
          StartupError.INVALID_SETTING,
          "%s is a new directory, so cluster.id must be set: the same on all nodes, such as %s for a new cluster."
              .formatted(metadata, Ids.next(host.around().random())));
    }
    LOG.warn(
        "CLUSTER_ID is not set, so this node takes the default id {}. Nothing then keeps it from joining another cluster with that id. Give a new cluster its own, such as {}.",
        fallback.get(),
        Ids.next(host.around().random()));
    return fallback.get();
  }

  private List<Path> all() {
    return Stream.concat(Stream.of(metadata), data.stream()).distinct().toList();
  }

  /**
   * A node needs its metadata log and one data directory. Without metadata.log.dir, a log that was
   * not found may be in the directory that cannot be read.
   */
  private boolean canStartWithout(Path directory) {
    String setting = host.settings().text("metadata.log.dir");
    return data.size() > 1
        && !directory.equals(metadata)
        && ((setting != null && !setting.isEmpty())
            || disk.isDirectory(MetadataDirectory.in(disk, metadata).path()));
  }

  private Optional<String> whyUnusable(Path directory) {
    try {
      if (disk.isDirectory(directory)) {
        disk.list(directory);
      }
    } catch (IOException e) {
      return Optional.of("it cannot be read");
    }
    return DirectoryProbe.failureOf(disk, directory);
  }

  private void leaveOut(Path directory, String reason) {
    data.remove(directory);
    unusable.put(directory, reason);
  }

  /** The data directories that the node starts without, each with the reason. */
  Map<Path, String> unusable() {
    return unusable;
  }

  /** metadata.log.dir, or the data directory that has the log, or the first. */
  private Path findMetadataDirectory() throws RejectedDirectoryException {
    List<Path> candidates = host.dataDirectories();
    Optional<Path> withLog =
        candidates.stream()
            .filter(each -> disk.isDirectory(MetadataDirectory.in(disk, each).path()))
            .findFirst();
    String setting = host.settings().text("metadata.log.dir");
    if (setting == null || setting.isEmpty()) {
      return withLog.orElse(candidates.get(0));
    }
    Path named = Path.of(setting);
    Path chosen =
        candidates.stream()
            .filter(each ->
                each.toAbsolutePath().normalize().equals(named.toAbsolutePath().normalize()))
            .findFirst()
            .orElse(named);
    if (cluster.isBroker() && withLog.isPresent() && !withLog.get().equals(chosen)) {
      throw new RejectedDirectoryException(
          Reason.DUPLICATE_PARTITION,
          "%s holds a metadata log, but metadata.log.dir is %s. Move the log there, or remove the setting."
              .formatted(withLog.get(), chosen));
    }
    return chosen;
  }

  /**
   * A quorum would overwrite the metadata log of a single node with its own, and a new quorum would
   * not know the partitions of a node that has lost its log.
   */
  private void requireOwnHistory() throws IOException {
    MetadataDirectory log = MetadataDirectory.in(disk, metadata);
    Set<Integer> self = Set.of(cluster.nodeId());
    boolean isOnlyVoter = cluster.voters().keySet().equals(self);
    if (!disk.isDirectory(log.path())) {
      if (isOnlyVoter && hasPartitions()) {
        throw new RejectedDirectoryException(
            Reason.MISSING_METADATA_LOG,
            "%s is missing, but the data directories hold partitions and this node is the only voter. Restore that directory."
                .formatted(log.path()));
      }
      return;
    }
    Set<Integer> lastVoters = log.readQuorumStateVoters();
    if (isOnlyVoter || !self.containsAll(lastVoters)) {
      return;
    }
    boolean hadRaftClient = disk.exists(log.path().resolve(MetadataDirectory.QUORUM_STATE));
    MetadataReplay replay;
    try {
      replay = log.read();
    } catch (LostMetadataException | RejectedDirectoryException e) {
      if (hadRaftClient) {
        return; // A Raft client wrote it. That recovers it, or reports what is wrong.
      }
      throw e;
    }
    Quorum quorum = replay.quorum();
    ClusterImage nodes = replay.image().cluster();
    boolean wasAlone =
        replay.end() > 0
            && (!hadRaftClient || !lastVoters.isEmpty() || !quorum.voterIds().isEmpty())
            && self.containsAll(quorum.voterIds())
            && self.containsAll(nodes.brokers().keySet())
            && self.containsAll(nodes.controllers().keySet());
    // The voters in the log override those in the settings.
    boolean staysOnlyVoter = cluster.isController() && quorum.voters().isPresent();
    if (wasAlone && !staysOnlyVoter) {
      throw new RejectedDirectoryException(
          Reason.SINGLE_NODE_DIRECTORY,
          "%s holds the metadata of a single node, which the controllers at %s do not know; use an empty directory, or make this node the first of a new cluster (see docs/operate/cluster.md)."
              .formatted(metadata, cluster.quorumAddresses()));
    }
  }

  private boolean hasPartitions() throws IOException {
    for (Path directory : data) {
      if (disk.isDirectory(directory) && !PartitionFolder.live(disk, directory).isEmpty()) {
        return true;
      }
    }
    return false;
  }

  boolean isNew() {
    return found.isEmpty();
  }

  String clusterId() {
    return clusterId;
  }

  /** The directory that holds {@code __cluster_metadata-0}. */
  Path metadata() {
    return metadata;
  }

  /** Creates and locks the directories, and writes meta.properties where it is missing. */
  NodeIdentity open() throws IOException {
    for (Path directory : all()) {
      try {
        NewDirectory.createDurably(disk, directory.toAbsolutePath());
      } catch (IOException e) {
        if (!canStartWithout(directory)) {
          throw e;
        }
        leaveOut(directory, "it cannot be created");
        continue;
      }
      locks.put(directory, disk.lock(directory.resolve(LOCK)));
    }
    return new IdentityFiles(disk, all(), host.around().random())
        .readOrCreateInCluster(cluster.nodeId(), clusterId());
  }

  void setAsideDuplicates(NodeIdentity identity, MetadataImage image) throws IOException {
    new DuplicateReplicas(disk, host.around().random(), identity, image).setAsideOutdated(data);
  }

  /** The store takes these locks itself. */
  void unlockDataDirectories() throws IOException {
    unlock(data);
  }

  private void unlock(List<Path> directories) throws IOException {
    for (Path directory : directories) {
      DiskLock lock = locks.remove(directory);
      if (lock != null) {
        lock.close();
      }
    }
  }

  @Override
  public void close() throws IOException {
    unlock(all());
  }
}
