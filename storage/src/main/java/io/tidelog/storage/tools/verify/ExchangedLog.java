package io.tidelog.storage.tools.verify;

import io.tidelog.disk.DiskFile;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.scan.BatchWalk;
import io.tidelog.storage.scan.CorruptLogException;
import java.io.IOException;
import java.util.Optional;

/** Detects a {@code .log} file that belongs to another segment, as after two were swapped. */
final class ExchangedLog {
  private final PartitionContext context;
  private final long baseOffset;

  ExchangedLog(PartitionContext context, long baseOffset) {
    this.context = context;
    this.baseOffset = baseOffset;
  }

  /**
   * Checks the first two batches. One wrong offset may be corruption, but two consecutive batches
   * that start at another segment's base offset are not.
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
        .map(second ->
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
