package io.tidelog.readonly;

import io.tidelog.disk.Internal;
import io.tidelog.log.TransactionReplay;
import io.tidelog.producer.ProducerState;
import io.tidelog.producer.ProducerStates;
import io.tidelog.record.RecordBatch;
import io.tidelog.segment.AbortedTransaction;
import io.tidelog.segment.DamagedStretch;
import io.tidelog.segment.LogPart;
import io.tidelog.segment.LostOffsetsException;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * Runs ahead of one reader to the markers of its transactions. {@link TransactionReplay} decides,
 * as in a broker, so a wrong or missing {@code .txnindex} exposes no aborted record. For one
 * thread.
 */
@Internal
@NullMarked
public final class Outcomes {
  /** Each step opens the file, so it reads on after the marker that it needs. */
  private static final int STEP_BYTES = 64 << 10;

  private final ReadOnlyPartition partition;
  private final BatchCursor ahead;
  private final ProducerStates producers;
  private final TransactionReplay replay;

  /** Those that the reader has not passed, by producer id and in offset order. */
  private final Map<Long, Deque<AbortedTransaction>> aborts = new HashMap<>();

  /** By producer id, a corrupt range that may hold its marker, which no index is sure to list. */
  private final Map<Long, DamagedStretch> undecided = new HashMap<>();

  private long askedTo;
  private long enteredTo;
  private long stepBytes;

  /** Begins at the base offset of the first batch that will be asked for. */
  public Outcomes(ReadOnlyPartition partition, long from) {
    this.partition = partition;
    this.ahead = new BatchCursor(partition, from);
    this.producers = new ProducerStates(partition.name());
    this.replay = new TransactionReplay(producers, from, from);
  }

  /** False if a new object is needed for this offset, or is cheaper. */
  public boolean continuesAt(long offset) {
    return askedTo <= offset && offset < enteredTo;
  }

  /**
   * For a transactional batch with records, below the last stable offset.
   *
   * @throws LostOffsetsException for this batch, if nothing shows its outcome
   */
  public boolean isAborted(RecordBatch batch) throws IOException {
    long offset = batch.baseOffset();
    long producerId = batch.producerId();
    askedTo = offset;
    while (ahead.offset() < partition.endOffset()
        && (ahead.offset() <= offset || beganBy(producerId, offset))) {
      step();
    }
    DamagedStretch corrupt = undecided.get(producerId);
    if (corrupt != null && corrupt.holds(offset)) {
      LogPart part =
          new LogPart(corrupt.part().from(), corrupt.part().to(), offset, batch.nextOffset());
      throw new LostOffsetsException(
          new DamagedStretch(corrupt.file(), part, "a transaction may have lost its marker"));
    }
    Deque<AbortedTransaction> own = aborts.get(producerId);
    while (own != null && !own.isEmpty() && own.element().lastOffset() < offset) {
      own.remove();
    }
    return own != null && !own.isEmpty() && own.element().firstOffset() <= batch.lastOffset();
  }

  private boolean beganBy(long producerId, long offset) {
    return producers
        .active(producerId)
        .filter(producer -> producer.transactionStart().orElse(Long.MAX_VALUE) <= offset)
        .isPresent();
  }

  private void step() throws IOException {
    if (ahead.offset() >= enteredTo) {
      ListedSegment segment = partition.segmentOf(ahead.offset());
      replay.enter(
          partition.files().abortedIn(segment.baseOffset()),
          aborted ->
              aborts.computeIfAbsent(aborted.producerId(), id -> new ArrayDeque<>(1)).add(aborted));
      enteredTo = segment.endOffset();
    }
    stepBytes = 0;
    try {
      ahead.advance(
          batch -> {
            replay.take(batch);
            stepBytes += batch.sizeBytes();
            return stepBytes < STEP_BYTES;
          });
      replay.passTo(ahead.offset());
    } catch (LostOffsetsException lost) {
      pass(lost.stretch());
    }
  }

  private void pass(DamagedStretch corrupt) {
    LogPart part = corrupt.part();
    ahead.seek(part.endOffset());
    replay.passTo(part.endOffset());
    if (part.endOffset() > partition.recoveryPoint()) {
      for (ProducerState open : producers.inTransaction()) {
        LogPart since =
            new LogPart(
                part.from(), part.to(), open.transactionStart().getAsLong(), part.endOffset());
        undecided.merge(
            open.producerId(),
            new DamagedStretch(corrupt.file(), since, corrupt.finding()),
            (earlier, later) -> earlier.endingAt(part.endOffset()));
      }
    }
  }
}
