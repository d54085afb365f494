package io.tidelog.metadata.repair;

import io.tidelog.checkpoint.EpochEntry;
import io.tidelog.checkpoint.LeaderEpochCheckpoint;
import io.tidelog.checkpoint.MalformedFileException;
import io.tidelog.checkpoint.OffsetCheckpoint;
import io.tidelog.checkpoint.PartitionFolder;
import io.tidelog.checkpoint.PartitionMetadata;
import io.tidelog.checkpoint.TopicPartition;
import io.tidelog.config.ServerSettings;
import io.tidelog.disk.Disk;
import io.tidelog.metadata.Ids;
import io.tidelog.metadata.MetadataRecords;
import io.tidelog.metadata.MetadataReplay;
import io.tidelog.metadata.NodeIdentity;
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
 * Topics and partitions that lie in the data directories and that the metadata have lost, as
 * records for these. The folders tell names, ids and numbers. Configs nobody knows any more: a
 * topic gets such as keep every record.
 */
final class FoundTopics {
  private static final ServerSettings DEFAULTS = new ServerSettings(Map.of());
  private static final Map<String, String> KEEP_ALL =
      Map.of("cleanup.policy", "delete", "retention.ms", "-1", "retention.bytes", "-1");
  private static final Map<String, String> COMPACTED_NEVER_AGAIN =
      Map.of("cleanup.policy", "compact", "min.compaction.lag.ms", "" + Long.MAX_VALUE);

  private final Disk disk;
  private final NodeIdentity node;
  private final RandomGenerator random;
  private final Map<String, NavigableMap<Integer, Path>> folders = new TreeMap<>();
  private final Set<String> compacted = new HashSet<>();
  private final List<ApiMessageAndVersion> records = new ArrayList<>();
  private final List<String> created = new ArrayList<>();

  /**
   * @param node whose data directories are looked through
   * @param random gives an id to a topic of which no folder tells one
   */
  FoundTopics(Disk disk, NodeIdentity node, RandomGenerator random) throws IOException {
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
    folders.remove(TopicPartition.METADATA.topic());
  }

  private void add(TopicPartition partition, Path folder) {
    folders
        .computeIfAbsent(partition.topic(), topic -> new TreeMap<>())
        .put(partition.partition(), folder);
  }

  /**
   * Finds out what metadata lack.
   *
   * @param image what they add up to
   * @param left where it comes from
   */
  void compareWith(MetadataImage image, MetadataReplay left) throws IOException {
    for (String topic : folders.keySet()) {
      Optional<Uuid> id = idOf(folders.get(topic).values());
      TopicImage known = image.topics().getTopic(topic);
      boolean isAnother = known != null && id.isPresent() && !id.get().equals(known.id());
      if (id.filter(left.deleted()::contains).isPresent() || (isAnother && left.lost().isEmpty())) {
        continue; // the next start goes on to delete it, or puts it aside
      }
      if (isAnother) {
        records.add(MetadataRecords.removeTopic(known.id()));
      }
      if (known == null || isAnother) {
        create(topic, id.orElseGet(() -> Ids.next(random)), image);
      } else {
        addPartitions(known.id(), known.partitions().size(), folders.get(topic), image);
      }
    }
  }

  /** What most of its folders say. */
  private Optional<Uuid> idOf(Collection<Path> partitions) throws IOException {
    Map<Uuid, Integer> votes = new HashMap<>();
    for (Path folder : partitions) {
      try {
        new PartitionMetadata(disk, folder)
            .read()
            .ifPresent(id -> votes.merge(Ids.uuid(id), 1, Integer::sum));
      } catch (MalformedFileException toldOtherwise) {
        // The others tell, or a new id is written to all.
      }
    }
    return votes.entrySet().stream().max(Map.Entry.comparingByValue()).map(Map.Entry::getKey);
  }

  private void create(String name, Uuid id, MetadataImage image) throws IOException {
    created.add(name);
    records.add(MetadataRecords.topic(name, id));
    addPartitions(id, 0, folders.get(name), image);
    configsOf(name)
        .forEach((config, value) -> records.add(MetadataRecords.topicConfig(name, config, value)));
  }

  private Map<String, String> configsOf(String topic) {
    return switch (topic) {
      case Topic.GROUP_METADATA_TOPIC_NAME -> DEFAULTS.offsetsTopicConfigs();
      case Topic.TRANSACTION_STATE_TOPIC_NAME -> DEFAULTS.transactionsTopicConfigs();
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

  /** The newest leader epoch of a partition's log: no later leader may have a lower one. */
  private int epochOf(Path folder) throws IOException {
    try {
      List<EpochEntry> epochs = new LeaderEpochCheckpoint(disk, folder).read();
      return epochs.isEmpty() ? 0 : epochs.get(epochs.size() - 1).epoch();
    } catch (MalformedFileException foundAgainInTheBatches) {
      return 0;
    }
  }

  /** What the metadata lack. */
  List<ApiMessageAndVersion> records() {
    return records;
  }

  /** The topics that they lack, whose configs are lost. */
  List<String> created() {
    return created;
  }
}
