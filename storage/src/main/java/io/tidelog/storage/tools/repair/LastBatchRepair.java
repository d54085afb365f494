package io.tidelog.storage.tools.repair;

import io.tidelog.disk.DiskFile;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.checkpoint.OffsetCheckpoint.Kind;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.recovery.PartitionDirectory;
import io.tidelog.storage.recovery.SavedOffsets;
import io.tidelog.storage.scan.BaseOffsetRule;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.tools.verify.Finding;
import io.tidelog.storage.tools.verify.FindingKind;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Corrects a base offset that is too high in the last batch of a log, which no later batch can
 * contradict. A gap before it proves the error if the log is not compacted and its end is unknown.
 * Otherwise the batch must end where a clean shutdown says, or fit exactly between its predecessor
 * and the next segment. A replica may have copied the gap, so there the gap alone proves nothing.
 *
 * <p>A {@code log.cleanup.policy} in Kafka's settings file is unknown here until Tidelog has served
 * the directory. After a crash, a compaction gap can then pass for a wrong base offset.
 */
final class LastBatchRepair {
  private final Target target;
  private final List<Finding> gaps;
  private final Checkpoints checkpoints;
  private long expected;
  private int position;
  private int previousEnd;
  private long baseOffset;
  private long nextOffset;

  /**
   * @param gaps the findings about missing offsets
   */
  LastBatchRepair(Target target, Checkpoints checkpoints, List<Finding> gaps) {
    this.target = target;
    this.checkpoints = checkpoints;
    this.gaps = gaps;
  }

  /** The step; empty if the base offset is right or cannot be determined. */
  Optional<RepairStep> step() throws IOException {
    PartitionDirectory files = target.files();
    for (long base : files.logs().descendingSet()) {
      if (target.disk().sizeBytes(target.path(base, SegmentFiles.LOG)) > 0) {
        return correct(files, base);
      }
    }
    return Optional.empty();
  }

  private boolean mayBeCompacted(Path log) {
    return gaps.stream()
        .noneMatch(gap ->
            gap.kind() != FindingKind.OFFSET_GAP
                && gap.file().equals(log)
                && gap.position() == position);
  }

  /** The log end offset, if a following empty segment or the checkpoints record it. */
  private long knownEnd(PartitionDirectory files, long base) {
    long recoveryPoint = checkpoints.offset(Kind.RECOVERY_POINT, target.partition());
    long reached =
        Math.max(recoveryPoint, checkpoints.offset(Kind.HIGH_WATERMARK, target.partition()));
    if (checkpoints.isCleanShutdown() && recoveryPoint > 0) {
      return files
          .nextBase(base)
          .orElse(
              SavedOffsets.endAtShutdown(
                  target.disk(), target.folder(), recoveryPoint, nextOffset));
    }
    // After a crash the checkpoints are only a lower bound, which the moved batch must reach.
    boolean wouldEndTooEarly = expected + nextOffset - baseOffset < reached;
    return files.nextBase(base).orElse(wouldEndTooEarly ? reached : LogPart.OPEN);
  }

  /** Only the recovery point of a clean shutdown shows where a batch after a gap ends. */
  private boolean endedAtShutdown(PartitionDirectory files, long base, long end) {
    return checkpoints.isCleanShutdown()
        && checkpoints.offset(Kind.RECOVERY_POINT, target.partition()) > 0
        && checkpoints.offset(Kind.HIGH_WATERMARK, target.partition()) <= end
        && files.nextBase(base).isEmpty();
  }

  private Optional<RepairStep> correct(PartitionDirectory files, long base) throws IOException {
    nextOffset = base;
    files.forEachHeader(base, this::visit);
    Path log = target.path(base, SegmentFiles.LOG);
    long start = checkpoints.offset(Kind.LOG_START, target.partition());
    long end = knownEnd(files, base);
    long right = end == LogPart.OPEN ? expected : end - (nextOffset - baseOffset);
    boolean isProven =
        end == LogPart.OPEN
            ? !checkpoints.hasReplicas()
            : right == expected || endedAtShutdown(files, base, end);
    if (!isProven
        || !BaseOffsetRule.isLastBatchMisplaced(
            baseOffset,
            nextOffset,
            expected,
            start,
            end,
            end != LogPart.OPEN || mayBeCompacted(log))) {
      return Optional.empty();
    }
    int at = position + RecordBatch.BASE_OFFSET_AT;
    return Optional.of(
        RepairStep.of(
            RepairStep.Kind.MEND_HEADER,
            log,
            "correct the header of the batch at byte %d: baseOffset %d becomes %d"
                .formatted(position, baseOffset, right),
            quarantine -> {
              quarantine.keep(log, at, at + (long) Long.BYTES);
              try (DiskFile file = target.disk().open(log)) {
                file.write(ByteBuffer.allocate(Long.BYTES).putLong(0, right), at);
                file.sync();
              }
            }));
  }

  private void visit(int at, RecordBatch header) {
    // Bytes in between are messages of format 0 or 1, which hold the missing offsets.
    expected = at == previousEnd ? nextOffset : header.baseOffset();
    previousEnd = at + header.sizeBytes();
    position = at;
    baseOffset = header.baseOffset();
    nextOffset = header.nextOffset();
  }
}
