package io.tidelog.storage.ids;

import java.util.AbstractList;
import java.util.ArrayList;
import java.util.List;

/** An immutable set of offsets, listed as ascending ranges that are not empty and do not touch. */
public final class OffsetRanges extends AbstractList<OffsetRange> {
  public static final OffsetRanges NONE = new OffsetRanges(List.of());

  private final List<OffsetRange> ranges;

  private OffsetRanges(List<OffsetRange> ranges) {
    this.ranges = ranges;
  }

  /** The offsets in {@code [from, to)}, if there are any. */
  public static OffsetRanges of(long from, long to) {
    return from < to ? new OffsetRanges(List.of(new OffsetRange(from, to))) : NONE;
  }

  /** The offsets of ranges that may overlap, in any order. */
  public static OffsetRanges of(List<OffsetRange> ranges) {
    return ranges instanceof OffsetRanges set ? set : NONE.plus(ranges);
  }

  public OffsetRanges plus(List<OffsetRange> others) {
    if (others.isEmpty()) {
      return this;
    }
    List<OffsetRange> sorted = new ArrayList<>(ranges);
    sorted.addAll(others);
    // Startup calls this, and an AOT cache cannot hold the lambda of Comparator.comparingLong.
    sorted.sort((left, right) -> Long.compare(left.start(), right.start()));
    List<OffsetRange> merged = new ArrayList<>();
    for (OffsetRange range : sorted) {
      if (!merged.isEmpty() && range.start() <= merged.get(merged.size() - 1).end()) {
        OffsetRange last = merged.remove(merged.size() - 1);
        merged.add(new OffsetRange(last.start(), Math.max(last.end(), range.end())));
      } else if (range.start() < range.end()) {
        merged.add(range);
      }
    }
    return new OffsetRanges(merged);
  }

  public OffsetRanges minus(List<OffsetRange> others) {
    OffsetRanges left = this;
    for (OffsetRange other : others) {
      left = left.minus(other.start(), other.end());
    }
    return left;
  }

  /** The offsets outside {@code [from, to)}. */
  public OffsetRanges minus(long from, long to) {
    if (isEmpty() || from >= to) {
      return this;
    }
    List<OffsetRange> left = new ArrayList<>();
    for (OffsetRange range : ranges) {
      left.addAll(of(range.start(), Math.min(range.end(), from)));
      left.addAll(of(Math.max(range.start(), to), range.end()));
    }
    return new OffsetRanges(left);
  }

  public OffsetRanges intersect(List<OffsetRange> others) {
    return minus(minus(others));
  }

  public OffsetRanges from(long start) {
    return minus(0, start);
  }

  public OffsetRanges below(long end) {
    return minus(end, Long.MAX_VALUE);
  }

  /** Whether the set has an offset in {@code [from, to)}. */
  public boolean overlaps(long from, long to) {
    OffsetRange next = firstAfter(from);
    return from < to && next != null && next.start() < to;
  }

  /** The first range that ends after an offset, or null. Reads call it, so it allocates nothing. */
  public OffsetRange firstAfter(long offset) {
    for (int i = 0; i < ranges.size(); i++) {
      if (ranges.get(i).end() > offset) {
        return ranges.get(i);
      }
    }
    return null;
  }

  @Override
  public OffsetRange get(int index) {
    return ranges.get(index);
  }

  @Override
  public int size() {
    return ranges.size();
  }
}
