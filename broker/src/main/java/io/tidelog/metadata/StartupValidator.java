package io.tidelog.metadata;

import io.tidelog.config.ConfigLookup;
import io.tidelog.config.ServerSettings;
import io.tidelog.config.TierSettings;
import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.disk.NotAFileException;
import io.tidelog.metadata.RejectedDirectoryException.Reason;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.checkpoint.PartitionFolder;
import io.tidelog.storage.checkpoint.PendingTopics;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.ids.TopicId;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.scan.LegacyBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.apache.kafka.common.DirectoryId;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.image.ConfigurationsImage;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether this node can serve the data directories that Tidelog or Kafka left. It only
 * reads, so a rejected directory is unchanged.
 */
public final class StartupValidator {
  private static final Logger LOG = LoggerFactory.getLogger(StartupValidator.class);
  private static final String LOCK = ".lock";

  private final Disk disk;
  private final List<Path> directories;
  private final ServerSettings server;

  /** The logs that the library API created, which need neither an identity nor metadata yet. */
  private final Map<TopicPartition, TopicId> pending = new TreeMap<>();

  private MetadataImage validated = MetadataImage.EMPTY;
  private ConfigLookup.Altered altered = new ConfigLookup.Altered(Map.of(), Map.of());

  /** -1 on a single node, which has a replica of every partition. */
  private int clusterNodeId = -1;

  /**
   * @param directories all data directories; they need not exist
   */
  public StartupValidator(Disk disk, List<Path> directories, ServerSettings server) {
    this.disk = disk;
    this.directories = directories.stream().filter(disk::isDirectory).toList();
    this.server = server;
  }

  /**
   * Validates the directories.
   *
   * @param configuredNodeId node.id, if the settings have one
   * @return the settings to open each partition's log with
   * @throws RejectedDirectoryException if the directories cannot be served
   * @throws io.tidelog.storage.tools.verify.LostMetadataException if metadata is missing or corrupt
   * @throws io.tidelog.disk.DiskLockedException if another broker uses a directory
   * @throws IOException if a file is unreadable or malformed
   */
  public Function<TopicPartition, LogSettings> admit(OptionalInt configuredNodeId)
      throws IOException {
    requireNotInUse();
    Optional<NodeIdentity> identity = IdentityFiles.read(disk, directories, configuredNodeId);
    IdentityFiles.requireClusterId(identity, server.clusterId());
    Map<TopicPartition, Path> partitions = partitionDirectories(identity, directories);
    Path metadata = partitions.remove(TopicPartition.METADATA);
    if (metadata == null) {
      Map<TopicPartition, Path> others = new TreeMap<>(partitions);
      others.keySet().removeAll(pending.keySet());
      requireNoPartitions(others);
      if (!pending.isEmpty()) {
        MetadataLoader.requireNoRecoveryPoint(disk, directories);
      }
      for (Path directory : directories) {
        MetadataDirectory.in(disk, directory).readBootstrapFile();
      }
      return logSettings(0, MetadataImage.EMPTY, partitions.keySet());
    }
    NodeIdentity node = identity.orElseThrow();
    ConfigLookup configs = new ConfigLookup(server.explicit(), node.nodeId());
    MetadataReplay replay = MetadataLoader.read(disk, metadata, partitions.values());
    MetadataImage image = replay.image();
    requireMetadataVersion(metadata, image);
    requireSingleNode(node, new MetadataDirectory(disk, metadata), replay.quorum(), image);
    for (TopicImage topic : image.topics().topicsById().values()) {
      checkReplicas(node, topic);
      checkConfigs(configs, image, topic.name());
    }
    for (Path partition : partitions.values()) {
      checkMessageFormat(partition);
    }
    checkRemoteLists(partitions);
    validated = image;
    return logSettings(node.nodeId(), image, partitions.keySet());
  }

  /**
   * Validates the directories of a node of a cluster, as far as that needs no metadata.
   *
   * @return empty if all directories are new
   */
  public Optional<NodeIdentity> admitToCluster(int nodeId) throws IOException {
    requireNotInUse();
    Optional<NodeIdentity> identity = IdentityFiles.read(disk, directories, OptionalInt.of(nodeId));
    IdentityFiles.requireClusterId(identity, server.clusterId());
    for (Path directory : directories) {
      if (!new PendingTopics(disk, directory).read().isEmpty()
          || !PendingTopics.topicConfigs(disk, List.of(directory), damage -> {}).isEmpty()) {
        throw new RejectedDirectoryException(
            Reason.SINGLE_NODE_DIRECTORY,
            "%s holds logs or options of the library that no topic has yet. Serve it once as a single node, or use another directory."
                .formatted(directory));
      }
    }
    // A partition may be in two directories until the metadata shows which one is current.
    int metadataLogs = 0;
    for (Path directory : directories) {
      Map<TopicPartition, Path> partitions = partitionDirectories(identity, List.of(directory));
      for (Path partition : partitions.values()) {
        checkMessageFormat(partition);
      }
      checkRemoteLists(partitions);
      if (partitions.containsKey(TopicPartition.METADATA) && ++metadataLogs > 1) {
        throw new RejectedDirectoryException(
            Reason.DUPLICATE_PARTITION,
            "%s holds a second metadata log. Move one of them out of the data directories."
                .formatted(directory));
      }
    }
    return identity;
  }

  /**
   * Admits the replicas of a node of a cluster. It serves whatever the controller has stored.
   *
   * @param image the cluster's metadata
   * @return the settings to open each partition's log with
   */
  public Function<TopicPartition, LogSettings> admitReplicas(NodeIdentity node, MetadataImage image)
      throws IOException {
    validated = image;
    clusterNodeId = node.nodeId();
    return logSettings(
        node.nodeId(), image, partitionDirectories(Optional.of(node), directories).keySet());
  }

  /** After {@link #admit}: the metadata; empty for a new directory. */
  public MetadataImage image() {
    return validated;
  }

  /** After {@link #admit}: the topic id that the metadata or the library has for a partition. */
  public Function<TopicPartition, TopicId> topicIds() {
    MetadataImage image = validated;
    return partition -> {
      if (partition.equals(TopicPartition.METADATA)) {
        return clusterNodeId < 0 ? TopicId.METADATA : TopicId.ZERO;
      }
      TopicImage topic = image.topics().getTopic(partition.topic());
      if (topic == null) {
        return pending.getOrDefault(partition, TopicId.ZERO);
      }
      PartitionRegistration state = topic.partitions().get(partition.partition());
      return state != null
              && (clusterNodeId < 0 || Replicas.contains(state.replicas, clusterNodeId))
          ? Ids.topicId(topic.id())
          : TopicId.ZERO;
    };
  }

  /** After {@link #admit}: the settings with the dynamic configs that the metadata has. */
  public ServerSettings currentSettings() {
    return server.with(altered);
  }

  /** A running broker changes its files, so they cannot be validated. */
  private void requireNotInUse() throws IOException {
    for (Path directory : directories) {
      Path lock = directory.resolve(LOCK);
      if (disk.exists(lock)) {
        disk.lock(lock).close();
      }
    }
  }

  /** A log without a topic keeps its records: the broker's default retention is not its own. */
  private Function<TopicPartition, LogSettings> logSettings(
      int nodeId, MetadataImage image, Set<TopicPartition> found) throws IOException {
    Map<String, Map<String, String>> options =
        PendingTopics.topicConfigs(disk, directories, reportedByTheAdoption -> {});
    RetentionHold hold = RetentionHold.read(disk, directories, server.explicit());
    ConfigLookup lookup = new ConfigLookup(hold.settings(), nodeId);
    ConfigurationsImage configs = image.configs();
    altered = lookup.altered(configs);
    Set<String> unknown = new HashSet<>();
    for (TopicPartition partition : found) {
      if (image.topics().getTopic(partition.topic()) == null) {
        unknown.add(partition.topic());
      }
    }
    Map<String, LogSettings> byTopic = new ConcurrentHashMap<>();
    Function<String, LogSettings> ofTopic =
        topic -> {
          Map<String, String> own =
              new HashMap<>(
                  unknown.contains(topic)
                      ? PendingTopics.KEEP_ALL
                      : configs.configMapForResource(ConfigLookup.topic(topic)));
          own.putAll(options.getOrDefault(topic, Map.of()));
          return lookup.logSettings(configs, own);
        };
    return partition ->
        partition.equals(TopicPartition.METADATA)
            ? server.metadataLog()
            : byTopic.computeIfAbsent(partition.topic(), ofTopic);
  }

  private Map<TopicPartition, Path> partitionDirectories(
      Optional<NodeIdentity> identity, List<Path> among) throws IOException {
    Map<TopicPartition, Path> partitions = new TreeMap<>();
    for (Path directory : among) {
      Map<TopicPartition, TopicId> listed = new PendingTopics(disk, directory).read();
      pending.putAll(listed);
      boolean hasIdentity =
          identity.isPresent() && identity.get().directoryIds().containsKey(directory);
      for (Map.Entry<TopicPartition, Path> found :
          PartitionFolder.live(disk, directory).entrySet()) {
        if (!hasIdentity && !listed.containsKey(found.getKey())) {
          throw IdentityFiles.missing(directory);
        }
        Path other = partitions.put(found.getKey(), found.getValue());
        if (other != null) {
          throw new RejectedDirectoryException(
              Reason.DUPLICATE_PARTITION,
              "%s and %s are the same partition. Move one of them out of the data directories."
                  .formatted(other, found.getValue()));
        }
      }
    }
    return partitions;
  }

  private static void requireNoPartitions(Map<TopicPartition, Path> partitions)
      throws RejectedDirectoryException {
    if (!partitions.isEmpty()) {
      throw new RejectedDirectoryException(
          Reason.MISSING_METADATA_LOG,
          "%s. Restore that directory. If Kafka's metadata.log.dir was elsewhere, move it from there into a data directory."
              .formatted(MetadataLoader.partitionsWithoutLog(partitions.values())));
    }
  }

  /** Appending today's metadata.version to such a log would lock out the Kafka that wrote it. */
  private static void requireMetadataVersion(Path metadata, MetadataImage image)
      throws RejectedDirectoryException {
    boolean isUsed = !image.topics().isEmpty() || !image.cluster().isEmpty();
    if (isUsed && image.features().metadataVersion().isEmpty()) {
      throw new RejectedDirectoryException(
          Reason.UNSUPPORTED_METADATA,
          "%s has no metadata.version, so Kafka 3.2 or older wrote it. Use Kafka to upgrade it to metadata.version 3.3 or later."
              .formatted(metadata));
    }
  }

  private static void requireSingleNode(
      NodeIdentity node, MetadataDirectory metadata, Quorum quorum, MetadataImage image)
      throws IOException {
    requireOnly(node, metadata.quorumStateFile(), "voters", metadata.readQuorumStateVoters());
    requireOnly(node, metadata.path(), "voters", quorum.voterIds());
    requireOnly(node, metadata.path(), "brokers", image.cluster().brokers().keySet());
    requireOnly(node, metadata.path(), "controllers", image.cluster().controllers().keySet());
  }

  private static void requireOnly(
      NodeIdentity node, Path source, String role, Collection<Integer> ids)
      throws RejectedDirectoryException {
    if (ids.stream().anyMatch(id -> id != node.nodeId())) {
      throw new RejectedDirectoryException(
          Reason.MULTI_NODE_CLUSTER,
          "%s lists the %s %s, but %s has node.id=%d. The directory belongs to a cluster of several nodes. Start it with the settings of that cluster (see docs/operate/cluster.md), or restore the file if its node.id is wrong."
              .formatted(source, role, new TreeSet<>(ids), node.file(), node.nodeId()));
    }
  }

  private static void checkReplicas(NodeIdentity node, TopicImage topic)
      throws RejectedDirectoryException {
    for (Map.Entry<Integer, PartitionRegistration> partition : topic.partitions().entrySet()) {
      for (int replica : partition.getValue().replicas) {
        if (replica != node.nodeId()) {
          throw new RejectedDirectoryException(
              Reason.MULTI_NODE_CLUSTER,
              "Partition %s-%d has a replica on node %d, but %s has node.id=%d. Use Kafka to reassign the partition to this node, or restore the file if its node.id is wrong."
                  .formatted(
                      topic.name(), partition.getKey(), replica, node.file(), node.nodeId()));
        }
      }
      for (Uuid directory : partition.getValue().directories) {
        if (!DirectoryId.reserved(directory) && !node.directoryIds().containsValue(directory)) {
          throw new RejectedDirectoryException(
              Reason.MISSING_LOG_DIR,
              "Partition %s-%d is assigned to directory.id %s, which no data directory has. List all of the broker's directories in log.dirs, or restore %s if its directory.id is wrong."
                  .formatted(topic.name(), partition.getKey(), directory, node.file()));
        }
      }
    }
  }

  private void checkConfigs(ConfigLookup configs, MetadataImage image, String topic)
      throws RejectedDirectoryException {
    Map<String, String> overrides = image.configs().configMapForResource(ConfigLookup.topic(topic));
    if (ConfigLookup.isTiered(overrides) && !TierSettings.isEnabled(server)) {
      throw new RejectedDirectoryException(
          Reason.UNSUPPORTED_TOPIC_CONFIG,
          "Topic %s has remote.storage.enable=true, but no remote store is configured. Set %s to the store that holds its segments, or keep Kafka's remote.log.storage.* and rsm.config.* settings."
              .formatted(topic, TierSettings.LOCATION));
    }
    if (TierSettings.isEnabled(server) && topic.equals(TierSettings.METADATA_TOPIC)) {
      Optional<String> mismatch =
          TierSettings.metadataMismatch(server, image.topics().getTopic(topic).partitions().size());
      if (mismatch.isPresent()) {
        throw new RejectedDirectoryException(Reason.UNSUPPORTED_TOPIC_CONFIG, mismatch.get());
      }
    }
    configs
        .unsupported(image.configs(), overrides)
        .forEach(problem -> LOG.warn("Topic {}: {}", topic, problem));
  }

  /** Only a topic that was enlarged by mistake has partitions beyond the setting, all empty. */
  private void checkRemoteLists(Map<TopicPartition, Path> partitions) throws IOException {
    for (Map.Entry<TopicPartition, Path> one : partitions.entrySet()) {
      if (one.getKey().topic().equals(TierSettings.METADATA_TOPIC)
          && TierSettings.isEnabled(server)
          && one.getKey().partition() >= TierSettings.metadataPartitions(server)) {
        for (String name : disk.list(one.getValue())) {
          if (name.endsWith(SegmentFiles.LOG) && disk.sizeBytes(one.getValue().resolve(name)) > 0) {
            throw new RejectedDirectoryException(
                Reason.UNSUPPORTED_TOPIC_CONFIG,
                "%s lists remote segments, but %s is %d. Set it to the number that the topic was created with."
                    .formatted(
                        one.getKey(),
                        TierSettings.METADATA_PARTITIONS,
                        TierSettings.metadataPartitions(server)));
          }
        }
      }
    }
  }

  /**
   * Old formats come first in a log, so its first batch decides. The CRC distinguishes an old
   * message from corruption that looks like one.
   */
  private void checkMessageFormat(Path partition) throws IOException {
    for (String name : disk.list(partition)) {
      if (SegmentFiles.baseOffset(name, SegmentFiles.LOG).isEmpty()) {
        continue;
      }
      Path file = partition.resolve(name);
      try {
        ByteBuffer header = disk.readFirst(file, RecordBatch.HEADER_BYTES);
        boolean hasHeader = header.remaining() == RecordBatch.HEADER_BYTES;
        byte magic = hasHeader ? header.get(RecordBatch.MAGIC_AT) : RecordBatch.MAGIC;
        if (magic >= 0 && magic < RecordBatch.MAGIC && startsWithOldMessage(file)) {
          throw new RejectedDirectoryException(
              Reason.UNSUPPORTED_MESSAGE_FORMAT,
              "%s starts with records in message format version %d. Only version %d is supported. Use Kafka to copy the records to a new topic, or to delete them."
                  .formatted(file, magic, RecordBatch.MAGIC));
        }
      } catch (NotAFileException reportedWhenThePartitionIsOpened) {
        return;
      }
      return;
    }
  }

  private boolean startsWithOldMessage(Path file) throws IOException {
    try (DiskFile log = disk.openReadOnly(file)) {
      return LegacyBatch.at(log, 0, (int) Math.min(log.sizeBytes(), Integer.MAX_VALUE)) != null;
    }
  }
}
