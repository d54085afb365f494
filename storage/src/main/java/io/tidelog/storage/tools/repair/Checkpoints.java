package io.tidelog.storage.tools.repair;

import io.tidelog.disk.Disk;
import io.tidelog.storage.checkpoint.CleanShutdownMarker;
import io.tidelog.storage.checkpoint.MalformedFileException;
import io.tidelog.storage.checkpoint.MetaProperties;
import io.tidelog.storage.checkpoint.OffsetCheckpoint;
import io.tidelog.storage.checkpoint.OffsetCheckpoint.Kind;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.recovery.HeardStart;
import io.tidelog.storage.recovery.KnownState;
import io.tidelog.storage.recovery.LogStartOffsetResolver;
import io.tidelog.storage.recovery.SavedOffsets;
import io.tidelog.storage.recovery.TieredStart;
import io.tidelog.storage.tools.verify.Finding;
import io.tidelog.storage.tools.verify.FindingKind;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Reads and rewrites the offset checkpoints of a data directory. */
final class Checkpoints {
  private static final Set<FindingKind> UNREADABLE =
      EnumSet.of(
          FindingKind.RECOVERY_POINTS_UNREADABLE,
          FindingKind.STARTS_UNREADABLE,
          FindingKind.CHECKPOINT_UNREADABLE);
  private static final Set<FindingKind> WRONG_LINE =
      EnumSet.of(
          FindingKind.RECOVERY_POINT_WRONG,
          FindingKind.OFFSET_PAST_END,
          FindingKind.CHECKPOINT_MISNAMED);

  private final Disk disk;
  private final Path directory;
  private final Map<TopicPartition, Target> partitions;
  private final Map<Kind, Map<TopicPartition, Long>> offsets = new EnumMap<>(Kind.class);
  private final Set<TopicPartition> readable;
  private final SavedOffsets saved;
  private final boolean hasReplicas;

  private Checkpoints(
      Disk disk,
      Path directory,
      Map<TopicPartition, Target> partitions,
      Set<TopicPartition> readable)
      throws IOException {
    this.readable = readable;
    this.disk = disk;
    this.directory = directory;
    this.partitions = partitions;
    this.hasReplicas = MetaProperties.isInCluster(disk, directory);
    this.saved = SavedOffsets.read(disk, directory, (kind, reportedByVerify) -> {});
  }

  /**
   * Reads the checkpoints, skipping what is unreadable.
   *
   * @param partitions the partitions in the directory
   * @param readable those whose logs can be read; the entries of the others stay unchanged
   */
  static Checkpoints read(
      Disk disk,
      Path directory,
      Map<TopicPartition, Target> partitions,
      Set<TopicPartition> readable)
      throws IOException {
    Checkpoints checkpoints = new Checkpoints(disk, directory, partitions, readable);
    for (Kind kind : Kind.values()) {
      checkpoints.offsets.put(kind, checkpoints.readLines(kind));
    }
    checkpoints
        .saved
        .withInferredRecoveryPoint()
        .forEach(partition ->
            checkpoints.planRecoveryPoint(
                partition, checkpoints.saved.of(partition).recoveryPoint()));
    return checkpoints;
  }

  private Path file(Kind kind) {
    return directory.resolve(kind.fileName());
  }

  private Map<TopicPartition, Long> readLines(Kind kind) throws IOException {
    OffsetCheckpoint checkpoint = new OffsetCheckpoint(disk, directory, kind);
    try {
      return checkpoint.read();
    } catch (MalformedFileException damaged) {
      return checkpoint.readSound(partitions::containsKey);
    }
  }

  /** Whether a clean shutdown wrote them. */
  boolean isCleanShutdown() {
    return new CleanShutdownMarker(disk, directory).exists();
  }

  /** Whether the logs are replicas. Only a leader knows how far those are committed. */
  boolean hasReplicas() {
    return hasReplicas;
  }

  /** A partition's offset in a checkpoint; 0 if it has no entry. */
  long offset(Kind kind, TopicPartition partition) {
    return offsets.get(kind).getOrDefault(partition, 0L);
  }

  /** Whether a clean shutdown recorded where a log ended. */
  boolean hasLogEnd(TopicPartition partition) {
    return offsets.get(Kind.RECOVERY_POINT).containsKey(partition) && isCleanShutdown();
  }

  /** The entries of the cleaner checkpoint, as startup reads them. */
  Map<TopicPartition, Long> cleanerOffsets() {
    return saved.of(Kind.CLEANER);
  }

  /** The log start offset that startup would choose. */
  HeardStart logStart(Target target) throws IOException {
    return LogStartOffsetResolver.resolve(target.files(), saved.of(target.partition()));
  }

  /** The offsets that a partition had before its directory went missing. */
  OffsetRange missing(TopicPartition partition) {
    KnownState known = saved.of(partition);
    return new OffsetRange(Math.max(0, known.start()), known.reached());
  }

  /** Whether the log start offset checkpoint is readable. */
  boolean hasLogStartOffsets() {
    return saved.has(Kind.LOG_START);
  }

  /** Records a recovery point that a step of the plan will save. */
  void planRecoveryPoint(TopicPartition partition, long offset) {
    Map<TopicPartition, Long> lines = new TreeMap<>(offsets.get(Kind.RECOVERY_POINT));
    lines.put(partition, offset);
    offsets.put(Kind.RECOVERY_POINT, lines);
  }

  /** Writes one entry and keeps all other readable entries. */
  void save(Kind kind, TopicPartition partition, long offset, Quarantine quarantine)
      throws IOException {
    quarantine.keep(file(kind));
    Map<TopicPartition, Long> lines = new TreeMap<>(readLines(kind));
    lines.put(partition, offset);
    new OffsetCheckpoint(disk, directory, kind).write(lines);
  }

  /** A step for each checkpoint that is corrupt or has a wrong entry. */
  List<RepairStep> steps(List<Finding> findings) {
    List<RepairStep> steps = new ArrayList<>();
    for (Kind kind : Kind.values()) {
      boolean isWrong =
          findings.stream()
              .anyMatch(finding ->
                  finding.file().equals(file(kind))
                      && (UNREADABLE.contains(finding.kind())
                          || WRONG_LINE.contains(finding.kind())));
      if (isWrong) {
        steps.add(
            RepairStep.of(
                RepairStep.Kind.REWRITE_CHECKPOINT,
                file(kind),
                "rewrite the checkpoint " + what(kind),
                quarantine -> rewrite(kind, quarantine)));
      }
    }
    return steps;
  }

  private String what(Kind kind) {
    return switch (kind) {
      case RECOVERY_POINT ->
          isCleanShutdown()
              ? "with the log end offsets"
              : "without entries, so that the next startup recovers all segments";
      case LOG_START ->
          "with the log start offsets that startup would choose; deleted records may reappear";
      case HIGH_WATERMARK ->
          hasReplicas
              ? "without its invalid entries; those replicas get the high watermark from the leader"
              : "and replace invalid entries with the log end offset";
      case CLEANER ->
          "and reset or remove its invalid entries; those partitions are compacted again";
    };
  }

  private void rewrite(Kind kind, Quarantine quarantine) throws IOException {
    quarantine.keep(file(kind));
    Map<TopicPartition, Long> lines = new TreeMap<>();
    for (Map.Entry<TopicPartition, Target> entry : partitions.entrySet()) {
      Long line = line(kind, entry.getKey(), entry.getValue());
      if (line != null) {
        lines.put(entry.getKey(), line);
      }
    }
    new OffsetCheckpoint(disk, directory, kind).write(lines);
  }

  private Long line(Kind kind, TopicPartition partition, Target target) throws IOException {
    Long known = offsets.get(kind).get(partition);
    if (!readable.contains(partition)) {
      return known;
    }
    long end = target.end();
    return switch (kind) {
      case RECOVERY_POINT -> isCleanShutdown() ? (Long) end : null;
      case HIGH_WATERMARK ->
          known != null && known <= end ? known : hasReplicas ? null : (Long) end;
      case LOG_START ->
          target.isTiered() ? TieredStart.of(logStart(target)) : logStart(target).start();
      // The entry stays, because it shows that compaction may have left gaps.
      case CLEANER -> known == null || known <= end ? known : (Long) logStart(target).start();
    };
  }
}
