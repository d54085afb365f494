package io.tidelog.verify;

import io.tidelog.disk.DiskFile;
import io.tidelog.record.RecordBatch;
import io.tidelog.segment.BatchWalk;
import io.tidelog.segment.CorruptLogException;
import java.io.IOException;
import java.util.Optional;

/** Whether a segment's log is that of another one, as after two files were exchanged. */
final class ExchangedLog {
  private final PartitionContext context;
  private final long baseOffset;

  ExchangedLog(PartitionContext context, long baseOffset) {
    this.context = context;
    this.baseOffset = baseOffset;
  }

  /**
   * Looks at the first two batches: one wrong offset may be damage, two that follow one another and
   * begin where another segment does are not.
   */
  Optional<Finding> find(DiskFile log, int logBytes) throws IOException {
    Optional<RecordBatch> first = header(log, 0, logBytes);
    if (first.isEmpty()) {
      return Optional.empty();
    }
    long begins = first.get().baseOffset();
    if (begins == baseOffset || !context.files().logs().contains(begins)) {
      return Optional.empty();
    }
    long next = first.get().lastOffset() + 1;
    return header(log, first.get().sizeBytes(), logBytes)
        .filter(second -> second.baseOffset() == next)
        .map(
            second ->
                Finding.of(
                    FindingKind.LOG_EXCHANGED,
                    log.path(),
                    0,
                    "batches starting at offset %d".formatted(begins),
                    "offset %d, as in the file name".formatted(baseOffset)));
  }

  private static Optional<RecordBatch> header(DiskFile log, int at, int logBytes)
      throws IOException {
    BatchWalk walk = BatchWalk.oneHeader(log, at, logBytes);
    try {
      return walk.next() ? Optional.of(walk.batch()) : Optional.empty();
    } catch (CorruptLogException reportedBySegmentCheck) {
      return Optional.empty();
    }
  }
}
