package io.tidelog.console.backend;

import io.tidelog.config.ConfigLookup;
import io.tidelog.disk.Disk;
import io.tidelog.metadata.MetadataDirectory;
import io.tidelog.metadata.RetentionHold;
import io.tidelog.storage.checkpoint.MetaProperties;
import io.tidelog.storage.checkpoint.OffsetCheckpoint.Kind;
import io.tidelog.storage.checkpoint.PartitionFolder;
import io.tidelog.storage.checkpoint.SnapshotMarker;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.recovery.RecoveryRules;
import io.tidelog.storage.recovery.SavedOffsets;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;

/**
 * What data directories held when they were listed. The partition directories define the topics;
 * the metadata log adds their ids and configs. Partitions are read on first use.
 *
 * @param image empty if there is no readable metadata log
 */
record DirectoryListing(
    Identity identity,
    Optional<MetadataImage> image,
    ConfigLookup configs,
    Map<String, TopicData> topics) {

  static DirectoryListing read(Disk disk, List<Path> directories) throws IOException {
    List<String> warnings = new ArrayList<>();
    Optional<MetaProperties> meta = readMeta(disk, directories.get(0), warnings);
    Optional<MetadataImage> image = readImage(disk, directories, warnings);
    Map<String, String> served = RetentionHold.lastServed(disk, directories).apply(Map.of());
    ConfigLookup configs = new ConfigLookup(served, meta.map(MetaProperties::nodeId).orElse(0));
    MetadataImage known = image.orElse(MetadataImage.EMPTY);

    Map<String, LogSettings> settings = new HashMap<>();
    Map<String, TreeMap<Integer, PartitionData>> partitions = new HashMap<>();
    for (Path directory : directories) {
      new SnapshotMarker(disk, directory).requireAbsent();
      SavedOffsets saved = SavedOffsets.read(disk, directory, (kind, why) -> {});
      PartitionFolder.live(disk, directory)
          .forEach((id, path) -> {
            LogSettings ofTopic =
                settings.computeIfAbsent(id.topic(), topic -> settings(configs, known, topic));
            // Without the metadata log, nothing shows the cleanup policy.
            boolean mayHaveGaps =
                known.topics().getTopic(id.topic()) == null
                    || RecoveryRules.mayHaveGaps(id, ofTopic.compacts(), saved.of(Kind.CLEANER));
            partitions
                .computeIfAbsent(id.topic(), unused -> new TreeMap<>())
                .put(
                    id.partition(),
                    new FilePartition(disk, id, path, saved.of(id), ofTopic, mayHaveGaps));
          });
    }
    // Its records hold passwords and SCRAM credentials.
    partitions.remove(TopicPartition.METADATA.topic());

    Map<String, TopicData> topics = new TreeMap<>();
    partitions.forEach((name, byIndex) -> {
      TopicImage topic = known.topics().getTopic(name);
      topics.put(
          name,
          new TopicData(
              name,
              topic == null ? null : topic.id().toString(),
              Topic.isInternal(name),
              List.copyOf(byIndex.values())));
    });
    Identity identity =
        new Identity(
            meta.map(MetaProperties::clusterId).orElse(null),
            meta.map(MetaProperties::nodeId).orElse(null),
            List.copyOf(warnings));
    return new DirectoryListing(identity, image, configs, topics);
  }

  private static Optional<MetaProperties> readMeta(
      Disk disk, Path directory, List<String> warnings) {
    try {
      return MetaProperties.read(disk, directory);
    } catch (IOException unreadable) {
      warnings.add("The cluster id is unknown: " + unreadable.getMessage());
      return Optional.empty();
    }
  }

  private static Optional<MetadataImage> readImage(
      Disk disk, List<Path> directories, List<String> warnings) {
    for (Path directory : directories) {
      MetadataDirectory metadata = MetadataDirectory.in(disk, directory);
      if (disk.isDirectory(metadata.path())) {
        try {
          return Optional.of(metadata.read().image());
        } catch (IOException unreadable) {
          warnings.add(
              "Topic ids and configs are unknown, because the metadata log cannot be read: "
                  + unreadable.getMessage());
          return Optional.empty();
        }
      }
    }
    warnings.add("Topic ids and configs are unknown, because the directory has no metadata log.");
    return Optional.empty();
  }

  private static LogSettings settings(ConfigLookup configs, MetadataImage image, String topic) {
    return configs.logSettings(
        image.configs(), image.configs().configMapForResource(ConfigLookup.topic(topic)));
  }
}
