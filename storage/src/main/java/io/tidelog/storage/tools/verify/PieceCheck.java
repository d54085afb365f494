package io.tidelog.storage.tools.verify;

import io.tidelog.record.RecordBatch;
import io.tidelog.storage.scan.BatchWalk;
import io.tidelog.storage.tools.verify.SegmentFacts.Traits;
import io.tidelog.storage.tools.verify.VerifyOptions.Depth;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Checks each batch in one piece of a segment, independently of the others. Not thread-safe. */
final class PieceCheck {
  /** A piece of very small batches ends after this many. */
  private static final int MOST_BATCHES = 1 << 16;

  private final BatchWalk walk;
  private final boolean isDeep;
  private final FindingList findings = new FindingList();
  private final List<BatchFacts> batches = new ArrayList<>();
  private final HeaderCheck headers;
  private final Path log;
  private final Optional<RecordCheck> contents;
  private boolean hasProducers;

  PieceCheck(PartitionContext context, Path log, BatchWalk walk) {
    this.walk = walk;
    this.log = log;
    this.isDeep = context.options().depth() == Depth.DEEP;
    this.headers = new HeaderCheck(log, findings);
    this.contents =
        isDeep ? context.options().records().of(context.partition().topic()) : Optional.empty();
  }

  /**
   * Checks the batches that start between two positions, up to the first invalid one.
   *
   * @param from where a batch should start
   */
  PieceFacts run(int from, int to) throws IOException {
    walk.seek(from);
    try (RecordsCheck records = new RecordsCheck(log, findings, contents)) {
      boolean isBatch = true;
      while (walk.end() < to && batches.size() < MOST_BATCHES && isBatch) {
        isBatch = walk.nextValid();
        if (isBatch) {
          check(records);
        }
      }
      return new PieceFacts(
          walk.end(),
          !isBatch,
          batches,
          new Traits(headers.isCompacted(), hasProducers),
          records.nullKeys(),
          findings);
    }
  }

  private void check(RecordsCheck records) throws IOException {
    RecordBatch batch = walk.batch();
    hasProducers |= batch.hasProducerId();
    headers.check(batch, walk.position());
    batches.add(BatchFacts.of(batch, walk.position()));
    if (isDeep) {
      records.check(walk.wholeBatch(), walk.position());
    }
  }
}
