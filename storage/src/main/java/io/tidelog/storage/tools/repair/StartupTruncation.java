package io.tidelog.storage.tools.repair;

import io.tidelog.storage.checkpoint.OffsetCheckpoint.Kind;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.recovery.RecoveryRules;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * After an unclean shutdown, startup truncates a log at a gap past its recovery point if a
 * transaction is open there, because its abort marker may be lost. The step that leaves such a gap
 * lists all later offsets as lost too.
 */
final class StartupTruncation {
  private static final String WHY =
      "; the next startup truncates the log at offset %d, because a transaction is open there and"
          + " its abort marker may be lost; later records go to .cut files and their offsets are"
          + " reused";

  private final Target target;
  private final Checkpoints checkpoints;

  StartupTruncation(Target target, Checkpoints checkpoints) {
    this.target = target;
    this.checkpoints = checkpoints;
  }

  /** Returns the steps with the offsets that startup will truncate added to their losses. */
  List<RepairStep> addTo(List<RepairStep> steps) throws IOException {
    List<RepairStep> all = new ArrayList<>();
    for (RepairStep step : steps) {
      all.add(checkpoints.isCleanShutdown() ? step : addTo(step));
    }
    return all;
  }

  private RepairStep addTo(RepairStep step) throws IOException {
    long recoveryPoint = checkpoints.offset(Kind.RECOVERY_POINT, target.partition());
    List<OffsetRange> lost = new ArrayList<>();
    for (OffsetRange gap : step.lost()) {
      if (RecoveryRules.truncatesAtGap(
              recoveryPoint,
              gap,
              /* compacts= */ false,
              /* isGivenUp= */ true,
              offset -> target.files().hasOpenTransactionAt(target.partition(), offset))
          && gap.end() < target.end()) {
        lost.add(new OffsetRange(gap.start(), target.end()));
        String does = step.does() + WHY.formatted(gap.start());
        return new RepairStep(step.kind(), step.file(), does, lost, step.work());
      }
      lost.add(gap);
    }
    return step;
  }
}
