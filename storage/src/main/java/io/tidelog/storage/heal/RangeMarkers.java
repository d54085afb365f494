package io.tidelog.storage.heal;

import io.tidelog.record.Codecs;
import io.tidelog.record.RecordBatch;
import io.tidelog.record.compress.KafkaCodecs;
import io.tidelog.storage.append.FetchedBatches;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.producer.EndTransactionMarker;
import io.tidelog.storage.producer.EndTransactionMarker.Outcome;
import io.tidelog.storage.producer.ProducerState;
import io.tidelog.storage.producer.TransactionProtocol;
import io.tidelog.storage.segment.AbortedTransaction;
import io.tidelog.storage.txn.TransactionReplay;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * New markers for the transactions that are known to have ended in a lost range. They go into the
 * range when it is given up. Without them a transaction would get the outcome of its producer's
 * next one.
 *
 * <p>Only a replica that once had a marker knows its outcome, so the replicas exchange what they
 * know. An abort is recorded, while a commit may be inferred from the lack of an abort. So an abort
 * wins.
 */
public final class RangeMarkers {
  /**
   * Below 1 MiB. The first markers matter most, because their transactions may precede the range.
   */
  private static final int MAX_SENT = 10_000;

  private final PartitionLog log;
  private final OffsetRange range;
  private final SortedMap<Long, RecordBatch> markers = new TreeMap<>();

  /** The state before the range. */
  private final Map<Long, ProducerState> producers = new TreeMap<>();

  private RangeMarkers(PartitionLog log, OffsetRange range) {
    this.log = log;
    this.range = range;
  }

  /** For another replica, the markers of the first lost range after an offset. Reads the disk. */
  public static byte[] encode(PartitionLog log, long offset) throws IOException {
    OffsetRange lost = LogHealing.of(log).rangeAfter(offset);
    List<RecordBatch> sent =
        lost == null ? List.of() : in(log, lost, List.of()).stream().limit(MAX_SENT).toList();
    ByteBuffer bytes = ByteBuffer.allocate(sent.stream().mapToInt(RecordBatch::sizeBytes).sum());
    sent.forEach(marker -> bytes.put(marker.buffer().slice(marker.position(), marker.sizeBytes())));
    return bytes.array();
  }

  /**
   * The result of another replica's {@link #encode}.
   *
   * @throws io.tidelog.record.InvalidBatchException the first batch is invalid
   */
  public static List<RecordBatch> decode(byte[] bytes) {
    return FetchedBatches.of(ByteBuffer.wrap(bytes), Integer.MAX_VALUE);
  }

  /**
   * The markers of a range, by offset.
   *
   * @param ofOthers what each other replica has sent, for any ranges
   */
  static Collection<RecordBatch> in(
      PartitionLog log, OffsetRange range, List<List<RecordBatch>> ofOthers) throws IOException {
    RangeMarkers found = new RangeMarkers(log, range);
    found.addRecorded();
    found.addInferred(ofOthers);
    return found.markers.values();
  }

  /** Takes the aborts from the index, and the outcome from the remains of a marker. */
  private void addRecorded() throws IOException {
    LogHealing.of(log)
        .producersAt(range.start())
        .forEach(each -> producers.put(each.producerId(), each));
    for (AbortedTransaction abort :
        log.transactions().abortedByScanning(range.start(), range.end())) {
      if (abort.lastOffset() < range.end()) {
        add(abort.lastOffset(), abort.producerId(), Outcome.ABORT);
      }
    }
    for (ProducerState open : inTransaction()) {
      long start = open.transactionStart().orElseThrow();
      if (spansEarlierRange(open)) {
        continue; // Only the remains in that range can be read as its marker.
      }
      Optional<Outcome> remains =
          DoubtedTransaction.read(log, open.producerId(), start, false).corruptMarker();
      if (remains.isPresent()) {
        add(range.start(), open.producerId(), remains.get());
        producers.remove(open.producerId());
      }
    }
  }

  private void addInferred(List<List<RecordBatch>> ofOthers) throws IOException {
    Set<Long> recorded = producerIds();
    Set<Long> committed = new HashSet<>();
    for (List<RecordBatch> sent : ofOthers) {
      addAborts(sent, committed);
    }
    // The range may have only as many offsets as it had markers.
    producers.values().removeIf(producer -> producer.transactionStart().isEmpty());
    Set<Long> aborting = producerIds();
    Map<Long, Boolean> commits = LogHealing.of(log).nextOutcomes(producers.keySet(), range.end());
    commits.values().removeIf(isCommit -> !isCommit);
    Set<Long> committing = commits.keySet();
    committing.removeAll(aborting); // Their abort comes first.
    // The next commit ends these too, unless a later lost range has an abort before it.
    if (LogHealing.of(log).rangeAfter(range.end()) == null) {
      producers.keySet().removeAll(committing);
    }
    // A commit must precede the first abort of its producer.
    Map<Long, Long> firstAborts = new HashMap<>();
    markers.forEach((offset, marker) -> firstAborts.putIfAbsent(marker.producerId(), offset));
    List<ProducerState> byUrgency = new ArrayList<>(inTransaction());
    byUrgency.sort(
        Comparator.comparingLong(
                (ProducerState one) -> firstAborts.getOrDefault(one.producerId(), range.end()))
            .thenComparing(one -> committing.contains(one.producerId())));
    // The index lacks the aborts at offsets that this log never had.
    boolean missesLater =
        LogHealing.of(log).hasMissingIn(new OffsetRange(range.end(), Long.MAX_VALUE));
    long free = range.start();
    for (ProducerState open : byUrgency) {
      while (markers.containsKey(free)) {
        free++;
      }
      long id = open.producerId();
      boolean knowsAll =
          (recorded.contains(id) || !aborting.contains(id))
              && !(missesLater && committing.contains(id));
      if (free < range.end() && (committed.contains(id) || (knowsAll && isCommitted(open)))) {
        add(free, id, Outcome.COMMIT);
      }
    }
  }

  /**
   * Takes the aborts of one other replica that are new here. It knows more about those producers,
   * so it alone says whether their first transaction was committed.
   */
  private void addAborts(List<RecordBatch> sent, Set<Long> committed) {
    Set<Long> knownAborts = producerIds();
    for (RecordBatch marker : sent) {
      long offset = marker.baseOffset();
      if (!TransactionReplay.isCommit(marker)
          && range.start() <= offset
          && offset < range.end()
          && !markers.containsKey(offset)) {
        add(offset, marker.producerId(), Outcome.ABORT);
        committed.remove(marker.producerId());
        knownAborts.remove(marker.producerId());
      }
    }
    for (RecordBatch marker : sent) {
      ProducerState open = producers.get(marker.producerId());
      if (TransactionReplay.isCommit(marker)
          && !knownAborts.contains(marker.producerId())
          && open != null
          && open.transactionStart().orElse(Long.MAX_VALUE) < marker.baseOffset()
          && (open.lastOffset() < marker.baseOffset() || !spansEarlierRange(open))
          && marker.baseOffset() < range.end()) {
        committed.add(marker.producerId());
      }
    }
  }

  private boolean spansEarlierRange(ProducerState open) {
    OffsetRange first = LogHealing.of(log).rangeAfter(open.transactionStart().orElseThrow());
    return first != null && first.start() < range.start();
  }

  /** An earlier lost range may have ended a transaction, so only the last batch counts. */
  private boolean isCommitted(ProducerState open) throws IOException {
    long last = Math.max(open.transactionStart().orElseThrow(), open.lastOffset());
    return !LogHealing.of(log).hasMissed(open, range)
        && log.transactions()
            .transactionOutcome(open.producerId(), last)
            .equals(Optional.of(Outcome.COMMIT));
  }

  private List<ProducerState> inTransaction() {
    return producers.values().stream().filter(one -> one.transactionStart().isPresent()).toList();
  }

  private Set<Long> producerIds() {
    return markers.values().stream().map(RecordBatch::producerId).collect(Collectors.toSet());
  }

  private void add(long offset, long producerId, Outcome outcome) {
    ProducerState producer = producers.get(producerId);
    short epoch = producer == null ? 0 : producer.epoch();
    try (Codecs codecs = KafkaCodecs.create()) {
      RecordBatch marker =
          new EndTransactionMarker(producerId, epoch, 0, outcome, TransactionProtocol.V1)
              .batch(0, codecs);
      marker.stampBaseOffset(offset);
      marker.stampLeaderEpoch(log.epochAt(offset));
      markers.put(offset, marker);
    }
  }
}
