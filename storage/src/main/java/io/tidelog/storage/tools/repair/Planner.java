package io.tidelog.storage.tools.repair;

import io.tidelog.disk.Disk;
import io.tidelog.storage.checkpoint.MetaProperties;
import io.tidelog.storage.checkpoint.OffsetCheckpoint.Kind;
import io.tidelog.storage.checkpoint.PartitionFolder;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.OffsetRanges;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.recovery.HeardStart;
import io.tidelog.storage.recovery.RecoveryRules;
import io.tidelog.storage.recovery.SavedOffsets;
import io.tidelog.storage.tools.verify.Finding;
import io.tidelog.storage.tools.verify.FindingKind;
import io.tidelog.storage.tools.verify.JournalCheck;
import io.tidelog.storage.tools.verify.Severity;
import io.tidelog.storage.tools.verify.TieredLogs;
import io.tidelog.storage.tools.verify.TopicCatalog;
import io.tidelog.storage.tools.verify.UnfinishedSnapshot;
import io.tidelog.storage.tools.verify.Verifier;
import io.tidelog.storage.tools.verify.VerifyOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** Verifies a directory and turns the findings into the steps of one round. */
final class Planner {
  private static final Set<FindingKind> OF_TOPIC_ID =
      EnumSet.of(
          FindingKind.TOPIC_ID_UNREADABLE,
          FindingKind.TOPIC_ID_MISSING,
          FindingKind.TOPIC_ID_WRONG);

  private final Disk disk;
  private final Path directory;
  private final VerifyOptions options;
  private final MetadataRepair metadata;
  private final InstantSource clock;
  private final Set<Path> assumedIndexes = new HashSet<>();
  private List<String> previousRound = List.of();
  private Optional<TopicCatalog> topics = Optional.empty();

  Planner(
      Disk disk,
      Path directory,
      VerifyOptions options,
      Optional<MetadataRenewal> renewal,
      InstantSource clock) {
    this.clock = clock;
    this.disk = disk;
    this.directory = directory;
    this.options = options;
    this.metadata = new MetadataRepair(renewal);
  }

  /** Ignores findings about a segment's indexes from now on, as if they had been rebuilt. */
  void assumeIndexed(Path log) {
    long base =
        SegmentFiles.baseOffset(log.getFileName().toString(), SegmentFiles.LOG).orElseThrow();
    assumedIndexes.add(SegmentFiles.path(log.getParent(), base, SegmentFiles.OFFSET_INDEX));
    assumedIndexes.add(SegmentFiles.path(log.getParent(), base, SegmentFiles.TIME_INDEX));
  }

  /** The steps that can run now; if there are none, the findings that remain. */
  Repair.Plan nextRound() throws IOException {
    Optional<Finding> unfinished = UnfinishedSnapshot.in(disk, directory);
    if (unfinished.isPresent()) { // No step can supply what was never copied.
      return new Repair.Plan(List.of(), List.of(unfinished.get()));
    }
    List<Finding> unknown = UnreadableFiles.checkpointsIn(disk, directory);
    if (!unknown.isEmpty()) {
      return new Repair.Plan(List.of(), unknown);
    }
    topics = topics();
    Map<TopicPartition, Target> targets = targets();
    Optional<JournalCheck> journal;
    try {
      journal = JournalCheck.of(disk, directory);
    } catch (IOException unreadable) { // Any step might change bytes that its entries continue.
      return new Repair.Plan(List.of(), List.of(JournalCheck.unreadable(directory, unreadable)));
    }
    if (journal.isPresent()) {
      return new Repair.Plan(
          new JournalRepair(disk, directory, clock).steps(journal.get(), targets), List.of());
    }
    List<Finding> findings;
    try {
      findings = new ArrayList<>(Verifier.verify(disk, directory, options).findings());
    } catch (IOException unreadable) {
      return new Repair.Plan(List.of(), filesBehind(unreadable, targets.values()));
    }
    findings.removeIf(finding -> assumedIndexes.contains(finding.file()));
    List<Finding> beyond = new ArrayList<>();
    Set<TopicPartition> readable = new TreeSet<>(targets.keySet());
    for (Target target : targets.values()) {
      List<Finding> unreadable = UnreadableFiles.in(target, findings);
      if (!unreadable.isEmpty()) {
        beyond.addAll(unreadable);
        readable.remove(target.partition());
        findings.removeIf(finding -> isOf(target, finding)); // the unreadable file may cause them
      }
    }
    List<RepairStep> steps = new ArrayList<>();
    Checkpoints checkpoints = Checkpoints.read(disk, directory, targets, readable);
    TopicIdRepair topicIds = new TopicIdRepair(targets.values(), topics);
    for (TopicPartition partition : readable) {
      Target target = targets.get(partition);
      List<Finding> own = findings.stream().filter(finding -> isOf(target, finding)).toList();
      List<RepairStep> usual =
          new PartitionRepair(target, checkpoints, own, mayHaveGaps(target, checkpoints), clock)
              .steps();
      steps.addAll(
          partition.equals(TopicPartition.METADATA)
              ? metadata.steps(target, usual, findings)
              : withAllLost(usual, target, checkpoints));
      if (own.stream().anyMatch(finding -> OF_TOPIC_ID.contains(finding.kind()))) {
        topicIds.of(target).ifPresent(steps::add);
      }
    }
    steps.addAll(missingFolders(findings, checkpoints));
    boolean areLogsValid = steps.isEmpty();
    if (areLogsValid) {
      steps.addAll(checkpoints.steps(findings));
      // Without that checkpoint, only the leader epochs show missing first segments; the rewritten
      // checkpoint hides them.
      for (TopicPartition partition : readable) {
        Target target = targets.get(partition);
        if (!checkpoints.hasLogStartOffsets()
            && !partition.equals(TopicPartition.METADATA)
            && checkpoints.logStart(target).lacksLogs()) {
          new LogStartRepair(target, checkpoints).step().ifPresent(steps::add);
        }
      }
    }
    for (Finding finding : findings) {
      if (finding.kind() == FindingKind.LEFTOVER
          && directory.equals(finding.file().getParent())
          && !disk.isDirectory(finding.file())) {
        steps.add(leftover(finding.file()));
      }
    }
    List<String> round =
        steps.stream().map(step -> step.file() + " " + step.lost() + " " + step.does()).toList();
    if (round.equals(previousRound)) {
      steps.clear(); // they did not help, so report their findings instead
    }
    previousRound = round;
    findings.stream()
        .filter(finding -> finding.severity().compareTo(Severity.WARNING) >= 0)
        .forEach(beyond::add);
    return new Repair.Plan(steps, steps.isEmpty() ? beyond : List.of());
  }

  private List<RepairStep> missingFolders(List<Finding> findings, Checkpoints checkpoints)
      throws IOException {
    List<RepairStep> steps = new ArrayList<>();
    for (Finding finding : findings) {
      if (finding.kind() == FindingKind.FOLDER_MISSING) {
        steps.add(folder(finding.file(), checkpoints));
      } else if (finding.kind() == FindingKind.METADATA_LOST
          && directory.equals(finding.file().getParent())
          && !MetaProperties.isInCluster(disk, directory)
          && !disk.exists(finding.file())) {
        steps.add(MetadataRepair.folder(disk, finding.file(), checkpoints));
      }
    }
    return steps;
  }

  private List<RepairStep> withAllLost(
      List<RepairStep> steps, Target target, Checkpoints checkpoints) throws IOException {
    List<RepairStep> all =
        mayHaveGaps(target, checkpoints)
            ? steps
            : new StartupTruncation(target, checkpoints).addTo(steps);
    return all.isEmpty() ? all : withoutDeleted(all, checkpoints.logStart(target));
  }

  private boolean mayHaveGaps(Target target, Checkpoints checkpoints) {
    boolean compacts = compacts(topics, target.partition()).orElse(false);
    return RecoveryRules.mayHaveGaps(target.partition(), compacts, checkpoints.cleanerOffsets());
  }

  /** See {@link Repair#possiblyCompacted}. */
  Set<Path> possiblyCompacted() throws IOException {
    Optional<TopicCatalog> known = topics();
    Map<TopicPartition, Long> cleaned =
        SavedOffsets.read(disk, directory, (kind, reportedByVerify) -> {}).of(Kind.CLEANER);
    Set<Path> folders = new HashSet<>();
    PartitionFolder.live(disk, directory)
        .forEach((partition, folder) -> {
          boolean compacts = compacts(known, partition).orElse(true);
          if (!partition.equals(TopicPartition.METADATA)
              && RecoveryRules.mayHaveGaps(partition, compacts, cleaned)) {
            folders.add(folder);
          }
        });
    return folders;
  }

  /** Empty if the metadata is unreadable, or does not have the topic. */
  private static Optional<Boolean> compacts(
      Optional<TopicCatalog> known, TopicPartition partition) {
    return known
        .flatMap(catalog -> catalog.find(partition.topic()))
        .map(topic -> topic.cleanup() == TopicCatalog.Cleanup.COMPACT);
  }

  /** Records below an undisputed log start offset were deleted, so no step loses them. */
  private static List<RepairStep> withoutDeleted(List<RepairStep> steps, HeardStart start) {
    if (start.ruling() != HeardStart.Ruling.AGREED || start.saved() <= 0) {
      return steps;
    }
    List<OffsetRange> deleted = List.of(new OffsetRange(0, start.saved()));
    List<RepairStep> clipped = new ArrayList<>();
    for (RepairStep step : steps) {
      List<OffsetRange> lost = new ArrayList<>();
      step.lost().forEach(range -> lost.addAll(OffsetRanges.of(List.of(range)).minus(deleted)));
      // The log start offset rises when a single node loses its first segments.
      boolean notesLoss =
          step.kind() == RepairStep.Kind.NOTE_LOSS && start.firstLog() == start.saved();
      clipped.add(notesLoss ? step : step.withLost(lost));
    }
    return clipped;
  }

  private Optional<TopicCatalog> topics() {
    try {
      return options.topics().read(disk, List.of(directory));
    } catch (IOException reportedByVerify) {
      return Optional.empty();
    }
  }

  /** The files that made verification fail. */
  private static List<Finding> filesBehind(IOException unreadable, Collection<Target> targets)
      throws IOException {
    List<Finding> files = new ArrayList<>();
    for (Target target : targets) {
      files.addAll(UnreadableFiles.in(target, List.of()));
    }
    if (files.isEmpty()) {
      throw unreadable;
    }
    return files;
  }

  /** Recreates a missing partition directory with an empty segment at its last known offset. */
  private RepairStep folder(Path missing, Checkpoints checkpoints) {
    TopicPartition partition =
        PartitionFolder.parse(missing.getFileName().toString()).orElseThrow().partition();
    Target target = target(partition, missing);
    return new DerivedFilesRepair(target).continueAfter(checkpoints.missing(partition));
  }

  private RepairStep leftover(Path file) {
    return RepairStep.of(
        RepairStep.Kind.REMOVE_LEFTOVER,
        file,
        PartitionRepair.DELETE_LEFTOVER,
        quarantine -> {
          if (disk.exists(file)) { // a step before this one may have removed it
            quarantine.keep(file);
            disk.delete(file);
            disk.syncDirectory(directory);
          }
        });
  }

  private static boolean isOf(Target target, Finding finding) {
    return finding.file().equals(target.folder())
        || target.folder().equals(finding.file().getParent());
  }

  private Map<TopicPartition, Target> targets() throws IOException {
    Map<TopicPartition, Target> targets = new TreeMap<>();
    PartitionFolder.live(disk, directory)
        .forEach((partition, folder) -> targets.put(partition, target(partition, folder)));
    return targets;
  }

  private Target target(TopicPartition partition, Path folder) {
    boolean isTiered = TieredLogs.isTiered(disk, folder, partition.topic(), topics);
    return new Target(disk, partition, folder, intervalOf(partition), isTiered);
  }

  private int intervalOf(TopicPartition partition) {
    return topics
        .flatMap(catalog -> catalog.find(partition.topic()))
        .map(TopicCatalog.TopicFacts::indexIntervalBytes)
        .orElse(LogSettings.DEFAULTS.indexIntervalBytes());
  }
}
