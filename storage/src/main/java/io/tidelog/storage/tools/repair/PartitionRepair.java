package io.tidelog.storage.tools.repair;

import io.tidelog.storage.checkpoint.OffsetCheckpoint.Kind;
import io.tidelog.storage.checkpoint.StoredCursors;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.recovery.PartitionDirectory;
import io.tidelog.storage.recovery.SegmentScan;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.tools.repair.RepairStep.Work;
import io.tidelog.storage.tools.verify.Finding;
import io.tidelog.storage.tools.verify.FindingKind;
import io.tidelog.storage.tools.verify.Severity;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Turns the findings in one partition directory into the steps of one round. */
final class PartitionRepair {
  static final String DELETE_LEFTOVER = "delete the file, which an interrupted operation left";

  private static final Set<FindingKind> OF_LOG =
      EnumSet.of(
          FindingKind.BATCH_DAMAGED,
          FindingKind.UNSYNCED_DAMAGE,
          FindingKind.UNSOUND_TAIL,
          FindingKind.TORN_TAIL,
          FindingKind.BASE_OFFSET_WRONG,
          FindingKind.LOG_EXCHANGED,
          FindingKind.OFFSETS_OVERLAP);
  private static final Set<FindingKind> OF_GAP =
      EnumSet.of(FindingKind.OFFSETS_MISSING, FindingKind.UNSYNCED_DAMAGE, FindingKind.OFFSET_GAP);
  private static final Set<FindingKind> OF_LOSS =
      EnumSet.of(FindingKind.OFFSETS_MISSING, FindingKind.UNSYNCED_DAMAGE);
  private static final Set<FindingKind> OF_INDEX =
      EnumSet.of(
          FindingKind.INDEX_MISSING,
          FindingKind.INDEX_EMPTY,
          FindingKind.INDEX_WRONG,
          FindingKind.TIME_INDEX_WRONG,
          FindingKind.TIME_INDEX_INCOMPLETE);
  private static final Set<FindingKind> OF_EPOCHS =
      EnumSet.of(FindingKind.EPOCHS_UNREADABLE, FindingKind.EPOCHS_WRONG);
  private static final Set<FindingKind> OF_SNAPSHOT =
      EnumSet.of(
          FindingKind.SNAPSHOT_DAMAGED, FindingKind.SNAPSHOT_WRONG, FindingKind.SNAPSHOT_MISSING);

  private static final Set<RepairStep.Kind> MOVING_ABORTS =
      EnumSet.of(RepairStep.Kind.CUT_TAIL, RepairStep.Kind.BRACKET, RepairStep.Kind.REMOVE_LOG);

  private final Target target;
  private final Checkpoints checkpoints;
  private final DerivedFilesRepair derived;
  private final Set<FindingKind> kinds = EnumSet.noneOf(FindingKind.class);
  private final List<Finding> findings;
  private final boolean mayHaveGaps;
  private final InstantSource clock;
  private final List<RepairStep> steps = new ArrayList<>();

  /**
   * @param findings the findings about the partition's files
   * @param mayHaveGaps whether compaction may have removed offsets
   */
  PartitionRepair(
      Target target,
      Checkpoints checkpoints,
      List<Finding> findings,
      boolean mayHaveGaps,
      InstantSource clock) {
    this.mayHaveGaps = mayHaveGaps;
    this.clock = clock;
    this.target = target;
    this.checkpoints = checkpoints;
    this.derived = new DerivedFilesRepair(target);
    this.findings = findings;
    findings.forEach(finding -> kinds.add(finding.kind()));
  }

  private boolean has(Set<FindingKind> some) {
    return kinds.stream().anyMatch(some::contains);
  }

  /** The steps in order. Derived files wait for a round in which the segments need no step. */
  List<RepairStep> steps() throws IOException {
    List<RepairStep> planned = plan();
    boolean hasCursors = target.disk().exists(target.folder().resolve(StoredCursors.FILE_NAME));
    if (!mayHaveGaps || !hasCursors || planned.stream().anyMatch(PartitionRepair::notesLoss)) {
      return planned;
    }
    // A cursor reports the offsets that it misses.
    Optional<RepairStep> first = new LostOffsetsRepair(target, clock).stepBefore(planned);
    return Stream.concat(first.stream(), planned.stream()).toList();
  }

  private static boolean notesLoss(RepairStep step) {
    return step.kind() == RepairStep.Kind.NOTE_LOSS;
  }

  private List<RepairStep> plan() throws IOException {
    SwapRepair swap = new SwapRepair(target);
    if (swap.isNeeded()) {
      return List.of(swap.step());
    }
    leftovers();
    allLogsMissing();
    if (kinds.contains(FindingKind.LOG_STRAY)) {
      strays();
      return steps;
    }
    if (has(OF_LOG)) {
      new RecoveryPointRepair(target, checkpoints, findings).plan().ifPresent(steps::add);
      logs();
    }
    corruptTxnIndexesFirst();
    // The gaps of a compacted log are no findings.
    boolean hasGap = has(OF_GAP) || (mayHaveGaps && checkpoints.isCleanShutdown());
    if (steps.isEmpty() && (hasGap || has(OF_LOG))) {
      List<Finding> gaps = findings.stream().filter(gap -> OF_GAP.contains(gap.kind())).toList();
      new LastBatchRepair(target, checkpoints, gaps).step().ifPresent(steps::add);
    }
    if (steps.isEmpty() && kinds.contains(FindingKind.EPOCH_FALLS)) {
      steps.addAll(BatchEpochRepair.of(target));
    }
    if (steps.isEmpty() && checkpoints.hasLogStartOffsets()) {
      new LogStartRepair(target, checkpoints).step().ifPresent(steps::add);
    }
    if (steps.isEmpty()) {
      endMissing();
      new LostOffsetsRepair(target, clock)
          .step(has(OF_LOSS) ? notCompacted() : List.of(), !checkpoints.hasReplicas())
          .ifPresent(steps::add);
      derivedFiles();
    }
    return steps;
  }

  /** The offsets whose absence compaction does not explain. */
  private List<OffsetRange> notCompacted() {
    if (!mayHaveGaps) {
      return List.of(new OffsetRange(0, Long.MAX_VALUE));
    }
    return findings.stream()
        .filter(finding -> OF_LOSS.contains(finding.kind()))
        .flatMap(finding -> finding.offsets().stream())
        .toList();
  }

  private void leftovers() {
    for (Finding finding : findings) {
      if (finding.kind() == FindingKind.LEFTOVER && !target.disk().isDirectory(finding.file())) {
        remove(finding.file(), DELETE_LEFTOVER);
      } else if (finding.kind() == FindingKind.LOG_MISSING) {
        orphans(finding);
      }
    }
  }

  /** The names of the remaining files may show a higher end offset than the checkpoints. */
  private void allLogsMissing() throws IOException {
    if (target.files().logs().isEmpty()) {
      OffsetRange noted = checkpoints.missing(target.partition());
      long reached = SegmentFiles.reached(target.disk().list(target.folder()));
      if (reached > noted.end()) {
        steps.add(derived.continueAfter(new OffsetRange(noted.start(), reached)));
      }
    }
  }

  /** Stray segments go first, because they make their neighbours look wrong. */
  private void strays() {
    for (Finding finding : findings) {
      if (finding.kind() == FindingKind.LOG_STRAY) {
        long base = SegmentFiles.baseOffset(name(finding), SegmentFiles.LOG).orElseThrow();
        List<String> suffixes = SegmentFiles.DATA_SUFFIXES;
        for (int i = suffixes.size() - 1; i >= 0; i--) { // .log last: a lone index means loss
          Path file = target.path(base, suffixes.get(i));
          if (target.disk().exists(file)) {
            remove(file, "delete the file: the previous segment holds all of its offsets");
          }
        }
      }
    }
  }

  private static String name(Finding finding) {
    return finding.file().getFileName().toString();
  }

  private void remove(Path file, String does) {
    steps.add(RepairStep.of(RepairStep.Kind.REMOVE_LEFTOVER, file, does, removal(file)));
  }

  private Work removal(Path file) {
    return quarantine -> {
      quarantine.keep(file);
      target.remove(file);
    };
  }

  /** The indexes of a segment whose {@code .log} is missing. */
  private void orphans(Finding missing) {
    String log = missing.file().getFileName().toString();
    OptionalLong base = SegmentFiles.baseOffset(log, SegmentFiles.LOG);
    for (String suffix : SegmentFiles.DATA_SUFFIXES) {
      Path file = target.path(base.orElseThrow(), suffix);
      if (target.disk().exists(file)) {
        steps.add(
            new RepairStep(
                RepairStep.Kind.REMOVE_LEFTOVER,
                file,
                "delete the index: its .log file is missing",
                missing.offsets().stream().toList(),
                quarantine -> {
                  if (suffix.equals(SegmentFiles.TXN_INDEX)) {
                    derived.keepAborted(base.orElseThrow());
                  }
                  removal(file).run(quarantine);
                }));
      }
    }
  }

  private void logs() throws IOException {
    PartitionDirectory files = target.files();
    NavigableSet<Long> bases = files.logs();
    DuplicateBatches copies = new DuplicateBatches(target, bases);
    for (long base : bases) {
      Long next = copies.nextThatCounts(base);
      long end = next == null ? LogPart.OPEN : next;
      SegmentScan contents = files.scan(base, end);
      SegmentNameRepair name = new SegmentNameRepair(target, files, base);
      if (name.isWrong(contents)) {
        name.rename().ifPresent(steps::add);
        continue;
      }
      Long follower = bases.higher(base);
      List<RepairStep> own =
          new SegmentRepair(
                  target,
                  contents,
                  copies,
                  next == null && follower != null ? follower : end,
                  checkpoints.offset(Kind.RECOVERY_POINT, target.partition()))
              .steps();
      boolean isEndUnknown = follower == null && !checkpoints.hasLogEnd(target.partition());
      for (RepairStep step : own) {
        boolean isUncounted = step.kind() == RepairStep.Kind.CUT_TAIL && step.lost().isEmpty();
        steps.add(isEndUnknown && isUncounted ? step.withUnknownLoss() : step);
      }
    }
  }

  /** Removing bytes or files of one segment moves its aborts to the others' {@code .txnindex}. */
  private void corruptTxnIndexesFirst() throws IOException {
    List<Path> sources =
        steps.stream()
            .filter(step ->
                MOVING_ABORTS.contains(step.kind())
                    || step.file().toString().endsWith(SegmentFiles.TXN_INDEX))
            .map(RepairStep::file)
            .toList();
    if (sources.isEmpty()) {
      return;
    }
    for (long base : target.files().logs().descendingSet()) {
      if (!sources.equals(List.of(target.path(base, SegmentFiles.LOG)))
          && derived.isTxnIndexCorrupt(base)) {
        steps.add(0, derived.aborted(base));
      }
    }
  }

  /** The log ends before its recovery point. */
  private void endMissing() {
    for (Finding finding : findings) {
      if (finding.kind() == FindingKind.END_MISSING) {
        steps.add(derived.continueAfter(finding.offsets().orElseThrow()));
      }
    }
  }

  private void derivedFiles() throws IOException {
    for (Finding finding : findings) {
      if (OF_SNAPSHOT.contains(finding.kind()) && isSnapshot(finding.file())) {
        steps.add(derived.removeSnapshot(finding.file()));
      }
    }
    basesOf(EnumSet.of(FindingKind.TXN_INDEX_WRONG))
        .forEach(base -> steps.add(derived.aborted(base)));
    // After .txnindex, because syncing the indexes opens that file too.
    for (long base : basesOf(OF_INDEX)) {
      if (canBeIndexed(base)) {
        steps.add(derived.indexes(base));
      }
    }
    if (has(OF_EPOCHS)) {
      steps.add(derived.epochs(checkpoints.logStart(target).start()));
    }
    if (has(OF_SNAPSHOT)) {
      steps.add(derived.snapshotAtEnd());
    }
  }

  /**
   * Only Kafka can index messages of format 0 and 1. The indexes of a segment that stays damaged
   * are evidence of its right offsets.
   */
  private boolean canBeIndexed(long base) {
    Path log = target.path(base, SegmentFiles.LOG);
    return findings.stream()
        .filter(finding -> finding.file().equals(log))
        .noneMatch(finding ->
            finding.kind() == FindingKind.OLD_FORMAT
                || (OF_LOG.contains(finding.kind()) && finding.severity() == Severity.DAMAGE));
  }

  private boolean isSnapshot(Path file) {
    return SegmentFiles.baseOffset(file.getFileName().toString(), SegmentFiles.SNAPSHOT).isPresent()
        && target.disk().exists(file);
  }

  private Set<Long> basesOf(Set<FindingKind> some) {
    Set<Long> bases = new TreeSet<>();
    for (Finding finding : findings) {
      if (some.contains(finding.kind())) {
        String name = finding.file().getFileName().toString();
        String suffix = name.substring(name.lastIndexOf('.'));
        SegmentFiles.baseOffset(name, suffix).ifPresent(bases::add);
      }
    }
    return bases;
  }
}
