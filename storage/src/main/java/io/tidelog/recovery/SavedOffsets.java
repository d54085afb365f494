package io.tidelog.recovery;

import io.tidelog.checkpoint.CleanShutdownMarker;
import io.tidelog.checkpoint.OffsetCheckpoint;
import io.tidelog.checkpoint.OffsetCheckpoint.Kind;
import io.tidelog.checkpoint.TopicPartition;
import io.tidelog.disk.Disk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * What the checkpoints of a data directory say, as far as they can be read: the same for a start, a
 * check and a repair.
 */
public final class SavedOffsets {
  private final Map<Kind, Map<TopicPartition, Long>> offsets = new EnumMap<>(Kind.class);
  private final boolean isClean;
  private final long unsaidStart;

  /** Gets to know which checkpoint cannot be read. */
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
    this.unsaidStart = areStartsWhole(disk, directory) ? 0 : KnownState.UNKNOWN;
  }

  /** Reads them. */
  public static SavedOffsets read(Disk disk, Path directory, Damage damage) throws IOException {
    return new SavedOffsets(disk, directory, damage);
  }

  /** A young Kafka leaves them empty at a crash. */
  private Map<TopicPartition, Long> read(Kind kind, Disk disk, Path directory) throws IOException {
    OffsetCheckpoint checkpoint = new OffsetCheckpoint(disk, directory, kind);
    if (isClean && kind != Kind.CLEANER) {
      checkpoint.requireWritten();
    }
    return checkpoint.read();
  }

  /** A line of a partition that is not here may be a damaged one of a partition that is. */
  private boolean areStartsWhole(Disk disk, Path directory) throws IOException {
    Path file = directory.resolve(Kind.LOG_START.fileName());
    return has(Kind.LOG_START)
        && disk.exists(file)
        && disk.sizeBytes(file) > 0
        && of(Kind.LOG_START).keySet().stream()
            .allMatch(partition -> disk.isDirectory(directory.resolve(partition.folderName())));
  }

  /** Whether a clean stop wrote them, and they tell how far each log was on disk then. */
  public boolean isOfCleanStop() {
    return isClean && has(Kind.RECOVERY_POINT);
  }

  /** Whether a checkpoint could be read. */
  public boolean has(Kind kind) {
    return offsets.containsKey(kind);
  }

  /** All that a checkpoint says, nothing if it cannot be read. */
  public Map<TopicPartition, Long> of(Kind kind) {
    return offsets.getOrDefault(kind, Map.of());
  }

  /** The partitions that have a recovery point or a start, which is saved sooner. */
  public Set<TopicPartition> partitions() {
    Set<TopicPartition> named = new TreeSet<>(of(Kind.RECOVERY_POINT).keySet());
    named.addAll(of(Kind.LOG_START).keySet());
    return named;
  }

  /** What they say of a partition; an old high watermark may be that of one that was deleted. */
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
