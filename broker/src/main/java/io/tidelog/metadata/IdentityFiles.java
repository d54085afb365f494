package io.tidelog.metadata;

import io.tidelog.disk.Disk;
import io.tidelog.metadata.RejectedDirectoryException.Reason;
import io.tidelog.storage.checkpoint.MetaProperties;
import io.tidelog.storage.checkpoint.SnapshotMarker;
import io.tidelog.storage.ids.TopicId;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import org.apache.kafka.common.DirectoryId;
import org.apache.kafka.common.Uuid;

/** Reads and writes the {@code meta.properties} of all data directories, which must agree. */
public final class IdentityFiles {
  /** The node.id of new data directories if the settings have none. */
  public static final int FIRST_NODE_ID = 1;

  private final Disk disk;
  private final List<Path> directories;
  private final RandomGenerator random;

  /**
   * @param directories all data directories; they must exist
   * @param random generates the ids of a new cluster and of new directories
   */
  public IdentityFiles(Disk disk, List<Path> directories, RandomGenerator random) {
    this.disk = disk;
    this.directories = List.copyOf(directories);
    this.random = random;
  }

  /**
   * Reads the identity and changes nothing.
   *
   * @param directories existing data directories
   * @param configuredNodeId node.id, if the settings have one
   * @return empty if no directory has the file
   * @throws IOException if a file is malformed or from ZooKeeper mode, or if the ids disagree
   */
  public static Optional<NodeIdentity> read(
      Disk disk, List<Path> directories, OptionalInt configuredNodeId) throws IOException {
    for (Path directory : directories) {
      new SnapshotMarker(disk, directory).requireAbsent();
      if (MetaProperties.isBeingRestored(disk, directory)) {
        throw new RejectedDirectoryException(
            Reason.MISSING_META_PROPERTIES,
            directory
                + " holds an unfinished restore. Repeat `tidelog restore` to finish it, or `tidelog clone` if that began it.");
      }
    }
    Map<Path, MetaProperties> found = find(disk, directories, configuredNodeId);
    if (found.isEmpty()) {
      return Optional.empty();
    }
    Map<Path, Uuid> ids = new LinkedHashMap<>();
    found.forEach((directory, file) ->
        ids.put(directory, file.directoryId().map(Ids::uuid).orElse(DirectoryId.UNASSIGNED)));
    MetaProperties first = found.values().iterator().next();
    return Optional.of(new NodeIdentity(first.clusterId(), first.nodeId(), ids));
  }

  private static Map<Path, MetaProperties> find(
      Disk disk, List<Path> directories, OptionalInt configuredNodeId) throws IOException {
    rejectZooKeeperMode(disk, directories);
    Map<Path, MetaProperties> found = new LinkedHashMap<>();
    for (Path directory : directories) {
      MetaProperties.read(disk, directory).ifPresent(file -> found.put(directory, file));
    }
    agreed(found, "cluster.id", MetaProperties::clusterId);
    Optional<Integer> nodeId = agreed(found, "node.id", MetaProperties::nodeId);
    if (nodeId.isPresent()
        && configuredNodeId.isPresent()
        && configuredNodeId.getAsInt() != nodeId.get()) {
      throw new RejectedDirectoryException(
          Reason.IDENTITY_MISMATCH,
          "%s has node.id=%d, but the settings have node.id=%d. Use the node.id of the file, or another data directory."
              .formatted(
                  file(found.keySet().iterator().next()),
                  nodeId.get(),
                  configuredNodeId.getAsInt()));
    }
    return found;
  }

  /**
   * Reads the identity and writes it to the directories that lack it. The caller holds their locks.
   *
   * @param configuredNodeId node.id, if the settings have one
   * @throws IOException if a file is malformed or from ZooKeeper mode, or if the ids disagree
   */
  public NodeIdentity readOrCreate(OptionalInt configuredNodeId) throws IOException {
    return readOrCreate(configuredNodeId, Optional.empty());
  }

  /**
   * Like {@link #readOrCreate(OptionalInt)}.
   *
   * @param newClusterId the cluster.id to use if no directory has one; empty for a random one
   */
  public NodeIdentity readOrCreate(OptionalInt configuredNodeId, Optional<String> newClusterId)
      throws IOException {
    return readOrCreate(configuredNodeId, newClusterId, false);
  }

  /** The same for a node of a cluster. It marks the directories; a single node removes the mark. */
  public NodeIdentity readOrCreateInCluster(int nodeId, String newClusterId) throws IOException {
    return readOrCreate(OptionalInt.of(nodeId), Optional.of(newClusterId), true);
  }

  private NodeIdentity readOrCreate(
      OptionalInt configuredNodeId, Optional<String> newClusterId, boolean isInCluster)
      throws IOException {
    Map<Path, MetaProperties> found = find(disk, directories, configuredNodeId);
    Optional<MetaProperties> first = found.values().stream().findFirst();
    String clusterId =
        first.isPresent()
            ? first.get().clusterId()
            : newClusterId.orElseGet(() -> Ids.next(random).toString());
    int nodeId = first.map(MetaProperties::nodeId).orElse(configuredNodeId.orElse(FIRST_NODE_ID));
    Map<Path, Uuid> directoryIds = new LinkedHashMap<>();
    for (Path directory : directories) {
      MetaProperties file = found.get(directory);
      boolean isChanged = file == null || file.directoryId().isEmpty();
      if (isChanged) {
        file = complete(file, clusterId, nodeId);
      }
      if (file.isInCluster() != isInCluster) {
        file = file.withInCluster(isInCluster);
        isChanged = true;
      }
      if (isChanged) {
        file.write(disk, directory);
      }
      directoryIds.put(directory, Ids.uuid(file.directoryId().orElseThrow()));
    }
    return new NodeIdentity(clusterId, nodeId, directoryIds);
  }

  /** Rejects directories that belong to another cluster than the settings name. */
  static void requireClusterId(Optional<NodeIdentity> found, Optional<String> configured)
      throws RejectedDirectoryException {
    if (found.isPresent()
        && configured.isPresent()
        && !found.get().clusterId().equals(configured.get())) {
      throw new RejectedDirectoryException(
          Reason.IDENTITY_MISMATCH,
          "%s has cluster.id=%s, but the settings have cluster.id=%s. Use the cluster.id of the file, or another data directory."
              .formatted(found.get().file(), found.get().clusterId(), configured.get()));
    }
  }

  /**
   * Whether these directories of one broker were created in ZooKeeper mode and have no KRaft
   * metadata. Kafka's migration adds the metadata log to one of them, and changes no
   * meta.properties.
   */
  public static boolean isInZooKeeperMode(Disk disk, List<Path> directories) throws IOException {
    if (zooKeeperBrokerId(disk, directories).isEmpty()) {
      return false;
    }
    for (Path directory : directories) {
      if (MetadataDirectory.in(disk, directory).hasRecords()) {
        return false;
      }
    }
    return true;
  }

  /** The broker.id, if one of these directories was created in ZooKeeper mode. */
  public static Optional<Integer> zooKeeperBrokerId(Disk disk, List<Path> directories)
      throws IOException {
    for (Path directory : directories) {
      var identity = MetaProperties.readZooKeeperIdentity(disk, directory);
      if (identity.isPresent()) {
        return Optional.of(identity.get().brokerId());
      }
    }
    return Optional.empty();
  }

  private static void rejectZooKeeperMode(Disk disk, List<Path> directories) throws IOException {
    if (isInZooKeeperMode(disk, directories)) {
      throw new RejectedDirectoryException(
          Reason.ZOOKEEPER_DIRECTORY,
          "The data in %s belongs to a Kafka broker in ZooKeeper mode: %s has version=0, and there is no KRaft metadata. Migrate the cluster to KRaft with Kafka 3.9, or copy the running cluster with `tidelog clone`. If it is migrated already, use the broker's own log.dirs and metadata.log.dir. tidelog verify and tidelog dump can read the data as it is."
              .formatted(directories, MetaProperties.FILE_NAME));
    }
    Optional<Integer> brokerId = zooKeeperBrokerId(disk, directories);
    for (Path directory : directories) {
      MetadataDirectory metadata = MetadataDirectory.in(disk, directory);
      if (brokerId.isPresent()
          && metadata.hasRecords()
          && metadata.read().isZooKeeperBroker(brokerId.get())) {
        throw new RejectedDirectoryException(
            Reason.ZOOKEEPER_DIRECTORY,
            "The broker of %s is being migrated, and last ran in ZooKeeper mode. Finish the migration with Kafka 3.9."
                .formatted(directories));
      }
    }
  }

  /** The rejection of a directory that holds partitions but no meta.properties. */
  public static RejectedDirectoryException missing(Path directory) {
    return new RejectedDirectoryException(
        Reason.MISSING_META_PROPERTIES,
        "%s is missing, so the cluster.id and node.id of the partitions in this directory are unknown. Restore the file from a backup."
            .formatted(file(directory)));
  }

  private MetaProperties complete(MetaProperties file, String clusterId, int nodeId) {
    Map<String, String> others = file == null ? Map.of() : file.others();
    Optional<TopicId> directoryId = Optional.of(Ids.topicId(Ids.next(random)));
    return new MetaProperties(clusterId, nodeId, directoryId, others);
  }

  private static Path file(Path directory) {
    return directory.resolve(MetaProperties.FILE_NAME);
  }

  /** The value that all files agree on; empty if there are no files. */
  private static <T> Optional<T> agreed(
      Map<Path, MetaProperties> found, String key, Function<MetaProperties, T> value)
      throws IOException {
    T first = null;
    for (Map.Entry<Path, MetaProperties> file : found.entrySet()) {
      T here = value.apply(file.getValue());
      if (first != null && !first.equals(here)) {
        throw new RejectedDirectoryException(
            Reason.IDENTITY_MISMATCH,
            "%s has %s=%s, but %s has %s=%s. The directories belong to different brokers. Remove one of them from log.dirs."
                .formatted(
                    file(found.keySet().iterator().next()),
                    key,
                    first,
                    file(file.getKey()),
                    key,
                    here));
      }
      first = here;
    }
    return Optional.ofNullable(first);
  }
}
