package io.tidelog.tiered.inspect;

import io.tidelog.config.ServerSettings;
import io.tidelog.config.TierSettings;
import io.tidelog.disk.Disk;
import io.tidelog.metadata.Ids;
import io.tidelog.objectstore.ObjectStore;
import io.tidelog.storage.checkpoint.EpochEntry;
import io.tidelog.storage.checkpoint.LeaderEpochCheckpoint;
import io.tidelog.storage.checkpoint.PartitionFolder;
import io.tidelog.storage.checkpoint.PartitionMetadata;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.recovery.HeardStart;
import io.tidelog.storage.recovery.LogStartOffsetResolver;
import io.tidelog.storage.recovery.PartitionDirectory;
import io.tidelog.storage.recovery.TieredStart;
import io.tidelog.storage.tools.verify.TopicCatalog;
import io.tidelog.tiered.layout.StorageManagers;
import io.tidelog.tiered.metadata.MetadataRecords;
import io.tidelog.tiered.metadata.RemoteSegment;
import io.tidelog.tiered.metadata.RemoteSegments;
import io.tidelog.tiered.metadata.SegmentCatalog;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager;

/** A remote store, and the data directories that say what is in it. For one thread. */
public final class RemoteTier implements Closeable {
  private final Disk disk;
  private final RemoteStorageManager manager;
  private final List<Path> dataDirectories;
  private final Optional<TopicCatalog> topics;
  private final int metadataPartitions;
  private StoredMetadata metadata;

  /**
   * What the store has of the offsets between a replica's log start offset and its first segment.
   *
   * @param segments those that a broker would read, by start offset
   * @param missing the offsets that none has
   */
  record Prefix(NavigableMap<Long, RemoteSegment> segments, List<OffsetRange> missing) {}

  /**
   * @param settings a broker's
   * @param dataDirectories of one or several nodes
   * @param topics empty if none of them has a readable metadata log
   * @throws IllegalArgumentException if the settings name no valid store
   */
  public RemoteTier(
      Disk disk,
      Map<String, String> settings,
      List<Path> dataDirectories,
      Optional<TopicCatalog> topics) {
    this.disk = disk;
    this.dataDirectories = List.copyOf(dataDirectories);
    this.topics = topics;
    int configured = TierSettings.metadataPartitions(new ServerSettings(settings));
    this.metadataPartitions =
        settings.containsKey(TierSettings.METADATA_PARTITIONS)
            ? configured
            : topics
                .flatMap(catalog -> catalog.find(MetadataRecords.TOPIC))
                .map(TopicCatalog.TopicFacts::partitions)
                .orElse(configured);
    this.metadata = new StoredMetadata(disk, this.dataDirectories, metadataPartitions);
    this.manager = StorageManagers.open(settings, disk);
  }

  Disk disk() {
    return disk;
  }

  public RemoteStorageManager manager() {
    return manager;
  }

  List<Path> dataDirectories() {
    return dataDirectories;
  }

  Optional<TopicCatalog> topics() {
    return topics;
  }

  StoredMetadata metadata() {
    return metadata;
  }

  /** The newest finished segment of each partition that the data directories list. */
  public List<RemoteLogSegmentMetadata> newestSegments() throws IOException {
    List<RemoteSegments> all = new ArrayList<>();
    for (int index = 0; index < metadataPartitions; index++) {
      metadata.catalog(index).ifPresent(catalog -> all.addAll(catalog.all()));
    }
    return RemoteSegments.newestOf(all);
  }

  /** Forgets what was read, because a running broker may have written more. */
  void rereadMetadata() {
    metadata = new StoredMetadata(disk, dataDirectories, metadataPartitions);
  }

  /** The store's location; for a plugin, a description. */
  public String location() {
    return StorageManagers.storeOf(manager).map(ObjectStore::location).orElse("the plugin's store");
  }

  /** A read-only disk on which a partition directory also has the segments that are only remote. */
  public Disk withRemoteSegments(Path partitionDirectory) throws IOException {
    RemoteSegments segments = segmentsOf(partitionDirectory);
    return new RemoteDisk(
        disk, manager, partitionDirectory, prefix(partitionDirectory, segments).segments());
  }

  /**
   * @throws IOException if none of the data directories has the metadata of this partition
   */
  public RemoteSegments segmentsOf(Path partitionDirectory) throws IOException {
    TopicIdPartition partition = idOf(partitionDirectory);
    int index = metadata.indexOf(partition);
    Optional<SegmentCatalog> catalog = metadata.catalog(index);
    if (catalog.isEmpty()) {
      throw new IOException(
          "%s-%d lists the remote segments of %s, but it is not in %s; run the command on a node that has both"
              .formatted(
                  MetadataRecords.TOPIC, index, partition.topicPartition(), dataDirectories));
    }
    return catalog.get().of(partition);
  }

  TopicIdPartition idOf(Path partitionDirectory) throws IOException {
    TopicPartition partition = partitionOf(partitionDirectory);
    String idFile = partitionDirectory.resolve(PartitionMetadata.FILE_NAME).toString();
    return new TopicIdPartition(
        Ids.uuid(
            new PartitionMetadata(disk, partitionDirectory)
                .read()
                .orElseThrow(() -> new NoSuchFileException(idFile))),
        partition.partition(),
        partition.topic());
  }

  private static TopicPartition partitionOf(Path directory) throws IOException {
    return PartitionFolder.parse(
            String.valueOf(directory.toAbsolutePath().normalize().getFileName()))
        .map(PartitionFolder::partition)
        .orElseThrow(() -> new IOException(directory + " is not a partition directory"));
  }

  /** Follows the replica's own leader epochs, so segments of another history are left out. */
  Prefix prefix(Path partitionDirectory, RemoteSegments remote) throws IOException {
    PartitionDirectory files = PartitionDirectory.list(disk, partitionDirectory);
    HeardStart heard = LogStartOffsetResolver.resolve(files, partitionOf(partitionDirectory));
    NavigableMap<Long, Integer> epochs = new TreeMap<>();
    for (EpochEntry entry : new LeaderEpochCheckpoint(disk, partitionDirectory).read()) {
      epochs.put(entry.startOffset(), entry.epoch());
    }
    Prefix prefix = new Prefix(new TreeMap<>(), new ArrayList<>());
    // The checkpoint of the log start offset is written later than a deletion.
    long offset = Math.max(TieredStart.of(heard), remote.deletedBelow());
    while (offset < heard.firstLog()) {
      long at = offset;
      long epochEnd = Optional.ofNullable(epochs.higherKey(at)).orElse(heard.firstLog());
      Map.Entry<Long, Integer> epoch = epochs.floorEntry(at);
      Optional<RemoteSegment> found =
          epoch == null
              ? remote.firstFrom(at, segment -> segment.startOffset() <= at)
              : remote.find(epoch.getValue(), at);
      if (found.isPresent()) {
        prefix.segments.put(found.get().startOffset(), found.get());
        offset = Math.min(found.get().endOffset() + 1, epochEnd);
      } else {
        long next =
            remote
                .firstFrom(at, segment -> segment.startOffset() > at)
                .map(RemoteSegment::startOffset)
                .orElse(epochEnd);
        offset = Math.min(Math.min(next, epochEnd), heard.firstLog());
        prefix.missing.add(new OffsetRange(at, offset));
      }
    }
    return prefix;
  }

  @Override
  public void close() throws IOException {
    manager.close();
  }
}
