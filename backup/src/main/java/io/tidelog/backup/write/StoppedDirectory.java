package io.tidelog.backup.write;

import io.tidelog.backup.format.Archive;
import io.tidelog.backup.format.LogId;
import io.tidelog.backup.format.MetadataCopy;
import io.tidelog.backup.format.Point;
import io.tidelog.backup.format.SecretBox;
import io.tidelog.config.BackupSettings;
import io.tidelog.config.ServerSettings;
import io.tidelog.disk.Disk;
import io.tidelog.metadata.IdentityFiles;
import io.tidelog.metadata.Ids;
import io.tidelog.metadata.MetadataDirectory;
import io.tidelog.metadata.NodeIdentity;
import io.tidelog.metadata.StartupValidator;
import io.tidelog.replica.Partition;
import io.tidelog.replica.SoleReplica;
import io.tidelog.storage.checkpoint.PendingTopics;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.journal.LeftJournal;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.runtime.Scheduler;
import io.tidelog.storage.store.LogStore;
import io.tidelog.storage.store.StoreEvents;
import io.tidelog.storage.store.StoreSettings;
import io.tidelog.storage.store.Surroundings;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.SplittableRandom;
import org.apache.kafka.image.MetadataImage;

/** The data directories of a stopped single node of Tidelog or Kafka. */
public final class StoppedDirectory implements Source {
  private final NodeIdentity node;
  private final MetadataImage image;
  private final Map<LogId, Partition> partitions = new LinkedHashMap<>();
  private final LocalReader reader = new LocalReader();

  private StoppedDirectory(Disk disk, LogStore store) throws IOException {
    for (Path directory : store.directories()) {
      if (store.find(TopicPartition.METADATA).isEmpty()
          || !new PendingTopics(disk, directory).read().isEmpty()) {
        throw new IOException(
            directory
                + " is no data directory of a broker, or has logs of the library that no broker has served yet");
      }
    }
    node = IdentityFiles.read(disk, store.directories(), OptionalInt.empty()).orElseThrow();
    image = imageOf(disk, store);
    for (LogId id : Source.logsOf(image)) {
      PartitionLog log =
          store
              .find(id.partition())
              .filter(
                  found -> found.topicId().equals(Ids.topicId(id.topicId())) && !found.isClosed())
              .orElseThrow(() ->
                  new IOException(
                      "The directory of " + id + " is missing or unreadable. Run tidelog verify."));
      if (log.settings().isTiered()) {
        throw new IOException(
            "Topic " + id.topic() + " is tiered, so only a running broker can back it up");
      }
      int epoch =
          Math.max(
              log.latestEpoch(), image.topics().getPartition(id.topicId(), id.index()).leaderEpoch);
      partitions.put(id, new SoleReplica(id.index(), node.nodeId(), epoch, log));
    }
  }

  /**
   * Writes one restore point, and deletes nothing.
   *
   * @param disk recovery writes to it, so it should keep changes in memory
   * @param events gets what recovery finds
   */
  public static Point backUp(
      Disk disk,
      List<Path> directories,
      ServerSettings settings,
      Archive archive,
      InstantSource clock,
      StoreEvents events)
      throws IOException {
    for (Path directory : directories) {
      LeftJournal.in(disk, directory).requireReplayable();
    }
    try (LogStore store = open(disk, directories, settings, false, clock, events)) {
      StoppedDirectory source = new StoppedDirectory(disk, store);
      if (!MetadataCopy.of(source.image).secret().isEmpty()
          && SecretBox.of(settings.explicit()).isEmpty()
          && !settings.flag(BackupSettings.WITHOUT_SECRETS)) {
        throw new IOException(
            "The node has SCRAM users, delegation tokens or dynamic TLS or SASL configs. Set %s to back them up, or %s=true to leave them out."
                .formatted(BackupSettings.SECRETS_KEY, BackupSettings.WITHOUT_SECRETS));
      }
      Backup backup = new Backup(archive, source, settings, disk, clock);
      backup.writePoint();
      return backup.newest().orElseThrow();
    }
  }

  /**
   * @param heals whether reads wait at lost offsets
   */
  static LogStore open(
      Disk disk,
      List<Path> directories,
      ServerSettings settings,
      boolean heals,
      InstantSource clock,
      StoreEvents events)
      throws IOException {
    StartupValidator validator = new StartupValidator(disk, directories, settings);
    StoreSettings logs =
        StoreSettings.of(validator.admit(OptionalInt.empty()), 1, 1, 1, 2)
            .withTopicIds(validator.topicIds())
            .withCopies((name, log) -> heals && BackupAgent.copies(name.topic()));
    return LogStore.open(
        directories,
        logs,
        new Surroundings(disk, clock, new SplittableRandom(), new NoBackground(), events));
  }

  static MetadataImage imageOf(Disk disk, LogStore store) throws IOException {
    PartitionLog log =
        store
            .find(TopicPartition.METADATA)
            .orElseThrow(() -> new IOException(store.directories() + " has no metadata log"));
    return new MetadataDirectory(disk, log.directory()).read().image();
  }

  /** Retention and compaction must not run. */
  private static final class NoBackground implements Scheduler.Driven {
    @Override
    public void execute(Runnable work) {}

    @Override
    public void after(long delayMs, Runnable work) {}

    @Override
    public void every(long periodMs, Runnable work) {}

    @Override
    public void close() {}
  }

  @Override
  public NodeIdentity node() {
    return node;
  }

  @Override
  public MetadataImage image() {
    return image;
  }

  @Override
  public Point.Kind kind() {
    return Point.Kind.STOPPED_NODE;
  }

  @Override
  public Cut cut() {
    return new Cut(
        image,
        partitions.entrySet().stream()
            .map(one -> Source.Log.of(one.getKey(), node.nodeId(), one.getValue()))
            .toList());
  }

  @Override
  public ByteBuffer read(Source.Log log, long offset, int maxBytes) throws IOException {
    return reader.read(partitions.get(log.id()), offset, maxBytes);
  }
}
