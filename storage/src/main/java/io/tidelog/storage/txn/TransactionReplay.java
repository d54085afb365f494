package io.tidelog.storage.txn;

import io.tidelog.record.Codecs;
import io.tidelog.record.ControlType;
import io.tidelog.record.EndTransaction;
import io.tidelog.record.InvalidBatchException;
import io.tidelog.record.RecordBatch;
import io.tidelog.record.RecordCursor;
import io.tidelog.record.UnpackLimits;
import io.tidelog.record.compress.KafkaCodecs;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.producer.EndedTransaction;
import io.tidelog.storage.producer.ProducerSnapshots;
import io.tidelog.storage.producer.ProducerState;
import io.tidelog.storage.producer.ProducerStates;
import io.tidelog.storage.scan.CorruptLogException;
import io.tidelog.storage.scan.DamagedStretch;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.scan.SoundWalk;
import io.tidelog.storage.segment.AbortedTransaction;
import io.tidelog.storage.segment.DamagedMarker;
import io.tidelog.storage.segment.Extent;
import io.tidelog.storage.segment.Segment;
import io.tidelog.storage.segment.TxnIndex;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.stream.Collectors;

/**
 * Replays the batches of a log in order and determines which transactions were aborted. Not
 * thread-safe.
 *
 * <p>Only a marker ends a transaction. If it may be in missing or corrupt offsets, the replay uses
 * what the log recorded when that marker was written. Recovery, reads, verify and repair share
 * these rules, and the first that applies wins:
 *
 * <ol>
 *   <li>The {@code .txnindex} has an abort in those offsets, or the corrupt bytes still identify an
 *       abort marker: aborted.
 *   <li>The producer has no later batch: the transaction stays open and is in doubt, so that the
 *       producer waits until a real marker is appended ({@code DoubtedTransaction}).
 *   <li>The producer has gone on, and the index is incomplete there: hidden as if aborted, because
 *       no marker can be put before the later batches ({@link #abortOpen}).
 *   <li>The bytes identify a commit marker, or the producer's epoch shows that the transaction has
 *       ended and the complete index lacks it: committed.
 * </ol>
 *
 * <p>If the marker is destroyed after its producer has gone on, a missing or short index looks
 * complete. An aborted transaction is then visible, as in Kafka.
 */
public final class TransactionReplay {
  private static final int MOST_GAPS = 64;
  private static final int MAX_LAST_MARKERS = 65_536;

  private final ProducerStates states;
  private final long start;
  private final long knownFrom;
  private final Set<Long> openAtFirst;

  /** By producer. */
  private final Map<Long, Long> lastMarkers = new HashMap<>();

  private Set<Long> withoutBatches;
  private final List<OffsetRange> gaps = new ArrayList<>(0);
  private NavigableMap<Long, AbortedTransaction> indexed = new TreeMap<>();
  private Consumer<AbortedTransaction> sink = aborted -> {};

  /** The producers whose open transaction has a corrupt commit marker. */
  private final Set<Long> committed = new HashSet<>();

  private long next;
  private boolean distrustsIndex;
  private boolean readsOnlyHeaders;

  /**
   * @param states the producer state before the first batch, as far as it is known
   * @param from the offset up to which that state is known; 0 if it is not
   * @param start the log start offset
   */
  public TransactionReplay(ProducerStates states, long from, long start) {
    this.states = states;
    this.next = from;
    this.knownFrom = from;
    this.openAtFirst = begunBelow(from, states);
    this.start = start;
    this.withoutBatches = from > start ? Set.of() : begunBelow(start, states);
  }

  /** Producers whose open transaction has no batch in the log so far, and needs no index entry. */
  private static Set<Long> begunBelow(long start, ProducerStates states) {
    Set<Long> ids = new HashSet<>();
    for (ProducerState producer : states.inTransaction()) {
      if (producer.transactionStart().getAsLong() < start) {
        ids.add(producer.producerId());
      }
    }
    return ids;
  }

  /**
   * The earlier batches of a transaction may be in a remote store, so every abort needs its entry.
   */
  void indexEveryAbort() {
    withoutBatches = Set.of();
  }

  /** The offset of the snapshot that it began with, or 0. */
  long knownFrom() {
    return knownFrom;
  }

  /** Leaves the CRC of a large batch to its first reader. */
  void readOnlyHeaders() {
    readsOnlyHeaders = true;
  }

  /**
   * Starts the next segment.
   *
   * @param index the entries of its {@code .txnindex}
   * @param told receives the aborts whose markers are in the segment, in offset order
   */
  public void enter(List<AbortedTransaction> index, Consumer<AbortedTransaction> told) {
    indexed = new TreeMap<>();
    index.forEach(aborted -> indexed.put(aborted.lastOffset(), aborted));
    sink = told;
  }

  /** Applies the next batch. A control batch must include its records. */
  public void take(RecordBatch batch) {
    if (Filler.is(batch)) {
      return; // It stands for missing offsets.
    }
    passTo(batch.baseOffset());
    next = batch.nextOffset();
    if (batch.hasProducerId()) {
      if (followsLostCommit(batch)) {
        states.endWithoutMarker(batch.producerId(), batch.baseOffset());
      }
      dropRefutedEntries(batch);
      Optional<AbortedTransaction> told = apply(states, batch);
      if (batch.isControl()) {
        tell(batch.baseOffset(), told, true);
      } else if (!withoutBatches.isEmpty()) {
        withoutBatches.remove(batch.producerId());
      }
    }
  }

  /** No missing offsets explain an entry that contradicts a marker, or reaches across one. */
  private void dropRefutedEntries(RecordBatch batch) {
    if (!batch.isControl()) {
      return;
    }
    long producerId = batch.producerId();
    AbortedTransaction known = indexed.get(batch.baseOffset());
    if (known != null
        && (known.producerId() != producerId || isCommit(batch) || beginsTooEarly(known))) {
      indexed.remove(batch.baseOffset());
    }
    if (lastMarkers.size() == MAX_LAST_MARKERS) {
      lastMarkers.clear();
    }
    lastMarkers.put(producerId, batch.baseOffset());
  }

  /** Whether it covers offsets at which its producer is known to have had no open transaction. */
  private boolean beginsTooEarly(AbortedTransaction entry) {
    return crossesMarker(entry)
        || (!openAtFirst.contains(entry.producerId())
            && Math.max(entry.firstOffset(), start) < knownFrom);
  }

  private boolean crossesMarker(AbortedTransaction entry) {
    return Math.max(entry.firstOffset(), start)
        <= lastMarkers.getOrDefault(entry.producerId(), -1L);
  }

  /** A transaction has one epoch, and its marker has that epoch or the next. */
  private boolean followsLostCommit(RecordBatch batch) {
    if (gaps.isEmpty()) {
      return false;
    }
    ProducerState state = states.stateOf(batch.producerId());
    return committed.remove(batch.producerId())
        || (batch.producerEpoch() > state.epoch() + (batch.isControl() ? 1 : 0)
            && state.lastOffset() < gapEnd());
  }

  /** The end of the last missing range, or 0. */
  long gapEnd() {
    return gaps.isEmpty() ? 0 : gaps.get(gaps.size() - 1).end();
  }

  /**
   * Skips to an offset and applies the aborts that the index lists for the skipped range.
   *
   * @return whether any offsets were skipped
   */
  public boolean passTo(long offset) {
    if (offset <= next) {
      return false;
    }
    note(new OffsetRange(next, offset));
    for (long marker : indexed.subMap(next, offset).keySet()) {
      long producerId = indexed.get(marker).producerId();
      if (crossesMarker(indexed.get(marker))) {
        continue;
      }
      tell(marker, states.endWithoutMarker(producerId, marker).map(TransactionReplay::aborted));
    }
    next = offset;
    return true;
  }

  /**
   * Replays a segment from the batch that contains an offset.
   *
   * @param indexedTo the index lists every abort whose marker is below this offset
   * @param isRebuild whether the sink's entries become the new index. Only then does a corrupt
   *     abort marker count, since ending its transaction without an entry would expose aborted
   *     records.
   */
  void replay(
      Segment segment,
      long from,
      Extent extent,
      long indexedTo,
      boolean isRebuild,
      ProducerSnapshots snapshots,
      Consumer<AbortedTransaction> aborts)
      throws IOException {
    Optional<List<AbortedTransaction>> index =
        validEntries(segment.aborted(), segment.baseOffset());
    enter(index.orElse(List.of()), aborts);
    long validTo = index.isPresent() ? LogPart.OPEN : 0;
    long completeTo = Math.min(validTo, indexedTo);
    List<DamagedStretch> corrupt = new ArrayList<>(0);
    SoundWalk walk =
        readsOnlyHeaders
            ? segment.batches().scanHeadersFrom(from, extent, corrupt::add)
            : segment.batches().walkFrom(from, extent, corrupt::add);
    boolean hasBatch;
    do {
      hasBatch = walk.next();
      for (DamagedStretch range : corrupt) {
        takeCorruptMarker(
            segment, range.part(), isRebuild && range.part().endOffset() <= completeTo);
        skipGap(segment, range.part().endOffset(), completeTo, snapshots);
      }
      corrupt.clear();
      if (hasBatch) {
        boolean isMarker = walk.batch().isControl() && walk.batch().hasProducerId();
        take(isMarker ? walk.soundBatch() : walk.batch());
      }
    } while (hasBatch);
    skipGap(segment, extent.endOffset(), validTo, snapshots);
  }

  /** The entries of an index; empty if it is corrupt. */
  public static Optional<List<AbortedTransaction>> validEntries(TxnIndex index, long baseOffset)
      throws IOException {
    try {
      return Optional.of(index.sound(baseOffset));
    } catch (CorruptLogException corrupt) {
      return Optional.empty();
    }
  }

  private void skipGap(Segment segment, long offset, long completeTo, ProducerSnapshots snapshots)
      throws IOException {
    if (offset == LogPart.OPEN || !passTo(offset) || offset <= completeTo) {
      return;
    }
    if (!segment.isActive() || !snapshots.offsetsAfter(offset - 1).isEmpty()) {
      abortOpen(offset, snapshots, sink);
      return;
    }
    Set<Long> goneOn = new HashSet<>();
    SoundWalk rest =
        segment.batches().walkFrom(offset, new Extent(segment.sizeBytes(), LogPart.OPEN));
    while (rest.next()) {
      goneOn.add(rest.batch().producerId());
    }
    goneOn.removeAll(committed);
    abortOpen(offset, snapshots, goneOn::contains, sink);
  }

  private void takeCorruptMarker(Segment segment, LogPart range, boolean takesAbort)
      throws IOException {
    List<Long> open = states.inTransaction().stream().map(ProducerState::producerId).toList();
    DamagedMarker.ended(segment, range, open, ControlType.COMMIT)
        .filter(producer -> states.stateOf(producer).lastOffset() >= gapEnd())
        .ifPresent(committed::add);
    Optional<Long> producerId = DamagedMarker.aborted(segment, range, open);
    long marker = range.firstOffset();
    if (takesAbort
        && producerId.isPresent()
        && marker >= next
        && indexed.subMap(next, range.endOffset()).isEmpty()) {
      tell(
          marker,
          states.endWithoutMarker(producerId.get(), marker).map(TransactionReplay::aborted));
    }
  }

  /**
   * Aborts every open transaction, except those that the snapshot at {@code endOffset} still lists.
   *
   * @param endOffset the offset after the last lost marker
   */
  void abortOpen(long endOffset, ProducerSnapshots snapshots, Consumer<AbortedTransaction> aborts)
      throws IOException {
    abortOpen(endOffset, snapshots, producerId -> !committed.contains(producerId), aborts);
  }

  private void abortOpen(
      long endOffset,
      ProducerSnapshots snapshots,
      LongPredicate mayBeAborted,
      Consumer<AbortedTransaction> aborts)
      throws IOException {
    Set<OptionalLong> continued =
        snapshots.at(endOffset).stream()
            .flatMap(List::stream)
            .map(ProducerState::transactionStart)
            .collect(Collectors.toSet());
    List<ProducerState> open =
        states.inTransaction().stream()
            .filter(producer -> !continued.contains(producer.transactionStart()))
            .filter(producer -> mayBeAborted.test(producer.producerId()))
            .toList();
    long marker = endOffset - open.size();
    for (ProducerState producer : open) {
      states
          .endWithoutMarker(producer.producerId(), marker++)
          .map(TransactionReplay::aborted)
          .ifPresent(aborts);
    }
  }

  /** Compaction can leave any number of gaps, so the last ones are merged. */
  private void note(OffsetRange gap) {
    int last = gaps.size() - 1;
    if (gaps.size() == MOST_GAPS) {
      gaps.set(last, new OffsetRange(gaps.get(last).start(), gap.end()));
    } else {
      gaps.add(gap);
    }
  }

  /**
   * Makes a marker that is in the log decide alone. An entry that was written while earlier offsets
   * were missing can name the start of a transaction that had been committed in them.
   */
  void distrustIndex(boolean distrusts) {
    distrustsIndex = distrusts;
  }

  private void tell(long marker, Optional<AbortedTransaction> told) {
    tell(marker, told, false);
  }

  private void tell(long marker, Optional<AbortedTransaction> told, boolean isMarkerPresent) {
    AbortedTransaction known = indexed.get(marker);
    if (known != null && !(isMarkerPresent && distrustsIndex) && mayBe(known, told)) {
      sink.accept(known);
    } else {
      told.filter(aborted -> !withoutBatches.contains(aborted.producerId())).ifPresent(sink);
    }
  }

  /** Whether missing offsets explain every difference between an index entry and the log. */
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
   * Applies a batch to the state of its producer.
   *
   * @return the transaction that the batch aborted, if any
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

  public static boolean isCommit(RecordBatch control) {
    try (Codecs codecs = KafkaCodecs.create()) {
      RecordCursor marker = new RecordCursor(codecs);
      marker.open(control, UnpackLimits.DEFAULT);
      return marker.next() && ControlType.ofKey(marker.key()) == ControlType.COMMIT;
    } catch (InvalidBatchException noMarker) {
      return false;
    }
  }

  private static AbortedTransaction aborted(EndedTransaction ended) {
    return new AbortedTransaction(
        ended.producerId(), ended.firstOffset(), ended.markerOffset(), ended.lastStableOffset());
  }
}
