package io.tidelog.repair;

import io.tidelog.checkpoint.OffsetCheckpoint.Kind;
import io.tidelog.disk.DiskFile;
import io.tidelog.record.RecordBatch;
import io.tidelog.segment.SegmentFiles;
import io.tidelog.verify.Finding;
import io.tidelog.verify.FindingKind;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * The base offset of the very last batch lies outside of its CRC, and no batch follows that would
 * show it to be too large. Where offsets are missing before it that no compaction can have taken,
 * it is: bytes do not go from the middle of a file. Where compaction may have been, a clean stop
 * has noted where the log ended: if the batch fits exactly between the one before it and there,
 * that is its place.
 */
final class LastOffset {
  private final Target target;
  private final List<Finding> gaps;
  private final Checkpoints checkpoints;
  private long expected;
  private int position;
  private long baseOffset;
  private long nextOffset;

  /**
   * @param gaps where the check has found offsets missing
   */
  LastOffset(Target target, Checkpoints checkpoints, List<Finding> gaps) {
    this.target = target;
    this.checkpoints = checkpoints;
    this.gaps = gaps;
  }

  /** The step that mends it; empty if it is right, or nobody knows. */
  Optional<RepairStep> step() throws IOException {
    for (long base : target.logs().descendingSet()) {
      if (target.disk().sizeBytes(target.path(base, SegmentFiles.LOG)) > 0) {
        return mend(base);
      }
    }
    return Optional.empty();
  }

  private boolean isPossible(Path log, long end) {
    long noted = checkpoints.offset(Kind.RECOVERY_POINT, target.partition());
    boolean isSurelyMissing =
        gaps.stream()
            .anyMatch(
                gap ->
                    gap.kind() != FindingKind.OFFSET_GAP
                        && gap.file().equals(log)
                        && gap.position() == position);
    return isSurelyMissing
        ? end >= Math.max(noted, checkpoints.offset(Kind.HIGH_WATERMARK, target.partition()))
        : checkpoints.areOfCleanStop() && end == noted;
  }

  private Optional<RepairStep> mend(long base) throws IOException {
    nextOffset = base;
    target.eachBatch(base, this::visit);
    Path log = target.path(base, SegmentFiles.LOG);
    long end = expected + nextOffset - baseOffset;
    Long empty = target.logs().higher(base); // a start has gone on behind the batch
    if (baseOffset <= expected || !(empty == null ? isPossible(log, end) : end == empty)) {
      return Optional.empty();
    }
    int at = position + RecordBatch.BASE_OFFSET_AT;
    long right = expected;
    return Optional.of(
        RepairStep.of(
            RepairStep.Kind.MEND_HEADER,
            log,
            "mend the header of the batch at byte %d, whose records are whole: baseOffset %d becomes %d, right behind the one before it"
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
    expected = nextOffset;
    position = at;
    baseOffset = header.baseOffset();
    nextOffset = header.nextOffset();
  }
}
