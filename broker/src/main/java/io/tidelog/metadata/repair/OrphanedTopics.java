package io.tidelog.metadata.repair;

import io.tidelog.config.ConfigLookup;
import io.tidelog.config.ServerSettings;
import io.tidelog.config.TierSettings;
import io.tidelog.disk.Disk;
import io.tidelog.metadata.Ids;
import io.tidelog.metadata.MetadataRecords;
import io.tidelog.metadata.MetadataReplay;
import io.tidelog.metadata.NodeIdentity;
import io.tidelog.storage.checkpoint.EpochEntry;
import io.tidelog.storage.checkpoint.LeaderEpochCheckpoint;
import io.tidelog.storage.checkpoint.MalformedFileException;
import io.tidelog.storage.checkpoint.OffsetCheckpoint;
import io.tidelog.storage.checkpoint.PartitionFolder;
import io.tidelog.storage.checkpoint.PartitionMetadata;
import io.tidelog.storage.checkpoint.TieredMarker;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.recovery.LogStartOffsetResolver;
import io.tidelog.storage.recovery.PartitionDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.server.common.ApiMessageAndVersion;

/**
 * Recreates the records of topics and partitions that are on disk but not in the metadata. The
 * partition directories give their names, ids and counts. Their configs are lost, so they get
 * configs that retain every record.
 */
final class OrphanedTopics {
  private static final ServerSettings DEFAULTS = new ServerSettings(Map.of());
  private static final Map<String, String> KEEP_ALL =
      Map.of("cleanup.policy", "delete", "retention.ms", "-1", "retention.bytes", "-1");
  private static final Map<String, String> COMPACTED_NEVER_AGAIN =
      Map.of("cleanup.policy", "compact", "min.compaction.lag.ms", "" + Long.MAX_VALUE);

  private final Disk disk;
  private final NodeIdentity node;
  private final RandomGenerator random;
  private final Map<String, NavigableMap<Integer, Path>> partitionDirectories = new TreeMap<>();
  private final Set<String> compacted = new HashSet<>();
  private final List<ApiMessageAndVersion> records = new ArrayList<>();
  private final List<String> created = new ArrayList<>();

  /**
   * @param node the node whose data directories are scanned
   * @param random generates an id for a topic whose directories have none
   */
  OrphanedTopics(Disk disk, NodeIdentity node, RandomGenerator random) throws IOException {
    this.disk = disk;
    this.node = node;
    this.random = random;
    for (Path directory : node.directoryIds().keySet()) {
      PartitionFolder.live(disk, directory).forEach(this::add);
      OffsetCheckpoint cleaner =
          new OffsetCheckpoint(disk, directory, OffsetCheckpoint.Kind.CLEANER);
      if (cleaner.exists()) {
        cleaner.readSound(partition -> true).keySet().forEach(one -> compacted.add(one.topic()));
      }
    }
    partitionDirectories.remove(TopicPartition.METADATA.topic());
  }

  private void add(TopicPartition partition, Path path) {
    partitionDirectories
        .computeIfAbsent(partition.topic(), topic -> new TreeMap<>())
        .put(partition.partition(), path);
  }

  /**
   * Determines what the metadata lacks.
   *
   * @param image the salvaged image
   * @param salvaged the replay that produced it
   */
  void compareWith(MetadataImage image, MetadataReplay salvaged) throws IOException {
    for (String topic : partitionDirectories.keySet()) {
      Optional<Uuid> id = idOf(partitionDirectories.get(topic).values());
      TopicImage known = image.topics().getTopic(topic);
      boolean isAnother = known != null && id.isPresent() && !id.get().equals(known.id());
      if (id.filter(salvaged.deleted()::contains).isPresent()
          || (isAnother && salvaged.lost().isEmpty())) {
        continue; // The next startup deletes or renames it.
      }
      if (isAnother) {
        records.add(MetadataRecords.removeTopic(known.id()));
      }
      if (known == null || isAnother) {
        create(topic, id.orElseGet(() -> Ids.next(random)), image);
      } else {
        addPartitions(
            known.id(), known.partitions().size(), partitionDirectories.get(topic), image);
      }
      Map<String, String> saved = image.configs().configMapForResource(ConfigLookup.topic(topic));
      if ((known == null || isAnother || !ConfigLookup.isTiered(saved))
          && hasRemoteRecords(topic)) {
        records.add(MetadataRecords.topicConfig(topic, "remote.storage.enable", "true"));
      }
    }
  }

  /**
   * Without its flag, startup would raise the topic's log start offsets above its remote records.
   */
  private boolean hasRemoteRecords(String topic) throws IOException {
    if (partitionDirectories.get(topic).values().stream()
        .anyMatch(path -> new TieredMarker(disk, path).exists())) {
      return true;
    }
    // Kafka writes no marker.
    if (!partitionDirectories.containsKey(TierSettings.METADATA_TOPIC)
        || compacted.contains(topic)
        || Topic.isInternal(topic)
        || topic.equals(TierSettings.METADATA_TOPIC)) {
      return false;
    }
    for (Map.Entry<Integer, Path> partition : partitionDirectories.get(topic).entrySet()) {
      PartitionDirectory files = PartitionDirectory.list(disk, partition.getValue());
      if (LogStartOffsetResolver.resolve(files, new TopicPartition(topic, partition.getKey()))
          .lacksLogs()) {
        return true;
      }
    }
    return false;
  }

  /** The topic id that most of the partition directories have. */
  private Optional<Uuid> idOf(Collection<Path> partitions) throws IOException {
    Map<Uuid, Integer> votes = new HashMap<>();
    for (Path path : partitions) {
      try {
        new PartitionMetadata(disk, path)
            .read()
            .ifPresent(id -> votes.merge(Ids.uuid(id), 1, Integer::sum));
      } catch (MalformedFileException reportedElsewhere) {
        // The other partitions supply the id, or all get a new one.
      }
    }
    return votes.entrySet().stream().max(Map.Entry.comparingByValue()).map(Map.Entry::getKey);
  }

  private void create(String name, Uuid id, MetadataImage image) throws IOException {
    created.add(name);
    records.add(MetadataRecords.topic(name, id));
    addPartitions(id, 0, partitionDirectories.get(name), image);
    configsOf(name)
        .forEach((config, value) -> records.add(MetadataRecords.topicConfig(name, config, value)));
  }

  private Map<String, String> configsOf(String topic) {
    return switch (topic) {
      case Topic.GROUP_METADATA_TOPIC_NAME -> DEFAULTS.offsetsTopicConfigs();
      case Topic.TRANSACTION_STATE_TOPIC_NAME -> DEFAULTS.transactionsTopicConfigs();
      case Topic.SHARE_GROUP_STATE_TOPIC_NAME -> DEFAULTS.shareStateTopicConfigs();
      default -> compacted.contains(topic) ? COMPACTED_NEVER_AGAIN : KEEP_ALL;
    };
  }

  private void addPartitions(
      Uuid topic, int from, NavigableMap<Integer, Path> partitions, MetadataImage image)
      throws IOException {

    for (int index = from; index <= partitions.lastKey(); index++) {
      int leaderEpoch = partitions.containsKey(index) ? epochOf(partitions.get(index)) : 0;
      records.add(MetadataRecords.partition(image, node, topic, index, leaderEpoch));
    }
  }

  /** The latest leader epoch in a partition's log. The next leader must not have a lower one. */
  private int epochOf(Path path) throws IOException {
    try {
      List<EpochEntry> epochs = new LeaderEpochCheckpoint(disk, path).read();
      return epochs.isEmpty() ? 0 : epochs.get(epochs.size() - 1).epoch();
    } catch (MalformedFileException foundAgainInTheBatches) {
      return 0;
    }
  }

  /** The records that the metadata lacks. */
  List<ApiMessageAndVersion> records() {
    return records;
  }

  /** The recreated topics, whose configs are lost. */
  List<String> created() {
    return created;
  }
}
