package io.tidelog.metadata.repair;

import io.tidelog.checkpoint.MetaProperties;
import io.tidelog.checkpoint.PartitionFolder;
import io.tidelog.checkpoint.TopicPartition;
import io.tidelog.config.ConfigLookup;
import io.tidelog.config.ServerSettings;
import io.tidelog.disk.Disk;
import io.tidelog.log.LogSettings;
import io.tidelog.metadata.MetadataDirectory;
import io.tidelog.metadata.MetadataLoader;
import io.tidelog.metadata.MetadataReplay;
import io.tidelog.verify.TopicCatalog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.image.ConfigurationsImage;
import org.apache.kafka.image.MetadataImage;

/**
 * The configs that the metadata log of a directory holds, for tools that look at its files. Nothing
 * is changed, and a broker may be at work there.
 */
public final class SavedConfigs {
  private final MetadataImage image;
  private final Set<Uuid> deleted;
  private final int nodeId;

  private SavedConfigs(MetadataImage image, Set<Uuid> deleted, int nodeId) {
    this.image = image;
    this.deleted = deleted;
    this.nodeId = nodeId;
  }

  /**
   * Those of a data directory.
   *
   * @return empty if it has no metadata log
   * @throws IOException if that cannot be read or understood
   */
  public static Optional<SavedConfigs> read(Disk disk, Path dataDirectory) throws IOException {
    MetadataDirectory folder =
        new MetadataDirectory(disk, dataDirectory.resolve(TopicPartition.METADATA.folderName()));
    if (!disk.isDirectory(folder.path())) {
      return Optional.empty();
    }
    return Optional.of(of(disk, dataDirectory, folder.read()));
  }

  private static SavedConfigs of(Disk disk, Path dataDirectory, MetadataReplay replay)
      throws IOException {
    int nodeId = MetaProperties.read(disk, dataDirectory).map(MetaProperties::nodeId).orElse(0);
    return new SavedConfigs(replay.image(), replay.deleted(), nodeId);
  }

  /**
   * What the metadata log in one of these data directories says of topics.
   *
   * @return empty if none has one
   * @throws io.tidelog.verify.LostMetadataException if some of it is gone
   * @throws IOException if it cannot be read or understood
   */
  public static Optional<TopicCatalog> topics(Disk disk, List<Path> directories)
      throws IOException {
    Map<TopicPartition, Path> folders = new TreeMap<>();
    for (Path directory : directories) {
      folders.putAll(PartitionFolder.live(disk, directory));
    }
    Path metadata = folders.remove(TopicPartition.METADATA);
    if (metadata == null) {
      MetadataLoader.requireNoneNoted(disk, directories);
      return Optional.empty();
    }
    MetadataReplay replay = MetadataLoader.read(disk, metadata, folders.values());
    return Optional.of(of(disk, metadata.getParent(), replay).catalog());
  }

  /** No configs at all. */
  public static SavedConfigs none() {
    return new SavedConfigs(MetadataImage.EMPTY, Set.of(), 0);
  }

  /** What the same metadata log says of topics. */
  public TopicCatalog catalog() {
    return new SavedTopics(image, deleted, this);
  }

  /**
   * The engine's settings for a topic.
   *
   * @param serverSettings what is set for the server at its start, by server-level name
   * @param whatIf values that go before all others, by topic-level name
   * @throws IllegalArgumentException if the engine does not allow a value
   */
  public LogSettings of(
      String topic, Map<String, String> serverSettings, Map<String, String> whatIf) {
    if (topic.equals(TopicPartition.METADATA.topic())) {
      return new ServerSettings(serverSettings).metadataLog();
    }
    ConfigurationsImage configs = image.configs();
    Map<String, String> own =
        new TreeMap<>(configs.configMapForResource(ConfigLookup.topic(topic)));
    own.putAll(whatIf);
    return new ConfigLookup(serverSettings, nodeId).logSettings(configs, own);
  }
}
