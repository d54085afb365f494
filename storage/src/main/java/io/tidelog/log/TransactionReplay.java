package io.tidelog.log;

import io.tidelog.producer.EndedTransaction;
import io.tidelog.producer.OffsetRange;
import io.tidelog.producer.ProducerState;
import io.tidelog.producer.ProducerStates;
import io.tidelog.record.Codecs;
import io.tidelog.record.ControlType;
import io.tidelog.record.EndTransaction;
import io.tidelog.record.InvalidBatchException;
import io.tidelog.record.RecordBatch;
import io.tidelog.record.RecordCursor;
import io.tidelog.record.UnpackLimits;
import io.tidelog.record.compress.KafkaCodecs;
import io.tidelog.segment.AbortedTransaction;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Takes in the batches of a log again, in order, and tells which transactions were aborted. Where
 * offsets are missing the log may lack markers, and batches with which transactions began. There,
 * and only there, a {@code .txnindex} knows better than the log. For one thread.
 */
public final class TransactionReplay {
  private static final int MOST_GAPS = 64;

  private final ProducerStates states;
  private final long start;
  private final Set<Long> withoutBatches;
  private final List<OffsetRange> gaps = new ArrayList<>(0);
  private NavigableMap<Long, AbortedTransaction> indexed = new TreeMap<>();
  private Consumer<AbortedTransaction> sink = aborted -> {};
  private long next;

  /**
   * @param states the producers as they were before the first batch, as far as is known
   * @param from up to where they are known: 0 if nobody is
   * @param start where the log begins now: where below a transaction began makes no difference
   */
  public TransactionReplay(ProducerStates states, long from, long start) {
    this.states = states;
    this.next = from;
    this.start = start;
    this.withoutBatches = from > start ? Set.of() : begunBelow(start, states);
  }

  /** Whose transactions have no batch in the log, unless one comes: no index needs those. */
  private static Set<Long> begunBelow(long start, ProducerStates states) {
    return states.inTransaction().stream()
        .filter(producer -> producer.transactionStart().getAsLong() < start)
        .map(ProducerState::producerId)
        .collect(Collectors.toCollection(HashSet::new));
  }

  /**
   * The next segment.
   *
   * @param index what its {@code .txnindex} says
   * @param told gets the transactions whose markers lie in it, by rising offset of these
   */
  public void enter(List<AbortedTransaction> index, Consumer<AbortedTransaction> told) {
    indexed = new TreeMap<>();
    index.forEach(aborted -> indexed.put(aborted.lastOffset(), aborted));
    sink = told;
  }

  /** The next batch; a control batch with all its bytes. */
  public void take(RecordBatch batch) {
    passTo(batch.baseOffset());
    next = batch.nextOffset();
    if (batch.hasProducerId()) {
      Optional<AbortedTransaction> told = apply(states, batch);
      if (batch.isControl()) {
        tell(batch.baseOffset(), told);
      } else if (!withoutBatches.isEmpty()) {
        withoutBatches.remove(batch.producerId());
      }
    }
  }

  /**
   * No batch comes before this offset: what is missing up to there only the index knows.
   *
   * @return whether anything is missing
   */
  public boolean passTo(long offset) {
    if (offset <= next) {
      return false;
    }
    note(new OffsetRange(next, offset));
    states.noteGap(next);
    for (long marker : indexed.subMap(next, offset).keySet()) {
      long producerId = indexed.get(marker).producerId();
      tell(marker, states.endWithoutMarker(producerId, marker).map(TransactionReplay::aborted));
    }
    next = offset;
    return true;
  }

  /** Damage that comes next was a marker that aborts, unless the index knows what it was. */
  void takeAbort(long producerId, long marker, long endOffset) {
    if (marker >= next && indexed.subMap(next, endOffset).isEmpty()) {
      tell(marker, states.endWithoutMarker(producerId, marker).map(TransactionReplay::aborted));
    }
  }

  /** Compaction may leave any number of them, among which there is no need to tell apart. */
  private void note(OffsetRange gap) {
    int last = gaps.size() - 1;
    if (gaps.size() == MOST_GAPS) {
      gaps.set(last, new OffsetRange(gaps.get(last).start(), gap.end()));
    } else {
      gaps.add(gap);
    }
  }

  private void tell(long marker, Optional<AbortedTransaction> told) {
    AbortedTransaction known = indexed.get(marker);
    if (known != null && mayBe(known, told)) {
      sink.accept(known);
    } else {
      told.filter(aborted -> !withoutBatches.contains(aborted.producerId())).ifPresent(sink);
    }
  }

  /** Whether nothing but what is missing speaks against an entry. */
  private boolean mayBe(AbortedTransaction known, Optional<AbortedTransaction> told) {
    if (told.isEmpty()) {
      return isMissing(known.firstOffset(), known.lastOffset() + 1);
    }
    AbortedTransaction log = told.get();
    return known.producerId() == log.producerId()
        && mayBe(known.firstOffset(), log.firstOffset(), known.firstOffset())
        && mayBe(known.lastStableOffset(), log.lastStableOffset(), known.lastOffset());
  }

  private boolean mayBe(long known, long told, long upTo) {
    return Math.max(known, start) == Math.max(told, start)
        || isMissing(Math.min(known, told), Math.max(upTo, told));
  }

  private boolean isMissing(long from, long to) {
    return gaps.stream().anyMatch(gap -> gap.start() < to && gap.end() > from);
  }

  /**
   * Has a batch count for its producer.
   *
   * @return the transaction that it ended, if that does not count
   */
  static Optional<AbortedTransaction> apply(ProducerStates states, RecordBatch batch) {
    if (!batch.isControl()) {
      states.apply(batch);
      return Optional.empty();
    }
    try (Codecs codecs = KafkaCodecs.create()) {
      RecordCursor marker = new RecordCursor(codecs);
      marker.open(batch, UnpackLimits.DEFAULT);
      if (!marker.next()) {
        return Optional.empty();
      }
      ControlType outcome = ControlType.ofKey(marker.key());
      return states
          .endTransaction(batch, EndTransaction.ofValue(marker.value()).coordinatorEpoch())
          .filter(ended -> outcome == ControlType.ABORT)
          .map(TransactionReplay::aborted);
    } catch (InvalidBatchException noMarker) {
      return Optional.empty();
    }
  }

  static AbortedTransaction aborted(EndedTransaction ended) {
    return new AbortedTransaction(
        ended.producerId(), ended.firstOffset(), ended.markerOffset(), ended.lastStableOffset());
  }
}
