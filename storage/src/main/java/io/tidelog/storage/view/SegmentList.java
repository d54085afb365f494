package io.tidelog.storage.view;

import io.tidelog.storage.segment.Segment;
import java.util.AbstractList;
import java.util.Arrays;
import java.util.Objects;
import java.util.RandomAccess;

/**
 * The immutable list of a view's segments, by ascending base offset. A roll takes amortized
 * constant time: the longer list shares the array, whose later slots the shorter one never reads.
 */
final class SegmentList extends AbstractList<Segment> implements RandomAccess {
  private final Segment[] slots;
  private final int size;
  private final long sealedBytes;

  private SegmentList(Segment[] slots, int size, long sealedBytes) {
    this.slots = slots;
    this.size = size;
    this.sealedBytes = sealedBytes;
  }

  /** Takes ownership of the array. Its last segment is the active one. */
  static SegmentList of(Segment[] segments) {
    BrokenInvariant.check(segments.length > 0, "a log has a segment", segments.length, 1);
    return new SegmentList(segments, segments.length, bytesOf(segments, segments.length - 1));
  }

  private static long bytesOf(Segment[] segments, int count) {
    long bytes = 0;
    for (int i = 0; i < count; i++) {
      bytes += segments[i].sizeBytes();
    }
    return bytes;
  }

  /** The list after a roll. Requires the log's lock. */
  SegmentList withActive(Segment next) {
    boolean isSlotFree = size < slots.length && slots[size] == null;
    Segment[] longer = isSlotFree ? slots : copyFrom(0);
    longer[size] = next;
    return new SegmentList(longer, size + 1, sealedBytes + active().sizeBytes());
  }

  /** Copies the array, so that the dropped segments can be collected. */
  SegmentList withoutOldest(int count) {
    return new SegmentList(copyFrom(count), size - count, sealedBytes - bytesOf(slots, count));
  }

  private Segment[] copyFrom(int first) {
    int kept = size - first;
    Segment[] copy = new Segment[kept + kept / 2 + 1];
    System.arraycopy(slots, first, copy, 0, kept);
    return copy;
  }

  Segment active() {
    return slots[size - 1];
  }

  /** The total size of all segments but the active one. */
  long sealedBytes() {
    return sealedBytes;
  }

  Segment[] copy() {
    return Arrays.copyOf(slots, size);
  }

  @Override
  public Segment get(int index) {
    return slots[Objects.checkIndex(index, size)];
  }

  @Override
  public int size() {
    return size;
  }
}
