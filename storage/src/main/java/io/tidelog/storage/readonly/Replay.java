package io.tidelog.storage.readonly;

import io.tidelog.record.RecordBatch;
import io.tidelog.storage.producer.ProducerState;
import io.tidelog.storage.producer.ProducerStates;
import io.tidelog.storage.scan.DamagedStretch;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.scan.LostOffsetsException;
import io.tidelog.storage.scan.SoundWalk;
import io.tidelog.storage.segment.AbortedTransaction;
import io.tidelog.storage.txn.Filler;
import io.tidelog.storage.txn.TransactionReplay;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * Follows the transactions of a partition from an offset on, in steps. {@link TransactionReplay}
 * decides, as in a broker. Its invariant: <b>a transaction counts as committed only by its marker,
 * or by a valid index that lists no abort where the marker was lost.</b> For one thread.
 */
@NullMarked
final class Replay extends LargeBatches {
  /** Each step opens the file, so steps grow from the first size to the second. */
  private static final int FIRST_STEP_BYTES = 4 << 10;

  private static final int MAX_STEP_BYTES = 4 << 20;

  private final ReadOnlyPartition partition;
  private final BatchCursor cursor;
  private final ProducerStates producers;
  private final TransactionReplay replay;

  /** By producer id, then by the offset of the marker. */
  private final Map<Long, NavigableMap<Long, AbortedTransaction>> aborts = new HashMap<>();

  private final Map<Long, List<Doubt>> doubts = new HashMap<>();

  private int abortCount;
  private long stepBytes = FIRST_STEP_BYTES;
  private long leftBytes;
  private ListedSegment segment;

  /** The segment's transaction index, once it matters. */
  private List<AbortedTransaction> index = List.of();

  /** The offset after the last batch or corrupt range. */
  private long next;

  /** Where offsets were last missing. The transaction indexes matter only after that. */
  private OptionalLong missingTo = OptionalLong.empty();

  /** The last gap that compaction or a lost segment has left. */
  private Optional<DamagedStretch> gap = Optional.empty();

  /** The outcome of a producer's batches in {@code [from, to)}. */
  private record Doubt(long from, long to, Outcome.Unknown outcome) {}

  /**
   * @param producers their state before {@code from}, as far as it is known
   * @param start no batch below this offset will be asked for
   */
  Replay(ReadOnlyPartition partition, ProducerStates producers, long from, long start) {
    this.partition = partition;
    this.cursor = new BatchCursor(partition, from);
    this.producers = producers;
    this.replay = new TransactionReplay(producers, from, start);
    this.segment = partition.segmentOf(from);
    this.next = from;
    replay.enter(List.of(), this::add);
  }

  /** All batches below it have been replayed. */
  long offset() {
    return cursor.offset();
  }

  boolean isAtEnd() {
    return offset() >= partition.endOffset();
  }

  int abortCount() {
    return abortCount;
  }

  List<AbortedTransaction> aborts() {
    return aborts.values().stream()
        .flatMap(own -> own.values().stream())
        .sorted(Comparator.comparingLong(AbortedTransaction::lastOffset))
        .toList();
  }

  ProducerStates producers() {
    return producers;
  }

  /** Replays up to the marker of the transaction that a producer had open at an offset. */
  Outcome outcome(long producerId, long offset) throws IOException {
    while (!isAtEnd() && (offset() <= offset || beganBy(producerId, offset))) {
      step();
    }
    Optional<AbortedTransaction> abort =
        Optional.ofNullable(aborts.get(producerId))
            .map(own -> own.ceilingEntry(offset))
            .map(Map.Entry::getValue)
            .filter(later -> later.firstOffset() <= offset);
    Optional<Outcome.Unknown> doubt =
        doubts.getOrDefault(producerId, List.of()).stream()
            .filter(range -> range.from <= offset && offset < range.to)
            .map(Doubt::outcome)
            .min(Comparator.comparing(Outcome.Unknown::isServed));
    // After a lost marker, only an index entry shows to which transaction the next marker belongs.
    if (doubt.isPresent() && (abort.isPresent() || !doubt.get().isServed()) && !isIndexed(abort)) {
      return new Outcome.Unknown(doubt.get().lost(), /* isServed= */ false);
    } else if (abort.isPresent()) {
      return new Outcome.Aborted(abort.get());
    } else if (beganBy(producerId, offset)) {
      return new Outcome.Open();
    }
    return doubt.isPresent() ? doubt.get() : new Outcome.Committed();
  }

  private boolean isIndexed(Optional<AbortedTransaction> abort) throws IOException {
    return abort.isPresent()
        && partition.abortedIn(partition.segmentOf(abort.get().lastOffset())).contains(abort.get());
  }

  private boolean beganBy(long producerId, long offset) {
    return producers.stateOf(producerId).transactionStart().orElse(Long.MAX_VALUE) <= offset;
  }

  /** A batch that begins a transaction is always checked. */
  @Override
  public boolean covers(int position, RecordBatch header) {
    return super.covers(position, header)
        && (!header.isTransactional() || beganBy(header.producerId(), header.baseOffset()));
  }

  /** Replays some more batches, at most up to the end of their segment. */
  void step() throws IOException {
    leftBytes = stepBytes;
    stepBytes = Math.min(2 * stepBytes, MAX_STEP_BYTES);
    try {
      cursor.walk(this, this::take);
      passGap(offset());
    } catch (LostOffsetsException lost) {
      passCorrupt(lost.stretch());
    }
    if (isAtEnd() || offset() >= segment.endOffset()) {
      leaveSegment();
    }
  }

  private boolean take(SoundWalk walk) throws IOException {
    RecordBatch batch = walk.batch().isControl() ? walk.soundBatch() : walk.batch();
    passGap(batch.baseOffset());
    if (Filler.is(batch)) {
      lose(missing(batch.nextOffset()), /* isDurable= */ true);
    }
    replay.take(batch);
    next = batch.nextOffset();
    leftBytes -= batch.sizeBytes();
    return leftBytes > 0;
  }

  private void add(AbortedTransaction aborted) {
    aborts
        .computeIfAbsent(aborted.producerId(), id -> new TreeMap<>())
        .put(aborted.lastOffset(), aborted);
    abortCount++;
  }

  private DamagedStretch missing(long to) {
    return new DamagedStretch(segment.file(), new LogPart(0, 0, next, to), "offsets are missing");
  }

  private void passGap(long to) throws IOException {
    if (to <= next) {
      return;
    }
    if (partition.isGivenUp(next, to)) {
      lose(missing(to), /* isDurable= */ true);
    } else {
      gap = Optional.of(missing(to));
      skipTo(to);
    }
  }

  private void passCorrupt(DamagedStretch corrupt) throws IOException {
    LogPart part = corrupt.part();
    List<Long> open = producers.inTransaction().stream().map(ProducerState::producerId).toList();
    cursor.seek(part.endOffset());
    boolean isDurable = part.endOffset() <= partition.recoveryPoint();
    if (isDurable && segment.isOneDataBatch(part)) {
      skipTo(part.endOffset());
      return;
    }
    Optional<Long> aborted = segment.corruptAbort(part, open);
    lose(corrupt, isDurable);
    aborted
        .filter(producerId -> beganBy(producerId, part.firstOffset()))
        .ifPresent(id -> doubt(producers.stateOf(id), part.endOffset(), corrupt, false));
  }

  /** The transactions that stay open may have ended in the range, unless the index is complete. */
  private void lose(DamagedStretch range, boolean isDurable) throws IOException {
    long end = range.part().endOffset();
    skipTo(end);
    List<ProducerState> open = producers.inTransaction();
    if (!open.isEmpty() && (!isDurable || index.isEmpty())) {
      open.forEach(producer -> doubt(producer, end, range, isDurable));
    }
  }

  private void doubt(ProducerState producer, long to, DamagedStretch lost, boolean isServed) {
    long from = producer.transactionStart().getAsLong();
    doubts
        .computeIfAbsent(producer.producerId(), id -> new ArrayList<>(1))
        .add(new Doubt(from, to, new Outcome.Unknown(lost, isServed)));
  }

  private void enterWithIndex() throws IOException {
    index = partition.abortedIn(segment);
    replay.enter(index, this::add);
  }

  private void skipTo(long offset) throws IOException {
    if (missingTo.isEmpty()) {
      enterWithIndex();
    }
    replay.passTo(offset);
    next = offset;
    missingTo = OptionalLong.of(offset);
  }

  /** Only a producer snapshot distinguishes a gap that has a marker from one of compaction. */
  private void leaveSegment() throws IOException {
    if (missingTo.isEmpty()) {
      segment = partition.segmentOf(offset());
      return;
    }
    List<ProducerState> open = producers.inTransaction();
    Optional<ProducerStates> saved =
        open.isEmpty() ? Optional.empty() : partition.snapshotAt(offset());
    for (ProducerState producer : saved.isPresent() ? open : List.<ProducerState>of()) {
      long start = producer.transactionStart().getAsLong();
      long end = saved.get().stateOf(producer.producerId()).transactionStart().orElse(offset());
      if (end > start && missingTo.getAsLong() > start) {
        gap.filter(last -> last.part().endOffset() > start)
            .ifPresent(last -> doubt(producer, end, last, false));
        producers.endWithoutMarker(producer.producerId(), offset());
      }
    }
    if (!isAtEnd()) {
      segment = partition.segmentOf(offset());
      enterWithIndex();
    }
  }
}
