package io.tidelog.storage.tools.repair;

import io.tidelog.storage.checkpoint.LeaderEpochCheckpoint;
import io.tidelog.storage.checkpoint.OffsetCheckpoint;
import io.tidelog.storage.checkpoint.OffsetCheckpoint.Kind;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.recovery.HeardStart;
import io.tidelog.storage.recovery.HeardStart.Ruling;
import io.tidelog.storage.tools.repair.RepairStep.Work;
import java.io.IOException;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;

/** Writes the log start offset that recovery would choose to both checkpoints that hold it. */
final class LogStartRepair {
  private final Target target;
  private final Checkpoints checkpoints;

  LogStartRepair(Target target, Checkpoints checkpoints) {
    this.target = target;
    this.checkpoints = checkpoints;
  }

  /** Returns the step; empty if nothing needs to change. */
  Optional<RepairStep> step() throws IOException {
    HeardStart heard = checkpoints.logStart(target);
    if (target.isTiered() && heard.start() <= heard.firstLog()) {
      return Optional.empty(); // A higher log start offset would delete the remote segments.
    }
    if (heard.ruling() == Ruling.AGREED && !heard.lacksLogs()) {
      return Optional.empty();
    }
    if (heard.lacksLogs()
        && checkpoints.hasReplicas()
        && !target.partition().equals(TopicPartition.METADATA)) {
      // A higher log start offset would make the other replicas delete their copies.
      OffsetRange lost = new OffsetRange(heard.missingFrom(), heard.firstLog());
      return Optional.of(new DerivedFilesRepair(target).keepStart(lost));
    }
    Work epochs = new DerivedFilesRepair(target).epochs(heard.start()).work();
    return Optional.of(
        new RepairStep(
            RepairStep.Kind.SETTLE_START,
            target.folder(),
            "write log start offset %d to %s and %s%s"
                .formatted(
                    heard.start(),
                    Kind.LOG_START.fileName(),
                    LeaderEpochCheckpoint.FILE_NAME,
                    heard.mayShowDeleted()
                        ? "; deleted records may reappear, so delete them again (`tidelog topics delete-records`)"
                        : ""),
            heard.lacksLogs()
                ? List.of(new OffsetRange(heard.missingFrom(), heard.firstLog()))
                : List.of(),
            quarantine -> {
              keepDoubtful(heard, quarantine);
              epochs.run(quarantine);
              checkpoints.save(
                  OffsetCheckpoint.Kind.LOG_START, target.partition(), heard.start(), quarantine);
            }));
  }

  /** Copies segments that startup will delete although only one checkpoint says so. */
  private void keepDoubtful(HeardStart heard, Quarantine quarantine) throws IOException {
    NavigableSet<Long> logs = target.files().logs();
    for (long base : logs.headSet(heard.start(), false)) {
      Long next = logs.higher(base);
      if (next != null && next <= heard.start() && next > heard.deletedBelow()) {
        quarantine.keep(target.path(base, SegmentFiles.LOG));
      }
    }
  }
}
