package io.tidelog.repair;

import io.tidelog.checkpoint.OffsetCheckpoint.Kind;
import io.tidelog.producer.OffsetRange;
import io.tidelog.producer.ProducerSnapshots;
import io.tidelog.producer.ProducerStates;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * After an unclean shutdown, startup truncates a log at a gap past its recovery point if a
 * transaction is open there, because its abort marker may be lost. The step that leaves such a gap
 * lists all later offsets as lost too.
 */
final class StartupTruncation {
  private static final String WHY =
      "; the next startup truncates the log at offset %d, because a transaction is open there and" + " its abort marker may be lost; later records go to .cut files and their offsets are" + " reused";

  private final Target target;
  private final Checkpoints checkpoints;

  StartupTruncation(Target target, Checkpoints checkpoints) {
    this.target = target;
    this.checkpoints = checkpoints;
  }

  /** The same steps, with all that is lost. */
  List<RepairStep> addTo(List<RepairStep> steps) throws IOException {
    List<RepairStep> told = new ArrayList<>();
    for (RepairStep step : steps) {
      told.add(checkpoints.isCleanShutdown() ? step : addTo(step));
    }
    return told;
  }

  private RepairStep addTo(RepairStep step) throws IOException {
    long durableTo = checkpoints.offset(Kind.RECOVERY_POINT, target.partition());
    List<OffsetRange> lost = new ArrayList<>();
    for (OffsetRange gap : step.lost()) {
      if (gap.end() > durableTo && isAnyOpenAt(gap.start()) && gap.end() < target.end()) {
        lost.add(new OffsetRange(gap.start(), target.end()));
        String does = step.does() + WHY.formatted(gap.start());
        return new RepairStep(step.kind(), step.file(), does, lost, step.work());
      }
      lost.add(gap);
    }
    return step;
  }

  /** By a snapshot and the headers after it: a plan opens no segment, which might write. */
  private boolean isAnyOpenAt(long offset) throws IOException {
    ProducerStates then = new ProducerStates(target.partition());
    long from = ProducerSnapshots.open(target.disk(), target.folder()).load(then, offset).orElse(0);
    Set<Long> open = new HashSet<>();
    then.inTransaction().forEach(producer -> open.add(producer.producerId()));
    Long first = target.logs().floor(from);
    for (long base : target.logs().subSet(first == null ? 0 : first, offset)) {
      target.eachBatch(
          base,
          (position, header) -> {
            boolean counts = header.baseOffset() >= from && header.baseOffset() < offset;
            if (counts && header.isControl()) {
              open.remove(header.producerId());
            } else if (counts && header.isTransactional()) {
              open.add(header.producerId());
            }
          });
    }
    return !open.isEmpty();
  }
}
