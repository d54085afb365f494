package io.tidelog.storage.tools.verify;

import io.tidelog.record.RecordBatch;
import io.tidelog.storage.scan.BaseOffsetRule;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.segment.OffsetWitness;
import java.io.IOException;
import java.nio.file.Path;
import java.util.OptionalLong;

/**
 * Checks the order of a segment's batches: offsets increase, and leader epochs never decrease. The
 * CRC covers neither field, so only the neighbours can reveal a wrong value. Each batch is
 * therefore checked once the next one is known, and passed on with corrected values.
 */
final class BatchOrder {
  static final int ANY_EPOCH = Integer.MAX_VALUE;

  private final Path log;
  private final long baseOffset;
  private final FindingList findings;
  private final OffsetWitness witness;
  private final Sink settled;
  private final Gaps gaps = new Gaps();
  private long expected;
  private int epoch = RecordBatch.NO_LEADER_EPOCH;
  private BatchFacts pending;

  /** Receives each batch after it is checked. */
  @FunctionalInterface
  interface Sink {
    void next(BatchFacts batch) throws IOException;
  }

  /** The offset gaps between batches. Only the whole log shows whether compaction explains them. */
  static final class Gaps {
    private BatchFacts first;
    private long expectedAtFirst;
    private long count;

    private void add(BatchFacts batch, long expectedOffset) {
      if (count++ == 0) {
        first = batch;
        expectedAtFirst = expectedOffset;
      }
    }

    /** The first missing offset, if there is a gap. */
    OptionalLong first() {
      return count > 0 ? OptionalLong.of(expectedAtFirst) : OptionalLong.empty();
    }

    /** Reports one finding of this kind, if there is a gap. */
    void tell(Path log, FindingKind kind, FindingList sink) {
      if (count > 0) {
        String more = count > 1 ? "; %d more gaps follow".formatted(count - 1) : "";
        sink.add(
            Finding.of(
                    kind,
                    log,
                    first.position(),
                    "offset " + first.baseOffset() + more,
                    String.valueOf(expectedAtFirst))
                .about(expectedAtFirst, first.baseOffset()));
      }
    }
  }

  /**
   * @param baseOffset the segment's base offset
   * @param witness may overrule the offset in a batch header
   * @param settled receives each batch after it is checked
   */
  BatchOrder(Path log, long baseOffset, FindingList findings, OffsetWitness witness, Sink settled) {
    this.log = log;
    this.baseOffset = baseOffset;
    this.findings = findings;
    this.witness = witness;
    this.settled = settled;
    this.expected = baseOffset;
  }

  /** The offset after the last batch. */
  long nextOffset() {
    return pending == null ? expected : Math.max(expected, pending.nextOffset());
  }

  Gaps gaps() {
    return gaps;
  }

  /** Adds the next batch. */
  void add(BatchFacts batch) throws IOException {
    settle(OptionalLong.of(batch.baseOffset()), batch.epoch());
    pending = batch;
  }

  /** Skips bytes that are not a batch. The log continues at the given offset. */
  void skipTo(long offset) throws IOException {
    settle(OptionalLong.of(offset), ANY_EPOCH);
    expected = Math.max(expected, offset);
  }

  /**
   * Ends the segment.
   *
   * @param nextBaseOffset the base offset of the next segment, if there is one
   * @param nextEpoch the leader epoch of that segment's first batch, or {@link #ANY_EPOCH} if
   *     unknown
   */
  void end(OptionalLong nextBaseOffset, int nextEpoch) throws IOException {
    settle(nextBaseOffset, nextEpoch);
  }

  private void settle(OptionalLong next, int nextEpoch) throws IOException {
    if (pending == null) {
      return;
    }
    BatchFacts batch =
        withRightEpoch(withRightOffset(pending, next.orElse(LogPart.OPEN)), nextEpoch);
    pending = null;
    expected = batch.nextOffset();
    if (batch.epoch() > epoch) {
      epoch = batch.epoch();
    }
    settled.next(batch);
  }

  private BatchFacts withRightOffset(BatchFacts batch, long next) {
    int delta = batch.lastOffsetDelta();
    if (BaseOffsetRule.isContiguous(batch.baseOffset(), delta, expected, next)) {
      return batch;
    }
    long end = Math.min(next, BaseOffsetRule.limit(baseOffset));
    long indexed = witness.lastOffset(batch.position(), batch.lastOffset(), batch.maxTimestamp());
    if (BaseOffsetRule.isOverruled(batch.baseOffset(), delta, indexed, expected, end)) {
      batch = moved(batch, indexed - delta, (indexed - delta) + ", according to both indexes");
    } else if (!BaseOffsetRule.fits(batch.baseOffset(), delta, expected, end)
        && BaseOffsetRule.fits(expected, delta, expected, end)) {
      boolean isCertain = BaseOffsetRule.isContiguous(expected, delta, expected, end);
      return moved(batch, expected, expected + (isCertain ? "" : " or more, below the next batch"));
    }
    if (batch.baseOffset() < expected) {
      findings.add(
          Finding.of(
                  FindingKind.OFFSETS_OVERLAP,
                  log,
                  batch.position(),
                  "offsets %d to %d".formatted(batch.baseOffset(), batch.lastOffset()),
                  expected + " or more")
              .about(batch.baseOffset(), expected));
    } else if (batch.baseOffset() > expected) {
      gaps.add(batch, expected);
    }
    return batch;
  }

  /** Reports a wrong base offset and returns the batch with the right one. */
  private BatchFacts moved(BatchFacts batch, long offset, String expectedText) {
    BatchFacts right = batch.withBaseOffset(offset);
    findings.add(
        Finding.of(
                FindingKind.BASE_OFFSET_WRONG,
                log,
                batch.position(),
                "base offset " + batch.baseOffset(),
                expectedText)
            .about(offset, right.nextOffset()));
    return right;
  }

  private BatchFacts withRightEpoch(BatchFacts batch, int nextEpoch) {
    int own = batch.epoch();
    if (own == RecordBatch.NO_LEADER_EPOCH) {
      return batch;
    }
    boolean isAlone = own > epoch && nextEpoch < own && nextEpoch >= Math.max(epoch, 0);
    if (own >= epoch && !isAlone) {
      return batch;
    }
    findings.add(
        Finding.of(
                FindingKind.EPOCH_FALLS,
                log,
                batch.position(),
                "leader epoch " + own,
                isAlone ? epoch + " to " + nextEpoch : epoch + " or more")
            .about(batch.baseOffset(), batch.nextOffset()));
    return batch.withEpoch(isAlone ? nextEpoch : epoch);
  }
}
