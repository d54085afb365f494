package io.tidelog.storage.log;

import io.tidelog.disk.NonBlocking;
import io.tidelog.storage.scan.CorruptLogException;
import io.tidelog.storage.segment.AbortedTransaction;
import io.tidelog.storage.segment.Segment;
import io.tidelog.storage.txn.MarkerScan;
import io.tidelog.storage.view.LogView;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongConsumer;
import java.util.stream.Stream;

/**
 * The aborted transactions of a log, for readers. The invariant: <b>whatever a {@code .txnindex}
 * holds, a reader skips exactly the records that a marker has aborted.</b>
 *
 * <p>Entries that this process has written are trusted. Older ones are compared with the markers by
 * a {@link MarkerScan}, which reads only the transactions that a reader gets. For a long
 * transaction, the segments' summaries confirm the indexes instead. If a scan raises a suspicion,
 * {@link AbortedCheck} reads whole segments. Thread-safe, and without the log's lock.
 */
public final class AbortedTransactions {
  private static final int MAX_SCANS = 8;

  /** A marker that is farther from the read belongs to a long transaction. */
  private static final int NEAR_BYTES = 128 << 10;

  /** A scan that knows more producers is not continued, so that it does not grow with the log. */
  private static final int MAX_PRODUCERS = 1024;

  private final AbortedCheck check;
  private final AbortedSearch search;
  private final AtomicReference<Known> known;

  /**
   * What is known of the indexes.
   *
   * @param changes how often segments were reopened or replaced
   * @param trustedFrom the entries of the markers from this offset on are right
   * @param scans the latest first
   */
  private record Known(long changes, long trustedFrom, List<MarkerScan> scans) {}

  AbortedTransactions(AbortedCheck check, LogView opened) {
    this.check = check;
    this.search = new AbortedSearch(check);
    this.known = new AtomicReference<>(new Known(0, checkedFrom(opened, opened.end()), List.of()));
  }

  /** Lowers an offset past the checked segments before it. */
  private static long checkedFrom(LogView view, long offset) {
    long from = offset;
    for (int i = view.floor(offset - 1); i >= 0 && view.segment(i).aborted().isChecked(); i--) {
      from = view.segment(i).baseOffset();
    }
    return from;
  }

  /** Call it before a view is published whose indexes were read from their files again. */
  public void reopened(long end) {
    known.updateAndGet(old -> new Known(old.changes + 1, end, List.of()));
  }

  /** Call it before compaction's output is published. It lacks records that a scan has seen. */
  public void compacted(LogView next) {
    known.updateAndGet(
        old -> new Known(old.changes + 1, checkedFrom(next, old.trustedFrom), List.of()));
  }

  /** Like {@link #between}, for batches of one segment whose CRCs have been checked. */
  List<AbortedTransaction> ofBatches(LogView view, int index, long from, long upTo)
      throws IOException {
    if (!view.segment(index).batches().hasSeenTransactions()) {
      List<AbortedTransaction> found = search.between(view, index, from, upTo);
      if (found == null || found.isEmpty()) {
        return found;
      }
    }
    return between(view, from, upTo);
  }

  /**
   * Finds the aborts with a marker at or after {@code from} and a first record before {@code upTo}.
   * The result is certain for the transactions that have records in that range.
   *
   * @return null if a segment was retired meanwhile
   */
  List<AbortedTransaction> between(LogView view, long from, long upTo) throws IOException {
    return between(view, from, upTo, bytes -> {});
  }

  /**
   * The same for throttled work.
   *
   * @param scanned receives about the bytes that are read from segments
   */
  List<AbortedTransaction> between(LogView view, long from, long upTo, LongConsumer scanned)
      throws IOException {
    Known before = known.get();
    if (Math.max(from, view.localStart()) >= before.trustedFrom) {
      return search.between(view, view.floor(from), from, upTo);
    }
    try {
      while (true) {
        long rebuilds = check.rebuilds();
        try {
          return compared(view, before, from, upTo, scanned);
        } catch (MarkerScan.Suspicion suspicion) {
          checkByScanning(view, view.floor(from), view.floor(suspicion.offset), scanned);
          if (rebuilds == check.rebuilds()) {
            // The log itself lacks a marker.
            confirmBySummaries(view, before, from, scanned);
            return betweenByScanning(view, from, upTo, scanned);
          }
        }
      }
    } catch (IOException e) {
      if (view.hasRetiredSegment()) {
        return null;
      }
      throw e;
    }
  }

  /** Like {@link #between}, also for records that the log lacks. It may read all later segments. */
  List<AbortedTransaction> betweenByScanning(LogView view, long from, long upTo)
      throws IOException {
    return betweenByScanning(view, from, upTo, bytes -> {});
  }

  private List<AbortedTransaction> betweenByScanning(
      LogView view, long from, long upTo, LongConsumer scanned) throws IOException {
    int first = view.floor(from);
    Known before = known.get();
    if (from < before.trustedFrom) {
      checkByScanning(view, first, view.floor(before.trustedFrom - 1), scanned);
      if (view.hasRetiredSegment()) {
        return null;
      }
      trustFrom(view.segment(first).baseOffset(), before);
    }
    return search.between(view, first, from, upTo);
  }

  private void trustFrom(long offset, Known before) {
    known.updateAndGet(now ->
        now.changes == before.changes
            ? new Known(now.changes, Math.min(offset, now.trustedFrom), now.scans)
            : now);
  }

  /**
   * Whether summaries confirm all indexes from an offset on. A segment from Kafka has none. This
   * reads the transaction indexes, and a bounded amount of each segment.
   */
  private boolean confirmBySummaries(LogView view, Known before, long from, LongConsumer scanned)
      throws IOException {
    for (int i = view.floor(before.trustedFrom - 1); i >= view.floor(from); i--) {
      Segment segment = view.segment(i);
      if (segment.isSmall()) {
        checkByScanning(segment, scanned);
      } else if (!segment.aborted().isChecked()) {
        try {
          segment.checkAbortedBySummary();
        } catch (CorruptLogException foundAgainByTheScan) {
          return false;
        }
      }
      if (!segment.aborted().isChecked() || segment.isRetired()) {
        return false;
      }
      trustFrom(segment.baseOffset(), before);
    }
    return true;
  }

  private void checkByScanning(LogView view, int first, int last, LongConsumer scanned)
      throws IOException {
    NonBlocking.check();
    for (int i = first; i <= last; i++) {
      checkByScanning(view.segment(i), scanned);
    }
  }

  private void checkByScanning(Segment segment, LongConsumer scanned) throws IOException {
    scanned.accept(segment.aborted().isChecked() ? 0 : segment.sizeBytes());
    check.checkByScanning(segment);
  }

  private List<AbortedTransaction> compared(
      LogView view, Known before, long from, long upTo, LongConsumer scanned)
      throws IOException, MarkerScan.Suspicion {
    MarkerScan earlier = scanFor(view, before, from, upTo);
    MarkerScan scan = earlier;
    if (!earlier.hasDecided(upTo)) {
      NonBlocking.check();
      scan = new MarkerScan(earlier);
      if (!scan.decide(view, upTo, NEAR_BYTES, scanned)) {
        if (confirmBySummaries(view, before, from, scanned)) {
          return search.between(view, view.floor(from), from, upTo);
        }
        scan.decide(view, upTo, Long.MAX_VALUE, scanned);
      }
      remember(before, earlier, scan);
    }
    // After the scan, or another thread could rebuild a wrong index in between.
    List<AbortedTransaction> found = search.between(view, view.floor(from), from, upTo);
    if (found != null) {
      scan.requireHarmless(found);
    }
    return found;
  }

  private MarkerScan scanFor(LogView view, Known now, long from, long upTo) throws IOException {
    long local = Math.max(from, view.segment(0).baseOffset());
    for (MarkerScan scan : now.scans) {
      if (scan.reaches(from)
          && scan.reaches(local)
          && (scan.hasDecided(upTo) || scan.producers() <= MAX_PRODUCERS)) {
        return scan;
      }
    }
    return from == local
        ? new MarkerScan(from)
        : MarkerScan.ofAllBelow(local, check.inTransactionBefore(view));
  }

  private void remember(Known before, MarkerScan earlier, MarkerScan scan) {
    known.updateAndGet(now -> {
      Stream<MarkerScan> others = now.scans.stream().filter(other -> other != earlier);
      List<MarkerScan> scans = Stream.concat(Stream.of(scan), others).limit(MAX_SCANS).toList();
      return now.changes == before.changes ? new Known(now.changes, now.trustedFrom, scans) : now;
    });
  }
}
