package io.tidelog.storage.tools.repair;

import io.tidelog.storage.checkpoint.OffsetCheckpoint.Kind;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.tools.verify.Finding;
import io.tidelog.storage.tools.verify.FindingKind;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Moves the recovery point past corruption that the crash did not cause, before it is removed.
 * Otherwise startup would take the gap for a torn write and truncate the log there.
 */
final class RecoveryPointRepair {
  private final Target target;
  private final Checkpoints checkpoints;
  private final List<Finding> findings;

  RecoveryPointRepair(Target target, Checkpoints checkpoints, List<Finding> findings) {
    this.target = target;
    this.checkpoints = checkpoints;
    this.findings = findings;
  }

  /** Returns the step, if one is needed. Later steps are planned with the new recovery point. */
  Optional<RepairStep> plan() {
    long torn =
        offsets(FindingKind.UNSYNCED_DAMAGE)
            .mapToLong(OffsetRange::start)
            .min()
            .orElse(Long.MAX_VALUE);
    long end =
        offsets(FindingKind.BATCH_DAMAGED)
            .mapToLong(OffsetRange::end)
            .filter(each -> each <= torn)
            .max()
            .orElse(0);
    if (checkpoints.isCleanShutdown()
        || end <= checkpoints.offset(Kind.RECOVERY_POINT, target.partition())) {
      return Optional.empty();
    }
    checkpoints.planRecoveryPoint(target.partition(), end);
    return Optional.of(
        RepairStep.of(
            RepairStep.Kind.REWRITE_CHECKPOINT,
            target.folder(),
            "sync the segments and move the recovery point to %d, so that startup keeps the records after the corrupt range"
                .formatted(end),
            quarantine -> moveTo(end, quarantine)));
  }

  private Stream<OffsetRange> offsets(FindingKind kind) {
    return findings.stream()
        .filter(finding -> finding.kind() == kind)
        .flatMap(finding -> finding.offsets().stream());
  }

  private void moveTo(long end, Quarantine quarantine) throws IOException {
    long recoveryPoint = checkpoints.offset(Kind.RECOVERY_POINT, target.partition());
    target.withSegments(segments -> {
      for (int i = 0; i < segments.size(); i++) {
        if (i == segments.size() - 1 || segments.get(i + 1).baseOffset() > recoveryPoint) {
          segments.get(i).inheritUnsynced(0, 0);
        }
        segments.get(i).syncLog();
      }
    });
    target.disk().syncDirectory(target.folder());
    // Startup trusts a recovery point past the last valid batch only if this agrees. A replica's
    // startup needs no such proof, and its records may not be committed.
    if (!checkpoints.hasReplicas()
        && checkpoints.offset(Kind.HIGH_WATERMARK, target.partition()) < end) {
      checkpoints.save(Kind.HIGH_WATERMARK, target.partition(), end, quarantine);
    }
    checkpoints.save(Kind.RECOVERY_POINT, target.partition(), end, quarantine);
  }
}
