package io.tidelog.storage.readonly;

import io.tidelog.storage.segment.AbortedTransaction;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * The aborts of a {@link ConfirmedIndex} near one reader. The window grows each time it moves, so
 * one read loads few entries, and a whole segment takes few searches. For one thread.
 */
@NullMarked
final class AbortWindow {
  private static final int FIRST_OFFSETS = 128;
  private static final int MAX_OFFSETS = 1 << 20;

  private final ConfirmedIndex index;
  private long from;
  private long upTo;

  /** By producer id, then by the offset of the marker. Empty if the index has changed. */
  private Optional<Map<Long, NavigableMap<Long, AbortedTransaction>>> aborts = Optional.empty();

  AbortWindow(ConfirmedIndex index) {
    this.index = index;
  }

  /** For a transaction that has ended in the segment. Empty if the index has changed. */
  Optional<Outcome> outcome(long producerId, long offset) throws IOException {
    if (offset < from || offset >= upTo) {
      long end = offset + Math.clamp(4 * (upTo - from), FIRST_OFFSETS, MAX_OFFSETS);
      aborts = index.between(offset, end).map(AbortWindow::byProducer);
      from = offset;
      upTo = end;
    }
    return aborts.map(all ->
        Optional.ofNullable(all.get(producerId))
            .map(own -> own.ceilingEntry(offset))
            .map(Map.Entry::getValue)
            .filter(abort -> abort.firstOffset() <= offset)
            .<Outcome>map(Outcome.Aborted::new)
            .orElseGet(Outcome.Committed::new));
  }

  private static Map<Long, NavigableMap<Long, AbortedTransaction>> byProducer(
      List<AbortedTransaction> aborts) {
    Map<Long, NavigableMap<Long, AbortedTransaction>> all = new HashMap<>();
    for (AbortedTransaction abort : aborts) {
      all.computeIfAbsent(abort.producerId(), _ -> new TreeMap<>()).put(abort.lastOffset(), abort);
    }
    return all;
  }
}
