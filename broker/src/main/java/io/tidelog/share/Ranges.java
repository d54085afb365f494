package io.tidelog.share;

import java.util.Collection;
import java.util.Iterator;
import java.util.Map;
import java.util.TreeMap;

/** Ranges that do not overlap, by offset. */
final class Ranges implements Iterable<Range> {
  private final TreeMap<Long, Range> byFirst = new TreeMap<>();

  @Override
  public Iterator<Range> iterator() {
    return byFirst.values().iterator();
  }

  int size() {
    return byFirst.size();
  }

  boolean isEmpty() {
    return byFirst.isEmpty();
  }

  long firstOffset() {
    return byFirst.firstKey();
  }

  /** The range with this offset, or else the next one; null if there is none. */
  Range from(long offset) {
    Map.Entry<Long, Range> entry = byFirst.floorEntry(offset);
    if (entry == null || entry.getValue().last < offset) {
      entry = byFirst.higherEntry(offset);
    }
    return entry == null ? null : entry.getValue();
  }

  /** Null if no range has this offset. */
  Range at(long offset) {
    Range range = from(offset);
    return range != null && range.first <= offset ? range : null;
  }

  void add(Range range) {
    Range later = from(range.first);
    if (range.first > range.last || (later != null && later.first <= range.last)) {
      throw new IllegalStateException(
          "Invariant violated: offsets %d to %d are empty or overlap others"
              .formatted(range.first, range.last));
    }
    byFirst.put(range.first, range);
  }

  /** Splits ranges at both ends, and returns a view of those between. */
  Collection<Range> isolate(long first, long last) {
    splitAt(first);
    splitAt(last + 1);
    return byFirst.subMap(first, true, last, true).values();
  }

  /** Whether a range has this offset and the one before it. */
  boolean isInside(long offset) {
    Range range = at(offset);
    return range != null && range.first < offset;
  }

  private void splitAt(long offset) {
    Range range = at(offset);
    if (range != null && range.first < offset) {
      byFirst.put(offset, range.splitAt(offset));
    }
  }

  /** Drops the leading ranges that are finished and stored, and joins neighbors that are alike. */
  void compact() {
    Range previous = null;
    for (Iterator<Range> each = iterator(); each.hasNext(); ) {
      Range range = each.next();
      if (previous == null && range.state.isFinished() && range.isStored()) {
        each.remove();
      } else if (previous != null && previous.canAbsorb(range)) {
        previous.last = range.last;
        each.remove();
      } else {
        previous = range;
      }
    }
  }
}
