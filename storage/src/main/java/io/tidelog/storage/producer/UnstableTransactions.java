package io.tidelog.storage.producer;

import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The first offsets of the transactions that hold back the last stable offset: open ones, and ended
 * ones whose markers are not committed yet and so may still be truncated.
 */
final class UnstableTransactions {
  private final TreeSet<Long> open = new TreeSet<>();
  private final TreeMap<Long, Long> endedByMarker = new TreeMap<>();
  private final TreeSet<Long> ended = new TreeSet<>();
  private long committedTo = Long.MAX_VALUE;

  void begin(long start) {
    open.add(start);
  }

  /**
   * A transaction has ended with the marker at an offset. A replay can find another start for the
   * same marker, if batches were deleted or restored. The lower one holds.
   */
  void end(long start, long marker) {
    open.remove(start);
    if (marker >= committedTo) {
      long known = endedByMarker.getOrDefault(marker, start);
      ended.remove(known);
      ended.add(endedByMarker.merge(marker, start, Math::min));
    }
  }

  /** Advances the high watermark. */
  void commitTo(long highWatermark) {
    committedTo = highWatermark;
    while (!endedByMarker.isEmpty() && endedByMarker.firstKey() < highWatermark) {
      ended.remove(endedByMarker.pollFirstEntry().getValue());
    }
  }

  long committedTo() {
    return committedTo;
  }

  OptionalLong firstOpen() {
    return open.isEmpty() ? OptionalLong.empty() : OptionalLong.of(open.first());
  }

  /** The first offset that is not stable, at most {@code limit}. */
  long firstUnstable(long limit) {
    long first = open.isEmpty() ? limit : Math.min(limit, open.first());
    return ended.isEmpty() ? first : Math.min(first, ended.first());
  }

  /**
   * Prepares a replay of a log that now ends here. Forgets the open transactions, and the ended
   * ones whose markers were truncated.
   */
  void startAgain(long end) {
    open.clear();
    while (!endedByMarker.isEmpty() && endedByMarker.lastKey() >= end) {
      ended.remove(endedByMarker.pollLastEntry().getValue());
    }
  }
}
