package io.tidelog.library;

import io.tidelog.disk.Disk;
import io.tidelog.disk.GuardedBy;
import io.tidelog.disk.ReadOnlyDisk;
import io.tidelog.storage.checkpoint.OffsetCheckpoint;
import io.tidelog.storage.checkpoint.OffsetCheckpoint.Kind;
import io.tidelog.storage.checkpoint.PartitionFolder;
import io.tidelog.storage.checkpoint.StoredOptions.Option;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.journal.LeftJournal;
import io.tidelog.storage.readonly.ReadOnlyPartition;
import io.tidelog.storage.recovery.RecoveryRules;
import io.tidelog.storage.recovery.SavedOffsets;
import io.tidelog.storage.segment.KeptIndexes;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A {@link LogDirectory} as it was at one moment, without a lock or a thread. Thread-safe. */
@NullMarked
final class ReadOnlyDirectory implements Directory {
  private static final String POLICY = "cleanup.policy";

  private final Path path;
  private final String why;
  private final Disk disk;
  private final SavedOffsets saved;
  private final Map<TopicPartition, Boolean> compacted = new ConcurrentHashMap<>();
  private final Map<TopicPartition, Boolean> compactedOnly = new ConcurrentHashMap<>();
  private final SortedMap<TopicPartition, Log> logs = new TreeMap<>();
  private final Encoders encoders = new Encoders();
  private final KeptIndexes indexes =
      new KeptIndexes(failure ->
          System.getLogger(LogDirectory.class.getName()).log(System.Logger.Level.WARNING, failure));
  private volatile boolean isClosed;

  /** By topic. Null until a gap or a missing start needs them. */
  @GuardedBy("this")
  private @Nullable Map<String, Map<String, String>> topicConfigs;

  /**
   * @param why a sentence fragment for those who try to write
   */
  ReadOnlyDirectory(Disk anyDisk, Path path, Isolation isolation, String why) throws IOException {
    this.path = path;
    this.why = why;
    this.disk = new ReadOnlyDisk(anyDisk);
    Handover.requireWhole(disk, path);
    if (!SegmentFiles.baseOffsets(disk.list(path), SegmentFiles.LOG).isEmpty()) {
      throw new IOException(
          path + " is the directory of one partition. Open the directory above it.");
    }
    LeftJournal.in(disk, path).requireNothingMissing();
    // The leader epochs also have the log start offsets.
    this.saved = SavedOffsets.read(disk, path, (kind, unreadable) -> {});
    for (Map.Entry<TopicPartition, Path> entry : PartitionFolder.live(disk, path).entrySet()) {
      TopicPartition name = entry.getKey();
      if (!name.equals(TopicPartition.METADATA)) {
        ReadOnlyPartition.list(disk, entry.getValue(), name, saved.of(name), indexes)
            .map(partition -> new FileSource(partition, isolation, this))
            .ifPresent(source -> logs.put(name, new Log(source, this::rejectWrite)));
      }
    }
  }

  @Override
  public Optional<Log> find(String name, int partition) {
    requireOpen();
    return Optional.ofNullable(logs.get(new TopicPartition(name, partition)));
  }

  @Override
  public List<Log> logs() {
    requireOpen();
    return logs.values().stream().filter(log -> !log.name().startsWith(INTERNAL_PREFIX)).toList();
  }

  @Override
  public Log create(TopicPartition name) throws IOException {
    throw new IOException(
        "%s has no partition %s, and cannot create it: %s.".formatted(path, name, why));
  }

  @Override
  public WritableDirectory writable() {
    throw readOnly();
  }

  private WritableLog rejectWrite() {
    throw readOnly();
  }

  private IllegalStateException readOnly() {
    return new IllegalStateException(
        "Cannot write, use cursors or take a snapshot in %s: %s.".formatted(path, why));
  }

  /** Whether compaction can explain a gap. The first call may scan the metadata log. */
  boolean mayBeCompacted(FileSource log) {
    TopicPartition name = log.name();
    return saved.mayHaveGaps(name, /* compacts= */ false)
        || compacted.computeIfAbsent(name, unknown -> mayBeCompactedByNow(log));
  }

  /** Kafka adds the checkpoint's entry only after a compaction, and followers copy gaps. */
  private boolean mayBeCompactedByNow(FileSource log) {
    try {
      boolean compacts = log.options().has(Option.COMPACTED) || policyOf(log).compacts();
      return RecoveryRules.mayHaveGaps(
          log.name(), compacts, new OffsetCheckpoint(disk, path, Kind.CLEANER).read());
    } catch (IOException | IllegalArgumentException unreadable) {
      return true;
    }
  }

  /** Whether the oldest records of a log may be live, so that no retention explains their lack. */
  boolean compactsOnly(FileSource log) {
    return compactedOnly.computeIfAbsent(
        log.name(),
        _ -> {
          try {
            return policyOf(log).compactsOnly();
          } catch (IOException | IllegalArgumentException unreadable) {
            return true;
          }
        });
  }

  /** Settings with the topic's own {@code cleanup.policy}, or else that of the log's options. */
  private LogSettings policyOf(FileSource log) throws IOException {
    String policy =
        topicConfigs().getOrDefault(log.name().topic(), log.options().topicConfigs()).get(POLICY);
    return policy == null ? LogSettings.DEFAULTS : LogSettings.of(Map.of(POLICY, policy));
  }

  private synchronized Map<String, Map<String, String>> topicConfigs() throws IOException {
    if (topicConfigs == null) {
      topicConfigs = BrokerMetadata.scan(disk, path).topicConfigs();
    }
    return topicConfigs;
  }

  Encoders encoders() {
    return encoders;
  }

  void requireOpen() {
    if (isClosed) {
      throw new IllegalStateException(path + " is closed.");
    }
  }

  @Override
  public void close() {
    isClosed = true;
    indexes.close();
    encoders.close();
  }
}
