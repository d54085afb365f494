package io.tidelog.storage.tools.verify;

import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.recovery.ClosedLog;
import io.tidelog.storage.scan.DamagedStretch;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Set;

/**
 * Checks the {@code .swap} segments of a compaction that a shutdown interrupted. Such a segment may
 * be the only copy of its offsets.
 */
final class SwapCheck {
  private final PartitionContext context;
  private final FindingList findings;

  SwapCheck(PartitionContext context, FindingList findings) {
    this.context = context;
    this.findings = findings;
  }

  /**
   * Checks them unless a broker is running, which may be about to swap them in. While one file of a
   * segment lacks the {@code .swap} suffix, all the old segments still exist.
   */
  void check() {
    if (context.state().stop() == Stop.RUNNING) {
      return;
    }
    Set<Long> bases = context.files().bases(SegmentFiles.LOG + SegmentFiles.SWAP);
    bases.removeAll(context.files().bases(SegmentFiles.TIME_INDEX + SegmentFiles.CLEANED));
    for (long base : bases) {
      Path folder = context.files().folder();
      try {
        check(ClosedLog.read(context.disk(), folder, base, SegmentFiles.SWAP));
      } catch (IOException unreadable) {
        findings.add(
            Unreadable.finding(
                SegmentFiles.path(folder, base, SegmentFiles.LOG + SegmentFiles.SWAP), unreadable));
      }
    }
  }

  private void check(ClosedLog log) {
    long base = log.baseOffset();
    boolean isOldThere =
        context.files().logs().contains(base)
            || context.files().bases(SegmentFiles.LOG + SegmentFiles.DELETED).contains(base);
    long next = context.files().nextBase(base).orElse(Long.MAX_VALUE);
    for (DamagedStretch stretch : log.damage()) {
      long first = stretch.part().firstOffset();
      boolean isHeld = isOldThere || first >= next;
      findings.add(
          Finding.of(
                  isHeld ? FindingKind.SWAP_DAMAGED : FindingKind.BATCH_DAMAGED,
                  log.file(),
                  stretch.part().from(),
                  stretch.finding(),
                  "a valid batch")
              .about(first, Math.min(next, stretch.part().endOffset())));
    }
  }
}
