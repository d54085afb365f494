package io.tidelog.metadata;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.metadata.RejectedDirectoryException.Reason;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.checkpoint.StateFile;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.scan.BatchWalk;
import io.tidelog.storage.scan.CorruptLogException;
import io.tidelog.storage.tools.verify.LostMetadataException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.metadata.FeatureLevelRecord;
import org.apache.kafka.server.common.ApiMessageAndVersion;

/**
 * Access to {@code __cluster_metadata-0}: its snapshots and its segments.
 *
 * @param disk the disk
 * @param path the directory
 */
public record MetadataDirectory(Disk disk, Path path) {
  /** The name of the file in which Kafka keeps the state of its Raft election. */
  public static final String QUORUM_STATE = "quorum-state";

  /** An empty file, from the startup of a controller with an empty log until it may vote. */
  public static final String CATCHING_UP = "catching-up";

  private static final int MAX_QUORUM_STATE_BYTES = 1 << 20;
  private static final Pattern VOTER = Pattern.compile("\"voterId\"\\s*:\\s*(-?[0-9]{1,10})");
  public static final String BOOTSTRAP_FILE = "bootstrap.checkpoint";

  /** The directory of the metadata log inside a data directory; it need not exist. */
  public static MetadataDirectory in(Disk disk, Path dataDirectory) {
    return new MetadataDirectory(disk, dataDirectory.resolve(TopicPartition.METADATA.folderName()));
  }

  Path quorumStateFile() {
    return path.resolve(QUORUM_STATE);
  }

  /** The voters of a static quorum; empty if Kafka never ran here or the log lists the voters. */
  public Set<Integer> readQuorumStateVoters() throws IOException {
    Set<Integer> voters = new TreeSet<>();
    if (disk.exists(quorumStateFile())) {
      ByteBuffer json = new StateFile(disk, quorumStateFile(), MAX_QUORUM_STATE_BYTES).read();
      Matcher matcher = VOTER.matcher(StandardCharsets.UTF_8.decode(json));
      while (matcher.find()) {
        voters.add((int) Long.parseLong(matcher.group(1)));
      }
    }
    return voters;
  }

  /**
   * The first records for a new log, from the {@code bootstrap.checkpoint} that older releases of
   * {@code kafka-storage format} write into the data directory. Empty if there is no such file.
   */
  List<ApiMessageAndVersion> readBootstrapFile() throws IOException {
    Path file = path.resolveSibling(BOOTSTRAP_FILE);
    if (!disk.exists(file)) {
      return List.of();
    }
    MetadataReplay replay = new MetadataReplay();
    try (DiskFile bootstrap = disk.openReadOnly(file)) {
      BatchWalk walk = BatchWalk.scan(bootstrap, 0, size(file));
      while (walk.next()) {
        RecordBatch batch = walk.soundBatch();
        replayBatch(file, batch, () -> replay.addOf(SnapshotName.BOOTSTRAP, batch));
      }
    } catch (CorruptLogException e) {
      throw new RejectedDirectoryException(
          Reason.UNREADABLE_METADATA_LOG,
          "%s is corrupt: %s. Format the directory again, or delete the file."
              .formatted(file, e.getMessage()),
          e);
    }
    return replay.bootstrap();
  }

  /** Durably creates the segment that follows a snapshot. */
  public void createEmptyLog(long offset) throws IOException {
    for (String suffix :
        List.of(SegmentFiles.LOG, SegmentFiles.OFFSET_INDEX, SegmentFiles.TIME_INDEX)) {
      disk.create(SegmentFiles.path(path, offset, suffix)).close();
    }
    disk.syncDirectory(path);
  }

  /** All finished snapshots, the newest last. */
  public List<SnapshotName> snapshots() throws IOException {
    return disk.list(path).stream()
        .flatMap(name -> SnapshotName.parse(name).stream())
        .sorted()
        .toList();
  }

  /** Whether the directory has a segment, even an empty one. A freshly formatted one has none. */
  boolean hasLog() throws IOException {
    return disk.list(path).stream()
        .anyMatch(name -> SegmentFiles.baseOffset(name, SegmentFiles.LOG).isPresent());
  }

  /** Whether the log has any record. Formatting and a failed election leave none. */
  public boolean hasRecords() throws IOException {
    if (!disk.isDirectory(path)) {
      return false;
    }
    for (String name : disk.list(path)) {
      if (name.endsWith(SegmentFiles.LOG) && disk.sizeBytes(path.resolve(name)) > 0) {
        return true;
      }
    }
    return snapshots().stream().anyMatch(snapshot -> snapshot.endOffset() > 0);
  }

  /** The feature levels that {@code kafka-storage format} chose for a new log; may be empty. */
  public Map<String, Short> formattedFeatures() throws IOException {
    MetadataReplay replay = new MetadataReplay();
    if (disk.exists(path.resolve(SnapshotName.BOOTSTRAP.fileName()))) {
      readSnapshot(SnapshotName.BOOTSTRAP, replay);
    }
    Map<String, Short> levels = new HashMap<>();
    for (ApiMessageAndVersion record :
        replay.bootstrap().isEmpty() ? readBootstrapFile() : replay.bootstrap()) {
      if (record.message() instanceof FeatureLevelRecord level) {
        levels.put(level.name(), level.featureLevel());
      }
    }
    return levels;
  }

  /** Files of snapshots that were never finished. */
  List<Path> unfinishedSnapshots() throws IOException {
    return disk.list(path).stream().filter(SnapshotName::isUnfinished).map(path::resolve).toList();
  }

  /**
   * Replays the newest snapshot and the log after it. An invalid batch in the last segment ends the
   * replay, which reports it, because a crash can leave one.
   *
   * @throws LostMetadataException if anything else is missing or corrupt
   * @throws RejectedDirectoryException if a record is not supported
   */
  public MetadataReplay read() throws IOException {
    MetadataReplay replay = new MetadataReplay();
    List<SnapshotName> snapshots = snapshots();
    if (!snapshots.isEmpty()) {
      readSnapshot(snapshots.get(snapshots.size() - 1), replay);
    }
    readLog(replay);
    return replay;
  }

  /**
   * Starts a replay with a snapshot.
   *
   * @throws LostMetadataException if the snapshot is incomplete or corrupt
   */
  public void readSnapshot(SnapshotName name, MetadataReplay replay) throws IOException {
    Path file = path.resolve(name.fileName());
    try (DiskFile snapshot = disk.openReadOnly(file)) {
      BatchWalk walk = BatchWalk.scan(snapshot, 0, size(file));
      boolean isComplete = false;
      while (walk.next()) {
        RecordBatch batch = walk.soundBatch();
        replayBatch(file, batch, () -> replay.addOf(name, batch));
        isComplete = batch.isControl() && batch.baseOffset() > 0;
      }
      if (!isComplete) {
        throw lost(file + " is incomplete: its last batch is not a snapshot footer");
      }
    } catch (CorruptLogException damage) {
      throw lost(damage.getMessage());
    }
  }

  private void readLog(MetadataReplay replay) throws IOException {
    List<Long> bases = segmentsFrom(replay.end());
    if (bases.isEmpty()) {
      return;
    }
    if (bases.get(0) > replay.end()) {
      throw lost(
          "%s starts at offset %d, expected %s"
              .formatted(
                  path,
                  bases.get(0),
                  replay
                      .snapshot()
                      .map(name -> name.endOffset() + ", the end offset of its newest snapshot")
                      .orElse("a snapshot that ends there")));
    }
    long logEnd = bases.get(0);
    for (int i = 0; i < bases.size(); i++) {
      Path file = SegmentFiles.path(path, bases.get(i), SegmentFiles.LOG);
      try {
        logEnd = readSegment(file, bases.get(i), replay);
      } catch (CorruptLogException damage) {
        if (i + 1 < bases.size()) {
          throw lost(damage.getMessage());
        }
        replay.endsWith(damage);
        return;
      }
    }
    if (logEnd < replay.end()) {
      throw lost(
          "%s ends at offset %d, expected at least %d, the end offset of its newest snapshot"
              .formatted(path, logEnd, replay.end()));
    }
  }

  /** The base offsets of the segment that holds this offset and of all later ones. */
  private List<Long> segmentsFrom(long offset) throws IOException {
    List<Long> bases = new ArrayList<>(SegmentFiles.baseOffsets(disk.list(path), SegmentFiles.LOG));
    while (bases.size() > 1 && bases.get(1) <= offset) {
      bases.remove(0);
    }
    return bases;
  }

  /** Replays the batches that follow the snapshot. Returns the offset after the last batch. */
  private long readSegment(Path file, long baseOffset, MetadataReplay replay) throws IOException {
    long end = baseOffset;
    try (DiskFile log = disk.openReadOnly(file)) {
      BatchWalk walk = BatchWalk.scan(log, 0, size(file));
      while (walk.next()) {
        boolean isPastSnapshot = end >= replay.end();
        end = walk.batch().nextOffset();
        if (isPastSnapshot || end > replay.end()) {
          add(file, walk, replay);
        }
      }
    }
    return end;
  }

  private void add(Path file, BatchWalk walk, MetadataReplay replay) throws IOException {
    RecordBatch batch = walk.soundBatch();
    if (batch.baseOffset() != replay.end()) {
      throw new CorruptLogException(
          file,
          walk.position(),
          "found offset %d, expected %d".formatted(batch.baseOffset(), replay.end()));
    }
    replayBatch(file, batch, () -> replay.add(batch));
  }

  /**
   * Runs the replay of one valid batch.
   *
   * @throws RejectedDirectoryException if the batch holds unsupported records
   */
  public static void replayBatch(Path file, RecordBatch batch, Runnable adding)
      throws RejectedDirectoryException {
    try {
      adding.run();
    } catch (RuntimeException e) {
      throw new RejectedDirectoryException(
          Reason.UNSUPPORTED_METADATA,
          "%s: the batch at offset %d holds metadata that this version does not support: %s. Start the version that wrote it, or restore the directory from a backup."
              .formatted(file, batch.baseOffset(), innermost(e).getMessage()),
          e);
    }
  }

  /** Kafka wraps the useful message in generic exceptions. */
  private static Throwable innermost(Throwable e) {
    Throwable cause = e;
    while (cause.getCause() != null) {
      cause = cause.getCause();
    }
    return cause;
  }

  private int size(Path file) throws IOException {
    long bytes = disk.sizeBytes(file);
    if (bytes > Integer.MAX_VALUE) {
      throw lost("%s has %d bytes, expected at most %d".formatted(file, bytes, Integer.MAX_VALUE));
    }
    return (int) bytes;
  }

  private LostMetadataException lost(String found) {
    return new LostMetadataException(path, found);
  }
}
