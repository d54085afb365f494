package io.tidelog.storage.readonly;

import io.tidelog.record.RecordBatch;
import io.tidelog.storage.producer.ProducerStates;
import io.tidelog.storage.scan.DamagedStretch;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.segment.AbortedTransaction;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Finds out how the transactions of batches ended. A wrong or missing {@code .txnindex} exposes no
 * aborted record: an index counts only if its summary confirms it, and otherwise a {@link Replay}
 * runs ahead to the marker. The producer snapshots show in which segment that is. For one thread.
 */
@NullMarked
public final class Outcomes {
  /** A replay with more aborts is dropped when its reader has passed half of it. */
  private static final int MAX_KEPT_ABORTS = 1 << 16;

  private static final int NEAR_OFFSETS = 1000;

  private final ReadOnlyPartition partition;
  private Optional<Ending> ending = Optional.empty();
  private Optional<Replay> replay = Optional.empty();
  private long replayFrom;

  /** Of the transactions that outlast the current segment, by first offset. */
  private final Map<Long, Outcome> spanning = new HashMap<>();

  /**
   * What is known about the end of a segment without a scan.
   *
   * @param producers from the snapshot there
   * @param aborts present with a snapshot and a summary
   */
  private record Ending(
      ListedSegment segment,
      long offset,
      Optional<ProducerStates> producers,
      Optional<AbortWindow> aborts) {

    /** Where the transaction begins that is still open at the end; else the end. */
    long openSince(long producerId) {
      return producers
          .map(states -> states.stateOf(producerId).transactionStart().orElse(offset))
          .orElse(offset);
    }

    /** For a transaction that has ended in the segment. */
    Optional<Outcome> byIndex(long producerId, long batchOffset) throws IOException {
      return aborts.isEmpty() ? Optional.empty() : aborts.get().outcome(producerId, batchOffset);
    }
  }

  public Outcomes(ReadOnlyPartition partition) {
    this.partition = partition;
  }

  /** All aborted transactions, by the offset of their markers. Scans the log. */
  public static List<AbortedTransaction> allAborts(ReadOnlyPartition partition) throws IOException {
    long first = partition.segmentOf(0).baseOffset();
    Replay all = new Replay(partition, new ProducerStates(partition.name()), first, first);
    while (!all.isAtEnd()) {
      all.step();
    }
    return all.aborts();
  }

  /** A batch that has no transaction or no records hides nothing, and counts as committed. */
  public Outcome of(RecordBatch header) throws IOException {
    if (!header.isTransactional() || header.isControl() || header.recordCount() == 0) {
      return new Outcome.Committed();
    }
    long offset = header.baseOffset();
    Outcome outcome = find(header.producerId(), offset);
    if (outcome instanceof Outcome.Open && partition.lastStableOffsetUpTo(offset + 1) > offset) {
      LogPart rest = new LogPart(0, 0, offset, partition.endOffset());
      return new Outcome.Unknown(
          new DamagedStretch(partition.segmentOf(offset).file(), rest, "no marker was found"),
          /* isServed= */ true);
    }
    return outcome;
  }

  private Outcome find(long producerId, long offset) throws IOException {
    ListedSegment segment = partition.segmentOf(offset);
    if (ending.filter(known -> known.segment.baseOffset() == segment.baseOffset()).isEmpty()) {
      Ending next = endingOf(segment);
      ending = Optional.of(next);
      spanning.keySet().removeIf(start -> !isOpenAt(next, start));
    }
    Ending end = ending.orElseThrow();
    long start = end.openSince(producerId);
    if (start <= offset) {
      if (!spanning.containsKey(start)) {
        spanning.put(start, after(end, producerId, offset));
      }
      return spanning.get(start);
    }
    Optional<Outcome> indexed = end.byIndex(producerId, offset);
    return indexed.isPresent() ? indexed.get() : replayAt(offset).outcome(producerId, offset);
  }

  private static boolean isOpenAt(Ending end, long start) {
    return end.producers.stream()
        .flatMap(states -> states.inTransaction().stream())
        .anyMatch(producer -> producer.transactionStart().getAsLong() == start);
  }

  /** For a transaction that is open at the end of a segment. Reads only the marker's segment. */
  private Outcome after(Ending first, long producerId, long offset) throws IOException {
    long from = first.offset;
    ProducerStates before = partition.snapshotAt(from).orElse(first.producers.orElseThrow());
    while (from < partition.endOffset()) {
      ListedSegment segment = partition.segmentOf(from);
      long to = endOf(segment);
      Optional<ProducerStates> next = partition.snapshotAt(to);
      if (next.isEmpty() || next.get().stateOf(producerId).transactionStart().orElse(to) > offset) {
        Optional<Outcome> indexed = endingOf(segment).byIndex(producerId, offset);
        return indexed.isPresent()
            ? indexed.get()
            : new Replay(partition, before, from, offset).outcome(producerId, offset);
      }
      before = next.get();
      from = to;
    }
    return new Outcome.Open();
  }

  private long endOf(ListedSegment segment) {
    return Math.min(segment.endOffset(), partition.endOffset());
  }

  private Ending endingOf(ListedSegment segment) throws IOException {
    long end = endOf(segment);
    Optional<ProducerStates> producers = partition.snapshotAt(end);
    Optional<ConfirmedIndex> confirmed =
        producers.isPresent() ? partition.confirmedIndex(segment, end) : Optional.empty();
    return new Ending(segment, end, producers, confirmed.map(AbortWindow::new));
  }

  private Replay replayAt(long offset) {
    // A replay that is a little behind continues, which spares a lookup.
    boolean isReusable =
        replay
            .filter(last -> replayFrom <= offset)
            .filter(
                last -> offset - last.offset() < Math.min(last.offset() - replayFrom, NEAR_OFFSETS))
            .filter(last ->
                last.abortCount() < MAX_KEPT_ABORTS || offset - replayFrom < last.offset() - offset)
            .isPresent();
    if (!isReusable) {
      replayFrom = offset;
      replay =
          Optional.of(new Replay(partition, new ProducerStates(partition.name()), offset, offset));
    }
    return replay.orElseThrow();
  }
}
