package io.tidelog.storage.log;

import io.tidelog.disk.NonBlocking;
import io.tidelog.storage.scan.CorruptLogException;
import io.tidelog.storage.segment.AbortedTransaction;
import io.tidelog.storage.segment.Segment;
import io.tidelog.storage.view.LogView;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Finds the aborted transactions that overlap a range of offsets. Each is indexed in the segment
 * that holds its marker, which may be far beyond the range. The search ends at an entry which shows
 * that all transactions below the range's end were decided. The last long run of segments without
 * aborts is cached and skipped, so a log without aborts is searched in constant time.
 */
final class AbortedSearch {
  /** A search that visits more segments than this counts as blocking. */
  private static final int MAX_QUICK_SEGMENTS = 256;

  /** A search that scans an index for more offsets than this counts as blocking. */
  private static final int MAX_QUICK_OFFSETS = 20_000;

  /** A shorter run of segments without aborts is not worth remembering. */
  private static final int MIN_RUN_SEGMENTS = 8;

  private final AbortedCheck check;
  private volatile Run knownRun;

  /**
   * Sealed segments without aborts. Truncating any of them removes or replaces the last one.
   *
   * @param rebuilds {@link AbortedCheck#rebuilds} before they were visited
   */
  private record Run(long firstBaseOffset, Segment last, long rebuilds) {}

  AbortedSearch(AbortedCheck check) {
    this.check = check;
  }

  /**
   * Finds the aborts with a marker at or after {@code from} and a first record before {@code upTo}.
   *
   * @param index the segment that holds {@code from}
   * @return null if a segment was retired during the search
   */
  List<AbortedTransaction> between(LogView view, int index, long from, long upTo)
      throws IOException {
    List<AbortedTransaction> found = List.of();
    boolean isComplete = false;
    // Read before the first segment's retirement is checked: compaction replaces that segment
    // before it drops the aborts of its records from later ones.
    long rebuilds = check.rebuilds();
    Run known = knownRun(rebuilds);
    int runFrom = index;
    int visited = 0;
    for (int i = index; i < view.segmentCount() && !isComplete; i++) {
      Segment segment = view.segment(i);
      if (visited++ == MAX_QUICK_SEGMENTS) {
        NonBlocking.check();
      }
      boolean hasAborts = false;
      try {
        hasAborts = !segment.aborted().isEmpty();
        if (hasAborts) {
          if (view.end() - from > MAX_QUICK_OFFSETS) {
            NonBlocking.check();
          }
          found = found.isEmpty() ? new ArrayList<>() : found;
          isComplete = collect(segment, from, upTo, found);
        }
      } catch (IOException e) {
        if (!segment.isRetired()) {
          throw e;
        }
      }
      if (segment.isRetired()) {
        return null;
      }
      if (hasAborts || i == view.segmentCount() - 1) {
        remember(view, runFrom, i - 1, rebuilds);
        runFrom = i + 1;
      } else {
        i = skip(view, i, known);
      }
    }
    return found;
  }

  /** The last segment of the run that contains this one, or else this one. */
  private static int skip(LogView view, int index, Run run) {
    if (run == null || view.segment(index).baseOffset() < run.firstBaseOffset) {
      return index;
    }
    int last = view.floor(run.last.baseOffset());
    // In an older view the run's last segment may still be the active one.
    boolean isValid = view.segment(last) == run.last && last < view.segmentCount() - 1;
    return isValid ? Math.max(index, last) : index;
  }

  /** Null if there is none, or if one of its indexes may have got its entries back. */
  private Run knownRun(long rebuilds) {
    Run known = knownRun;
    return known != null
            && !check.isRunning()
            && known.rebuilds == rebuilds
            && rebuilds == check.rebuilds()
        ? known
        : null;
  }

  private void remember(LogView view, int first, int last, long rebuilds) {
    if (last - first + 1 < MIN_RUN_SEGMENTS) {
      return;
    }
    Run known = knownRun(rebuilds);
    long firstBaseOffset = view.segment(first).baseOffset();
    if (known != null && skip(view, first, known) > first) {
      firstBaseOffset = known.firstBaseOffset;
    }
    if (known == null
        || known.last != view.segment(last)
        || known.firstBaseOffset != firstBaseOffset) {
      knownRun = new Run(firstBaseOffset, view.segment(last), rebuilds);
    }
  }

  private boolean collect(Segment segment, long from, long upTo, List<AbortedTransaction> found)
      throws IOException {
    int before = found.size();
    try {
      return segment.aborted().collect(from, upTo, found);
    } catch (CorruptLogException takenAway) {
      if (segment.isRetired()) {
        throw takenAway; // Pages are read by file name, and the file was renamed.
      }
      NonBlocking.check();
      found.subList(before, found.size()).clear();
      check.repairByScanning(segment);
      return segment.aborted().collect(from, upTo, found);
    }
  }
}
