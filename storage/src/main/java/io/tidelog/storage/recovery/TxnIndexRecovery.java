package io.tidelog.storage.recovery;

import io.tidelog.record.RecordBatch;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.scan.CorruptLogException;
import io.tidelog.storage.segment.Segment;
import io.tidelog.storage.txn.LogProducers;
import io.tidelog.storage.txn.RecoveryReplay;
import java.io.IOException;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Rebuilds the {@code .txnindex} of the segments that recovery reread. Checks those of the other
 * segments, and rebuilds any that is wrong. Reads them again only after damage or a gap.
 */
final class TxnIndexRecovery {
  private final LogProducers producers;
  private final RecoveryReplay replay;
  private final Consumer<String> repairs;
  private final NavigableSet<Long> unchecked = new TreeSet<>();
  private boolean sawMarker;

  /**
   * @param producers the log's producer state, not restored yet
   * @param repairs notified of wrong indexes
   */
  TxnIndexRecovery(LogProducers producers, RecoveryReplay replay, Consumer<String> repairs) {
    this.replay = replay;
    this.producers = producers;
    this.repairs = repairs;
  }

  /** The segment with this base offset has an index. */
  void found(long baseOffset) {
    unchecked.add(baseOffset);
  }

  /** Notes a batch of a reread segment. */
  void seen(RecordBatch batch) {
    sawMarker |= batch.isControl() && batch.hasProducerId();
  }

  /** Notes a corrupt range in a reread segment, which may have held a marker. */
  void seenDamage() {
    sawMarker = true;
  }

  /**
   * Rebuilds the indexes from segment {@code first} on, after all their batches were seen.
   *
   * @param log starts at the offset below which the indexes are complete, and ends at the log end
   *     offset
   */
  void rebuild(List<Segment> segments, int first, OffsetRange log) throws IOException {
    long from = segments.get(first).baseOffset();
    NavigableSet<Long> stale = unchecked.tailSet(from, true);
    if (!sawMarker && stale.isEmpty()) {
      segments
          .subList(first, segments.size())
          .forEach(segment -> segment.aborted().checked(List.of()));
    } else if (replay.reaches(log.end())) {
      for (Segment segment : segments.subList(first, segments.size())) {
        segment.aborted().replace(replay.abortsOf(segment)::forEach);
      }
    } else {
      LogProducers then = producers.before(from, segments.subList(0, first));
      for (int i = first; i < segments.size(); i++) {
        Segment segment = segments.get(i);
        long end = endOf(segments, i, log.end());
        segment.aborted().replace(sink -> then.replay(segment, end, log.start(), sink));
      }
    }
    segments.subList(first, segments.size()).forEach(Segment::writeSummaryIfSealed);
    stale.clear();
  }

  /** Checks the indexes that were not rebuilt. */
  void check(List<Segment> segments, long end) throws IOException {
    for (int i = 0; i < segments.size() && !unchecked.isEmpty(); i++) {
      Segment segment = segments.get(i);
      long next = endOf(segments, i, end);
      if (unchecked.remove(segment.baseOffset())) {
        check(segment, next, segments.subList(0, i));
      }
    }
  }

  private static long endOf(List<Segment> segments, int index, long end) {
    return index + 1 < segments.size() ? segments.get(index + 1).baseOffset() : end;
  }

  private void check(Segment segment, long end, List<Segment> earlier) throws IOException {
    try {
      segment.aborted().checkLast(segment.baseOffset(), end);
    } catch (CorruptLogException damage) {
      LogProducers then = producers.before(segment.baseOffset(), earlier);
      segment.aborted().replace(sink -> then.replay(segment, end, end, sink));
      repairs.accept(damage.getMessage() + "; the index was rebuilt");
    }
  }
}
