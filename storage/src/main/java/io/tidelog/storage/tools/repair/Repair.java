package io.tidelog.storage.tools.repair;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskLock;
import io.tidelog.disk.DiskLockedException;
import io.tidelog.disk.DryRunDisk;
import io.tidelog.storage.checkpoint.MetaProperties;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.tools.verify.Finding;
import io.tidelog.storage.tools.verify.VerifyOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Repairs a data directory that no broker uses. Each round verifies the directory, turns the
 * findings into steps and runs them, until no finding has a step. Segments are repaired first, then
 * the files derived from them.
 *
 * <p>{@link #plan} runs the same rounds as {@link #apply} on an in-memory view of the directory.
 *
 * <p>The power can fail during a repair too, so a repair keeps no state and can be repeated. What
 * it truncates or replaces is first copied to a directory beside the data directory, because Kafka
 * rejects unknown directories inside it.
 */
public final class Repair {
  private static final int MAX_ROUNDS = 16;
  private static final String LOCK = ".lock";

  /** A plan that holds this much stops building indexes in memory and assumes they are right. */
  private static final long MAX_DRY_RUN_BYTES = 32 << 20;

  private final Disk disk;
  private final Path directory;
  private final VerifyOptions options;
  private final Optional<MetadataRenewal> renewal;
  private final InstantSource clock;

  private Repair(
      Disk disk,
      Path directory,
      VerifyOptions options,
      Optional<MetadataRenewal> renewal,
      InstantSource clock) {
    this.disk = disk;
    this.directory = directory;
    this.options = options;
    this.renewal = renewal;
    this.clock = clock;
  }

  /**
   * @param directory a data directory
   * @param options how to verify it
   */
  public Repair(Disk disk, Path directory, VerifyOptions options) {
    this(disk, directory, options, Optional.empty(), InstantSource.system());
  }

  /** Returns a repair that can also rebuild a damaged metadata log. */
  public Repair with(MetadataRenewal other) {
    return new Repair(disk, directory, options, Optional.of(other), clock);
  }

  /** Returns a repair that dates lost offsets by this clock. */
  public Repair withClock(InstantSource other) {
    return new Repair(disk, directory, options, renewal, other);
  }

  /**
   * What a repair would do.
   *
   * @param steps all steps, in the order in which they run
   * @param beyond the warnings and damage that remain afterwards, because no step fixes them
   */
  public record Plan(List<RepairStep> steps, List<Finding> beyond) {
    public Plan {
      steps = List.copyOf(steps);
      beyond = List.copyOf(beyond);
    }

    /** Whether there is nothing to do and nothing wrong. */
    public boolean isSound() {
      return steps.isEmpty() && beyond.isEmpty();
    }

    /** Whether the steps lose records that {@link #lostOffsets} cannot list. */
    public boolean hasUnknownLoss() {
      return steps.stream().anyMatch(RepairStep::hasUnknownLoss);
    }

    /** The offsets that the steps give up, by partition directory, as sorted disjoint ranges. */
    public Map<Path, List<OffsetRange>> lostOffsets() {
      LossLedger ledger = new LossLedger();
      steps.forEach(ledger::add);
      return ledger.byPartition();
    }

    /** The partition directories that lose records, also at unknown offsets, in step order. */
    public List<Path> partitionsWithLoss() {
      return steps.stream()
          .filter(step -> !step.lost().isEmpty() || step.hasUnknownLoss())
          .map(step -> LossLedger.partitionOf(step.file()))
          .distinct()
          .toList();
    }
  }

  /**
   * The partition directories whose topic is or was compacted, or has an unknown cleanup policy.
   * Call it before {@link #apply}, because a rebuilt metadata log can have other policies.
   */
  public Set<Path> possiblyCompacted() throws IOException {
    return planner(disk).possiblyCompacted();
  }

  /**
   * Lists every step that {@link #apply} would run, and changes nothing.
   *
   * @throws DiskLockedException if the directory is in use, so that a plan would be outdated
   * @throws PartitionFolderException if it is the directory of a single partition
   */
  public Plan plan() throws IOException {
    return planAll(List.of(this)).get(0);
  }

  /**
   * Plans the repairs of one broker's directories in order. Each plan sees what the earlier ones
   * would change, such as a rebuilt metadata log.
   */
  public static List<Plan> planAll(List<Repair> repairs) throws IOException {
    IdentityHashMap<Disk, DryRunDisk> views = new IdentityHashMap<>();
    List<Plan> plans = new ArrayList<>();
    for (Repair repair : repairs) {
      plans.add(
          repair.dryRun(views.computeIfAbsent(repair.disk, DryRunDisk::new), MAX_DRY_RUN_BYTES));
    }
    return plans;
  }

  Plan dryRun(DryRunDisk view, long maxBytes) throws IOException {
    requireDataDirectory();
    requireUnused();
    Planner planner = planner(view);
    List<RepairStep> steps = new ArrayList<>();
    Plan left =
        runRounds(
            planner,
            step -> {
              steps.add(step);
              if (step.kind() == RepairStep.Kind.REBUILD_INDEXES
                  && view.writtenBytes() >= maxBytes) {
                planner.assumeIndexed(step.file());
              } else {
                step.work().run(Quarantine.NONE);
              }
            });
    return new Plan(steps, left.beyond);
  }

  /**
   * Runs the steps that {@link #plan} lists. The directory is locked from the first read to the
   * last, because a step is only valid for the bytes that were read.
   *
   * @param quarantine gets a numbered subdirectory with copies of what this run removes or replaces
   * @param listener called before each step runs
   * @return what is left to do; nothing if the directory is now valid
   * @throws DiskLockedException if the directory is in use
   * @throws PartitionFolderException if it is the directory of a single partition
   */
  public Plan apply(Path quarantine, Consumer<RepairStep> listener) throws IOException {
    requireDataDirectory();
    Path lockFile = directory.resolve(LOCK);
    DiskLock lock = disk.lock(lockFile);
    try (lock) {
      Disk locked = new LockHolderDisk(disk, lockFile);
      Quarantine copies = Quarantine.next(locked, directory, quarantine);
      boolean hasReplicas = MetaProperties.isInCluster(locked, directory);
      return runRounds(
          planner(locked),
          step -> {
            listener.accept(step);
            if (hasReplicas && !step.isOfJournal()) {
              new ReplicaLosses(locked, directory).recordBefore(step);
            }
            step.work().run(copies);
          });
    }
  }

  @FunctionalInterface
  private interface StepRunner {
    void run(RepairStep step) throws IOException;
  }

  private static Plan runRounds(Planner planner, StepRunner runner) throws IOException {
    LossLedger ledger = new LossLedger();
    Plan next = planner.nextRound();
    for (int round = 0; round < MAX_ROUNDS && !next.steps.isEmpty(); round++) {
      for (RepairStep step : next.steps) {
        runner.run(ledger.add(step));
      }
      next = planner.nextRound();
    }
    return next;
  }

  private Planner planner(Disk view) {
    return new Planner(view, directory, options, renewal, clock);
  }

  /** A partition cannot be repaired alone: its checkpoints and the lock are one level up. */
  private void requireDataDirectory() throws IOException {
    for (String name : disk.list(directory)) {
      if (SegmentFiles.baseOffset(name, SegmentFiles.LOG).isPresent()) {
        throw new PartitionFolderException(directory);
      }
    }
  }

  private void requireUnused() throws IOException {
    Path lockFile = directory.resolve(LOCK);
    if (disk.exists(lockFile)) {
      try {
        disk.lock(lockFile).close();
      } catch (DiskLockedException used) {
        throw used;
      } catch (IOException readOnly) {
        // A user who cannot write the lock file can still get a plan.
      }
    }
  }
}
