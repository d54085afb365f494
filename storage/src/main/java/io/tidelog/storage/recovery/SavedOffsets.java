package io.tidelog.storage.recovery;

import io.tidelog.disk.Disk;
import io.tidelog.storage.checkpoint.CleanShutdownMarker;
import io.tidelog.storage.checkpoint.OffsetCheckpoint;
import io.tidelog.storage.checkpoint.OffsetCheckpoint.Kind;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.ids.TopicPartition;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * The readable offset checkpoints of a data directory. Startup, {@code verify} and {@code repair}
 * share this view.
 */
public final class SavedOffsets {
  private final Map<Kind, Map<TopicPartition, Long>> offsets = new EnumMap<>(Kind.class);
  private final Set<TopicPartition> inferred = new TreeSet<>();
  private final boolean hasRecoveryPoints;
  private final boolean isClean;
  private final long unsaidStart;

  /** Notified of each unreadable checkpoint. */
  @FunctionalInterface
  public interface Damage {
    void met(Kind kind, IOException unreadable) throws IOException;
  }

  private SavedOffsets(Disk disk, Path directory, Damage damage) throws IOException {
    this.isClean = new CleanShutdownMarker(disk, directory).exists();
    for (Kind kind : Kind.values()) {
      try {
        offsets.put(kind, read(kind, disk, directory));
      } catch (IOException unreadable) {
        damage.met(kind, unreadable);
      }
    }
    this.hasRecoveryPoints = offsets.containsKey(Kind.RECOVERY_POINT);
    if (isClean) {
      inferRecoveryPoints(disk, directory);
    }
    this.unsaidStart = areStartsWhole(disk, directory) ? 0 : KnownState.UNKNOWN;
  }

  /** Reads the checkpoints of a data directory. */
  public static SavedOffsets read(Disk disk, Path directory, Damage damage) throws IOException {
    return new SavedOffsets(disk, directory, damage);
  }

  /** The cleaner checkpoint beside a partition directory; no entries if it is unreadable. */
  static Map<TopicPartition, Long> cleanerOffsets(Disk disk, Path partitionDirectory) {
    try {
      Path directory = partitionDirectory.toAbsolutePath().getParent();
      return new OffsetCheckpoint(disk, directory, Kind.CLEANER).read();
    } catch (IOException reportedByTheCleaner) {
      return Map.of();
    }
  }

  /** After a clean shutdown, a high watermark that shows a loss replaces a lost recovery point. */
  private void inferRecoveryPoints(Disk disk, Path directory) {
    Map<TopicPartition, Long> recoveryPoints = new HashMap<>(of(Kind.RECOVERY_POINT));
    of(Kind.HIGH_WATERMARK)
        .forEach((partition, highWatermark) -> {
          if (!recoveryPoints.containsKey(partition)
              && hasLostTail(disk, directory.resolve(partition.folderName()), highWatermark)) {
            recoveryPoints.put(partition, highWatermark);
            inferred.add(partition);
          }
        });
    if (!inferred.isEmpty()) {
      offsets.put(Kind.RECOVERY_POINT, recoveryPoints);
    }
  }

  /**
   * One checkpoint alone may be wrong. A clean shutdown also writes a producer snapshot at the log
   * end offset, and its name must confirm the high watermark.
   */
  private static boolean hasLostTail(Disk disk, Path folder, long highWatermark) {
    if (highWatermark <= 0
        || !disk.exists(SegmentFiles.path(folder, highWatermark, SegmentFiles.SNAPSHOT))) {
      return false;
    }
    try {
      PartitionDirectory files = PartitionDirectory.list(disk, folder);
      return !files.logs().isEmpty()
          && files.scan(files.logs().last()).nextOffset() < highWatermark;
    } catch (IOException reportedWhenTheLogIsRead) {
      return false;
    }
  }

  /**
   * Where a log ended at a clean shutdown. That is its recovery point, unless the last batch and a
   * producer snapshot agree on a later end.
   *
   * @param nextOffset the offset after the last batch, according to its header
   */
  public static long endAtShutdown(Disk disk, Path folder, long recoveryPoint, long nextOffset) {
    return disk.exists(SegmentFiles.path(folder, nextOffset, SegmentFiles.SNAPSHOT))
        ? Math.max(recoveryPoint, nextOffset)
        : recoveryPoint;
  }

  /** The partitions whose recovery point was taken from the high watermark checkpoint. */
  public Set<TopicPartition> withInferredRecoveryPoint() {
    return Collections.unmodifiableSet(inferred);
  }

  /** Kafka leaves the files empty if it crashes soon after its first startup. */
  private Map<TopicPartition, Long> read(Kind kind, Disk disk, Path directory) throws IOException {
    OffsetCheckpoint checkpoint = new OffsetCheckpoint(disk, directory, kind);
    if (isClean && kind != Kind.CLEANER) {
      checkpoint.requireWritten();
    }
    return checkpoint.read();
  }

  /** An entry for an absent partition may be the corrupt entry of one that is present. */
  private boolean areStartsWhole(Disk disk, Path directory) throws IOException {
    Path file = directory.resolve(Kind.LOG_START.fileName());
    return has(Kind.LOG_START)
        && disk.exists(file)
        && disk.sizeBytes(file) > 0
        && of(Kind.LOG_START).keySet().stream()
            .allMatch(partition -> disk.isDirectory(directory.resolve(partition.folderName())));
  }

  /** Whether a clean shutdown wrote the checkpoints, and the recovery points are readable. */
  public boolean isOfCleanStop() {
    return isClean && has(Kind.RECOVERY_POINT);
  }

  /** Whether a checkpoint could be read. */
  public boolean has(Kind kind) {
    return kind == Kind.RECOVERY_POINT ? hasRecoveryPoints : offsets.containsKey(kind);
  }

  /** The entries of a checkpoint, none if it is unreadable, plus inferred recovery points. */
  public Map<TopicPartition, Long> of(Kind kind) {
    return offsets.getOrDefault(kind, Map.of());
  }

  /** The partitions that have a recovery point or a log start offset, which is saved sooner. */
  public Set<TopicPartition> partitions() {
    Set<TopicPartition> named = new TreeSet<>(of(Kind.RECOVERY_POINT).keySet());
    named.addAll(of(Kind.LOG_START).keySet());
    return named;
  }

  /**
   * Whether a reader of the files must allow for gaps from compaction. Nothing shows the history of
   * a partition that the checkpoints do not list, such as one that was copied alone.
   */
  public boolean mayHaveGaps(TopicPartition partition, boolean compacts) {
    return RecoveryRules.mayHaveGaps(partition, compacts, of(Kind.CLEANER))
        || !(of(Kind.RECOVERY_POINT).containsKey(partition)
            || of(Kind.LOG_START).containsKey(partition));
  }

  /**
   * A partition's state. A high watermark without a recovery point is ignored, because it may
   * belong to a deleted partition of the same name.
   */
  public KnownState of(TopicPartition partition) {
    Map<TopicPartition, Long> recoveryPoints = of(Kind.RECOVERY_POINT);
    return new KnownState(
        isOfCleanStop() ? KnownState.Stop.CLEAN : KnownState.Stop.UNCLEAN,
        recoveryPoints.getOrDefault(partition, 0L),
        recoveryPoints.containsKey(partition)
            ? of(Kind.HIGH_WATERMARK).getOrDefault(partition, KnownState.UNKNOWN)
            : KnownState.UNKNOWN,
        of(Kind.LOG_START).getOrDefault(partition, unsaidStart));
  }
}
