package io.tidelog.log;

import io.tidelog.disk.NonBlocking;
import io.tidelog.segment.AbortedTransaction;
import io.tidelog.segment.CorruptLogException;
import io.tidelog.segment.Segment;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Finds the aborted transactions that reach into a range of offsets. Each is told of by the segment
 * that holds its marker, which may come long after the range; the search ends where an entry shows
 * that everything below the end of the range had been decided. Costs a look at a number in memory
 * for each segment in which nothing was aborted.
 */
final class AbortedSearch {
  /** A search that may visit more segments than this is not quick. */
  private static final int MAX_QUICK_SEGMENTS = 256;

  /** Nor is one that scans an index for more offsets than this. */
  private static final int MAX_QUICK_OFFSETS = 20_000;

  private final IndexChecker check;

  /** Runs {@link AbortedCheck} on a segment while the log does not change. */
  @FunctionalInterface
  interface IndexChecker {
    /**
     * @param discard whether the index is known to be corrupt and must be rebuilt
     */
    void run(Segment segment, boolean discard) throws IOException;
  }

  AbortedSearch(IndexChecker check) {
    this.check = check;
  }

  /**
   * Finds those with a marker at or after {@code from} and a first record before {@code upTo}.
   *
   * @param index the segment that holds {@code from}
   * @return null if a segment went out of service meanwhile
   */
  List<AbortedTransaction> between(LogView view, int index, long from, long upTo)
      throws IOException {
    List<AbortedTransaction> found = List.of();
    boolean isComplete = false;
    for (int i = index; i < view.segmentCount() && !isComplete; i++) {
      Segment segment = view.segment(i);
      if (i - index == MAX_QUICK_SEGMENTS) {
        NonBlocking.check();
      }
      if (!segment.aborted().isChecked()) {
        NonBlocking.check();
        check.run(segment, false);
      }
      if (!segment.aborted().isEmpty()) {
        if (view.end() - from > MAX_QUICK_OFFSETS) {
          NonBlocking.check();
        }
        found = found.isEmpty() ? new ArrayList<>() : found;
        isComplete = collect(segment, from, upTo, found);
      }
      if (segment.isRetired()) {
        return null;
      }
    }
    return found;
  }

  private boolean collect(Segment segment, long from, long upTo, List<AbortedTransaction> found)
      throws IOException {
    int before = found.size();
    try {
      return segment.aborted().collect(from, upTo, found);
    } catch (CorruptLogException takenAway) {
      NonBlocking.check();
      found.subList(before, found.size()).clear();
      check.run(segment, true);
      return segment.aborted().collect(from, upTo, found);
    }
  }
}
