package io.tidelog.storage.txn;

import io.tidelog.record.RecordBatch;
import io.tidelog.storage.producer.ProducerState;
import io.tidelog.storage.scan.CorruptLogException;
import io.tidelog.storage.scan.DamagedStretch;
import io.tidelog.storage.scan.SoundWalk;
import io.tidelog.storage.segment.AbortedTransaction;
import io.tidelog.storage.segment.Extent;
import io.tidelog.storage.segment.Segment;
import io.tidelog.storage.view.LogChangedException;
import io.tidelog.storage.view.LogView;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongConsumer;

/**
 * Compares the transaction indexes with the batch headers from an offset on, as far as a read needs
 * it: up to the markers of the transactions that the read returns. It may begin anywhere, so it
 * knows nothing of earlier batches. It only suspects an index; {@code AbortedCheck} decides.
 *
 * <p>Not thread-safe. A finished scan is not changed again, and a later read continues a copy.
 */
public final class MarkerScan {
  /** Small reads share one step of the scan. */
  private static final int MIN_STEP_BYTES = 32 << 10;

  /** The header of a larger batch costs a page. */
  private static final int PAGE_BYTES = 4096;

  private final long start;

  /** By producer, the first batch with records that the scan has seen of its open transaction. */
  private final Map<Long, Long> open;

  /** By producer, its last marker. */
  private final Map<Long, Long> ended;

  /** The indexes agree with the markers from {@link #start} up to this offset. */
  private long next;

  /** No record is missing from this offset on, as compaction would cause. */
  private long completeFrom;

  /** The last stable offset of the previous entry. */
  private long decidedBelow;

  private long bytesLeft;

  /** An index disagrees with the log, or the log may lack a marker. */
  public static final class Suspicion extends Exception {
    /** The wrong entry is not in a segment after this offset. */
    public final long offset;

    Suspicion(long offset) {
      super(null, null, false, false);
      this.offset = offset;
    }
  }

  public MarkerScan(long start) {
    this.start = start;
    this.open = new LinkedHashMap<>();
    this.ended = new HashMap<>();
    this.next = start;
    this.completeFrom = start;
  }

  /** A scan for the records in a remote store, from the state at the first local offset. */
  public static MarkerScan ofAllBelow(long offset, List<ProducerState> inTransaction) {
    MarkerScan scan = new MarkerScan(0);
    scan.next = offset;
    scan.completeFrom = offset;
    inTransaction.stream()
        .sorted(Comparator.comparingLong(state -> state.transactionStart().orElseThrow()))
        .forEach(
            state -> scan.open.put(state.producerId(), state.transactionStart().orElseThrow()));
    return scan;
  }

  public MarkerScan(MarkerScan other) {
    this.start = other.start;
    this.open = new LinkedHashMap<>(other.open);
    this.ended = new HashMap<>(other.ended);
    this.next = other.next;
    this.completeFrom = other.completeFrom;
    this.decidedBelow = other.decidedBelow;
  }

  public int producers() {
    return open.size() + ended.size();
  }

  /** Whether a read from this offset can use or continue the scan. */
  public boolean reaches(long offset) {
    return start <= offset && offset <= next;
  }

  /** Whether it has seen the marker of each transaction that has records below an offset. */
  public boolean hasDecided(long offset) {
    return firstOpenOr(next) >= offset;
  }

  private long firstOpenOr(long offset) {
    return open.isEmpty() ? offset : open.values().iterator().next();
  }

  /**
   * Scans until it {@link #hasDecided} an offset, or has reached the end of the view.
   *
   * @param maxBytesBeyond how far it may scan past that offset
   * @param scanned receives about the bytes that it reads
   * @return false if it has stopped at that limit
   * @throws LogChangedException a segment was deleted or replaced
   */
  public boolean decide(LogView view, long upTo, long maxBytesBeyond, LongConsumer scanned)
      throws IOException, Suspicion {
    bytesLeft = maxBytesBeyond;
    for (int i = view.floor(next); !hasDecided(upTo) && next < view.end(); i++) {
      Segment segment = view.segment(i);
      ProducerSearch.pin(segment);
      try {
        scan(segment, view.extent(i), upTo, scanned);
      } catch (CorruptLogException corrupt) {
        throw new Suspicion(segment.baseOffset());
      } finally {
        segment.unpin();
      }
      if (segment.isRetired()) { // Index pages are read by file name.
        throw new LogChangedException("Segment " + segment + " is no longer in the log");
      }
      if (bytesLeft < 0) {
        return hasDecided(upTo);
      }
    }
    require(hasDecided(Math.min(upTo, view.stable())), next);
    return true;
  }

  private void scan(Segment segment, Extent extent, long upTo, LongConsumer scanned)
      throws IOException, Suspicion {
    List<DamagedStretch> corrupt = new ArrayList<>(0);
    SoundWalk walk = segment.batches().scanHeadersFrom(next, extent, corrupt::add);
    Optional<AbortedTransaction> entry = segment.aborted().next(next);
    for (long bytes = 0; bytesLeft >= 0 && (bytes < MIN_STEP_BYTES || !hasDecided(upTo)); ) {
      boolean hasBatch = walk.next();
      long offset = hasBatch ? walk.batch().baseOffset() : extent.endOffset();
      require(corrupt.isEmpty() || open.isEmpty(), next);
      corrupt.clear();
      if (offset > next) {
        completeFrom = offset;
      }
      if (hasBatch && entry.isPresent() && entry.get().lastOffset() == offset) {
        takeAbort(walk, entry.get());
        entry = segment.aborted().next(offset + 1);
      } else if (hasBatch) {
        takeUnindexed(walk);
      }
      next = hasBatch ? walk.batch().nextOffset() : offset;
      require(entry.isEmpty() || entry.get().lastOffset() >= next, next - 1);
      if (!hasBatch) {
        return;
      }
      bytes += walk.batch().sizeBytes();
      scanned.accept(Math.min(walk.batch().sizeBytes(), PAGE_BYTES));
      bytesLeft -= offset < upTo ? 0 : walk.batch().sizeBytes();
    }
  }

  private void takeUnindexed(SoundWalk walk) throws IOException, Suspicion {
    RecordBatch batch = walk.batch();
    if (batch.recordCount() == 0 || Filler.is(batch)) {
      completeFrom = batch.nextOffset();
    } else if (batch.isControl() && batch.hasProducerId()) {
      // An abort needs no entry if it has no records.
      require(
          open.remove(batch.producerId()) == null || TransactionReplay.isCommit(walk.soundBatch()),
          batch.baseOffset());
      ended.put(batch.producerId(), batch.baseOffset());
    } else if (batch.isTransactional()) {
      open.putIfAbsent(batch.producerId(), batch.baseOffset());
    }
  }

  private void takeAbort(SoundWalk walk, AbortedTransaction entry) throws IOException, Suspicion {
    long marker = entry.lastOffset();
    require(
        walk.batch().isControl()
            && walk.batch().producerId() == entry.producerId()
            && !TransactionReplay.isCommit(walk.soundBatch()),
        marker);
    requireFirstOffset(entry);
    open.remove(entry.producerId());
    ended.put(entry.producerId(), marker);
    require(mayBe(entry.decidedBelow(), firstOpenOr(marker + 1)), marker);
    decidedBelow = entry.decidedBelow();
  }

  /** Checks that the entries beyond the scan hide no record that it has seen committed. */
  public void requireHarmless(List<AbortedTransaction> found) throws Suspicion {
    for (AbortedTransaction entry : found) {
      if (entry.lastOffset() >= next && entry.firstOffset() < next) {
        requireFirstOffset(entry);
      }
    }
  }

  private void requireFirstOffset(AbortedTransaction entry) throws Suspicion {
    long producer = entry.producerId();
    require(
        entry.firstOffset() > ended.getOrDefault(producer, -1L)
            && mayBe(entry.firstOffset(), open.getOrDefault(producer, entry.lastOffset())),
        entry.lastOffset());
  }

  /** A transaction may have begun earlier than the scan saw, but only where it saw no records. */
  private boolean mayBe(long indexed, long seen) {
    return indexed == seen || (decidedBelow <= indexed && indexed < Math.min(seen, completeFrom));
  }

  private static void require(boolean agrees, long offset) throws Suspicion {
    if (!agrees) {
      throw new Suspicion(offset);
    }
  }
}
