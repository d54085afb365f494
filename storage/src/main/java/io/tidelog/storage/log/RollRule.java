package io.tidelog.storage.log;

import io.tidelog.record.RecordBatch;
import io.tidelog.storage.append.BatchRun;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.segment.Segment;
import io.tidelog.storage.view.LogView;
import java.io.IOException;
import java.time.InstantSource;
import java.util.random.RandomGenerator;

/** Decides when a log rolls to a new segment. Guarded by the log's lock. */
final class RollRule {
  private static final long MARGIN_MS = 60_000;

  private final InstantSource clock;
  private final RandomGenerator random;
  private final SegmentBudget budget;
  private long jitterMs;

  RollRule(InstantSource clock, RandomGenerator random, SegmentBudget budget) {
    this.budget = budget;
    this.clock = clock;
    this.random = random;
  }

  /** Draws the jitter that is subtracted from segment.ms for the new active segment. */
  void drawJitter(LogSettings settings) {
    long most = Math.min(settings.segmentJitterMs(), settings.segmentMs());
    jitterMs = most == 0 ? 0 : random.nextLong(most);
  }

  /** Whether a batch, which has no offsets yet, must go to a new segment. */
  boolean isDue(LogView view, RecordBatch batch, LogSettings settings) throws IOException {
    Segment active = view.active();
    return !active.canHold(view.end() + batch.lastOffsetDelta())
        || (active.sizeBytes() > 0
            && isSpent(active, batch, settings, 0, 0)
            && mayRoll(view, batch, settings));
  }

  /** Whether a batch of up to this size, stamped within a minute, will need no roll. */
  boolean isFarFromRoll(LogView view, int maxBytes, LogSettings settings) throws IOException {
    Segment active = view.active();
    long first = active.firstTimestamp();
    return first >= 0
        && clock.millis() + MARGIN_MS - first <= settings.segmentMs() - jitterMs
        && (long) active.sizeBytes() + maxBytes <= settings.segmentBytes()
        && active.canHold(view.end() + maxBytes) // A record has more than one byte.
        && !active.isIndexFull(settings.segmentIndexBytes(), 0);
  }

  /** Whether a fetched batch that starts a write must go to a new segment. */
  boolean isDueForFetched(LogView view, RecordBatch batch, LogSettings settings)
      throws IOException {
    return !allowsFetched(view.active(), batch, settings, 0, 0)
        && (!view.active().canHold(batch.lastOffset()) || mayRoll(view, batch, settings));
  }

  private boolean mayRoll(LogView view, RecordBatch batch, LogSettings settings)
      throws IOException {
    return budget.allowsRoll(view, settings, batch.sizeBytes(), ageMs(view.active(), batch));
  }

  /** Whether a batch is sure to go to the active segment after a run that is not written yet. */
  boolean allowsAfter(BatchRun run, Segment active, RecordBatch batch, LogSettings settings)
      throws IOException {
    return active.sizeBytes() > 0 // else its age is not known yet
        && active.canHold(run.nextOffset() + batch.lastOffsetDelta())
        && !isSpent(active, batch, settings, run.sizeBytes(), run.batches().size());
  }

  /**
   * Whether a fetched batch may go to the active segment.
   *
   * @param bytesBefore the size of the batches that share its write and precede it
   */
  boolean allowsFetched(
      Segment active, RecordBatch batch, LogSettings settings, int bytesBefore, int batchesBefore)
      throws IOException {
    return active.canHold(batch.lastOffset())
        && (active.sizeBytes() == 0
            ? batchesBefore == 0
            : !isSpent(active, batch, settings, bytesBefore, batchesBefore));
  }

  private boolean isSpent(
      Segment active, RecordBatch batch, LogSettings settings, int bytesBefore, int batchesBefore)
      throws IOException {
    return (long) active.sizeBytes() + bytesBefore + batch.sizeBytes() > settings.segmentBytes()
        || ageMs(active, batch) > settings.segmentMs() - jitterMs
        || active.isIndexFull(settings.segmentIndexBytes(), batchesBefore);
  }

  private long ageMs(Segment active, RecordBatch batch) throws IOException {
    long first = active.firstTimestamp();
    return first >= 0 ? batch.maxTimestamp() - first : clock.millis() - active.openedMs();
  }
}
