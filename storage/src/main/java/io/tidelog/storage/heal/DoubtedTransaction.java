package io.tidelog.storage.heal;

import io.tidelog.record.ControlType;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.checkpoint.SideFile;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.OffsetRanges;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.LogHandle;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.loss.LostRanges;
import io.tidelog.storage.producer.ActiveProducer;
import io.tidelog.storage.producer.EndTransactionMarker.Outcome;
import io.tidelog.storage.scan.DamagedStretch;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.scan.SoundWalk;
import io.tidelog.storage.segment.DamagedMarker;
import io.tidelog.storage.segment.Segment;
import io.tidelog.storage.txn.Filler;
import io.tidelog.storage.txn.ProducerSearch;
import io.tidelog.storage.view.LogView;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** An open transaction that may have lost its marker, in a log that this broker leads. */
public final class DoubtedTransaction {
  public static final long UNKNOWN_TIME = -1;

  /** Every startup may search this far for each open transaction, while its producer waits. */
  private static final long MAX_MARKER_SEARCH_BYTES = 64 << 20;

  private final PartitionLog log;
  private final LostRanges lost;
  private final ActiveProducer producer;
  private final int ledEpoch;

  /**
   * What the log shows about the transaction.
   *
   * @param hasGap whether offsets after its first batch are corrupt, missing or given up
   * @param continuesAfterGap whether its producer has a batch after such offsets. That batch may
   *     belong to a later transaction, and one marker would end both.
   * @param corruptMarker the outcome, if the first such offset is its marker and is still readable
   * @param afterMs when the producer's previous marker was appended; 0 if it has had none, and
   *     {@link #UNKNOWN_TIME} if the log does not show that
   * @param firstMs the timestamp of its first batch, which its producer may have chosen
   */
  public record Evidence(
      boolean hasGap,
      boolean continuesAfterGap,
      Optional<Outcome> corruptMarker,
      long afterMs,
      long firstMs) {}

  public DoubtedTransaction(PartitionLog log, ActiveProducer producer) {
    this.log = log;
    this.lost = log.handle().lost();
    this.producer = producer;
    this.ledEpoch = ledEpoch();
  }

  private int ledEpoch() {
    return log.handle().replication().ledEpoch();
  }

  public TopicPartition partition() {
    return log.topicPartition();
  }

  /** Its producer, as it was when the doubt began. */
  public ActiveProducer producer() {
    return producer;
  }

  public long start() {
    return producer.transactionStart().orElseThrow();
  }

  /** False once it has ended or is confirmed, and when this replica's leader epoch is over. */
  public boolean isInDoubt() {
    return !log.isClosed()
        && ledEpoch() == ledEpoch
        && log.transactions()
            .activeProducer(producer.producerId())
            .filter(now -> now.mayHaveEnded() && now.transactionStart().getAsLong() == start())
            .isPresent();
  }

  /** Lets its producer and its coordinator continue, because it is known to be still open. */
  public void confirmOpen() {
    LogHandle handle = log.handle();
    handle.betweenAppends(
        () -> handle.producers().states().confirmOpen(producer.producerId(), start()));
  }

  /** Whether this replica has found, perhaps before a restart, that no coordinator knows it. */
  public boolean wasUndecided() {
    return !lost.state().get(SideFile.UNDECIDED).intersect(firstOf(start())).isEmpty();
  }

  /**
   * Records that durably. A later transaction of the producer could otherwise be mistaken for this
   * one.
   */
  public void setUndecided(boolean isUndecided) throws IOException {
    List<OffsetRange> open =
        log.transactions().activeProducers().stream()
            .flatMapToLong(one -> one.transactionStart().stream())
            .sorted()
            .mapToObj(start -> new OffsetRange(start, start + 1))
            .toList();
    lost.change(
        SideFile.UNDECIDED,
        known -> {
          OffsetRanges kept = known.intersect(open);
          return isUndecided ? kept.plus(firstOf(start())) : kept.minus(firstOf(start()));
        });
  }

  private static List<OffsetRange> firstOf(long start) {
    return List.of(new OffsetRange(start, start + 1));
  }

  /** Which marker a crash may have taken, together with the end of the log. */
  public enum LostMarker {
    /** This replica has not crashed. */
    NONE,
    /** The run that crashed had synced its ABORT markers. */
    COMMIT,
    /** That run was Kafka, a release before 0.5, or one that did not sync its decisions. */
    ANY
  }

  public LostMarker lostMarker() {
    if (lost.mayHaveLostTailAfter(start())) {
      return LostMarker.ANY;
    }
    if (!log.transactions().followsSyncedCrash()) {
      return LostMarker.NONE;
    }
    return wasUndecided() ? LostMarker.ANY : LostMarker.COMMIT;
  }

  /** Whether offsets after its start are lost, and a source may still supply them. */
  public boolean hasLostOffsets() {
    return LogHealing.of(log).awaited().stream().anyMatch(range -> range.end() > start());
  }

  /**
   * Reads the log from the transaction on, up to {@link ProducerSearch#MAX_BYTES}.
   *
   * @param needsTime whether to search for the previous marker too
   */
  public Evidence read(boolean needsTime) throws IOException {
    return read(log, producer.producerId(), start(), needsTime);
  }

  static Evidence read(PartitionLog log, long producerId, long start, boolean needsTime)
      throws IOException {
    LogView view = log.handle().openView();
    long from = Math.max(start, view.localStart());
    long afterMs = UNKNOWN_TIME;
    if (needsTime && start == from) {
      List<RecordBatch> earlier =
          ProducerSearch.before(view, producerId, start, 1, MAX_MARKER_SEARCH_BYTES);
      if (earlier.isEmpty()) {
        if (view.localStart() == 0 && view.sizeBytes() < MAX_MARKER_SEARCH_BYTES) {
          from = 0;
          afterMs = 0;
        }
      } else if (earlier.get(0).isControl() && earlier.get(0).maxTimestamp() > 0) {
        from = earlier.get(0).baseOffset();
        afterMs = earlier.get(0).maxTimestamp();
      }
    }
    Scan scan = new Scan(producerId, start, from, afterMs);
    // The offsets that only a remote store has may have been followed by a loss.
    scan.hasGap = Math.max(start, view.start()) < view.localStart();
    for (int i = view.floor(from); i < view.segmentCount() && !scan.isAtLimit(); i++) {
      scan.read(view, i);
    }
    if (!scan.isAtLimit()) {
      scan.reach(view.end());
    }
    return new Evidence(
        scan.hasGap,
        scan.continuesAfterGap,
        Optional.ofNullable(scan.marker),
        scan.afterMs,
        scan.firstMs);
  }

  private static final class Scan {
    private final long producerId;
    private final long start;
    private long next;
    private long afterMs;
    private long firstMs = UNKNOWN_TIME;
    private long bytes;
    private boolean hasGap;
    private boolean continuesAfterGap;
    private Outcome marker;

    Scan(long producerId, long start, long from, long afterMs) {
      this.producerId = producerId;
      this.start = start;
      this.next = from;
      this.afterMs = afterMs;
    }

    boolean isAtLimit() {
      return bytes >= ProducerSearch.MAX_BYTES;
    }

    void read(LogView view, int index) throws IOException {
      Segment segment = view.segment(index);
      List<DamagedStretch> corrupt = new ArrayList<>(0);
      ProducerSearch.pin(segment);
      try {
        SoundWalk walk = segment.batches().walkFrom(next, view.extent(index), corrupt::add);
        for (boolean hasBatch = true; hasBatch && !isAtLimit(); corrupt.clear()) {
          hasBatch = walk.next();
          for (DamagedStretch range : corrupt) {
            readMarker(segment, range.part());
          }
          if (hasBatch && !Filler.is(walk.batch())) {
            take(walk.batch());
          }
        }
      } finally {
        segment.unpin();
      }
    }

    private void readMarker(Segment segment, LogPart part) throws IOException {
      if (!hasGap && part.firstOffset() == next && next > start) {
        List<Long> open = List.of(producerId);
        if (DamagedMarker.ended(segment, part, open, ControlType.COMMIT).isPresent()) {
          marker = Outcome.COMMIT;
        } else if (DamagedMarker.aborted(segment, part, open).isPresent()) {
          marker = Outcome.ABORT;
        }
      }
    }

    private void take(RecordBatch batch) {
      reach(batch.baseOffset());
      next = batch.nextOffset();
      bytes += next > start ? batch.sizeBytes() : 0;
      continuesAfterGap |= hasGap && batch.producerId() == producerId;
      firstMs = batch.baseOffset() == start ? batch.maxTimestamp() : firstMs;
      if (afterMs == 0 && batch.baseOffset() == start && batch.baseSequence() > 0) {
        afterMs = UNKNOWN_TIME; // It has written to an earlier topic of this name.
      }
    }

    void reach(long offset) {
      if (offset > next && next < start) {
        afterMs = UNKNOWN_TIME; // A later marker may have been there.
      }
      hasGap |= offset > next && offset > start;
    }
  }
}
