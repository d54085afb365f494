package io.tidelog.storage.view;

import io.tidelog.storage.segment.Extent;
import io.tidelog.storage.segment.Segment;
import java.nio.file.Path;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * An immutable snapshot of a partition's segments and offsets. A reader works on a single view; a
 * writer publishes the next view through one volatile field. Only the constructor checks the order
 * of the offsets:
 *
 * <pre>
 *  start &lt;= stable &lt;= highWatermark &lt;= end
 * </pre>
 */
public final class LogView {
  private final SegmentList segments;
  private final long start;
  private final long stable;
  private final long highWatermark;
  private final long end;
  private final int endPosition;

  /**
   * @param segments by ascending base offset, at least one; the last one is active
   * @param offsets the offsets, which are checked here
   * @param endPosition bytes of the active segment that are published
   */
  public LogView(Segment[] segments, Offsets offsets, int endPosition) {
    this(
        SegmentList.of(segments),
        offsets.start,
        offsets.stable,
        offsets.highWatermark,
        offsets.end,
        endPosition);
  }

  /** The four offsets of a log, each at most the next one. */
  public record Offsets(long start, long stable, long highWatermark, long end) {}

  private LogView(
      SegmentList segments,
      long start,
      long stable,
      long highWatermark,
      long end,
      int endPosition) {
    BrokenInvariant.check(start <= stable, "start offset <= last stable offset", start, stable);
    BrokenInvariant.check(
        stable <= highWatermark, "last stable offset <= high watermark", stable, highWatermark);
    BrokenInvariant.check(highWatermark <= end, "high watermark <= end offset", highWatermark, end);
    this.segments = segments;
    this.start = start;
    this.stable = stable;
    this.highWatermark = highWatermark;
    this.end = end;
    this.endPosition = endPosition;
  }

  /** Log start offset: the first offset that may be read. */
  public long start() {
    return start;
  }

  /** The first offset in the segments. It is above the log start offset only in a tiered log. */
  public long localStart() {
    return Math.max(start, segments.get(0).baseOffset());
  }

  /** Last stable offset: where a read_committed reader stops. */
  public long stable() {
    return stable;
  }

  /** High watermark: where a read_uncommitted reader stops; all below it is acknowledged. */
  public long highWatermark() {
    return highWatermark;
  }

  /** Log end offset: the offset that the next record gets. */
  public long end() {
    return end;
  }

  /** All four offsets. */
  public Offsets offsets() {
    return new Offsets(start, stable, highWatermark, end);
  }

  /** The offset that bounds a read. */
  public long bound(ReadUpTo upTo) {
    return switch (upTo) {
      case HIGH_WATERMARK -> highWatermark;
      case LAST_STABLE_OFFSET -> stable;
      case LOG_END -> end;
    };
  }

  public LogView withEnd(long newEnd, int newEndPosition, long newHighWatermark, long newStable) {
    return new LogView(segments, start, newStable, newHighWatermark, newEnd, newEndPosition);
  }

  public LogView withHighWatermark(long newHighWatermark, long newStable) {
    return new LogView(segments, start, newStable, newHighWatermark, end, endPosition);
  }

  public LogView withSegments(Segment[] newSegments) {
    return with(SegmentList.of(newSegments));
  }

  /** The view in which other segments replace those from one index up to another. */
  public LogView replacing(int from, int to, Segment... others) {
    List<Segment> next = new ArrayList<>(segmentList());
    next.subList(from, to).clear();
    next.addAll(from, List.of(others));
    return withSegments(next.toArray(Segment[]::new));
  }

  /** The view after a roll. */
  public LogView withActive(Segment next) {
    return with(segments.withActive(next));
  }

  public LogView withoutOldest(int count) {
    return with(segments.withoutOldest(count));
  }

  private LogView with(SegmentList next) {
    return new LogView(next, start, stable, highWatermark, end, next.active().sizeBytes());
  }

  /** The view truncated at a position in a segment, which becomes the active one. */
  public LogView cutAt(int index, int position, long newEnd) {
    return new LogView(
        SegmentList.of(Arrays.copyOf(segments.copy(), index + 1)),
        start,
        Math.min(stable, newEnd),
        Math.min(highWatermark, newEnd),
        newEnd,
        position);
  }

  public LogView withStart(long newStart) {
    return new LogView(
        segments, newStart, Math.max(stable, newStart), highWatermark, end, endPosition);
  }

  /** The directory that holds the segment files. */
  public Path directory() {
    return active().directory();
  }

  /** A copy, which takes linear time. */
  public Segment[] segments() {
    return segments.copy();
  }

  public @SuppressWarnings("ReferenceEquality") // the list is replaced, never changed
  boolean hasSegmentsOf(LogView other) {
    return segments == other.segments;
  }

  /** Whether this view has changed none of the bytes that it still has of an earlier one. */
  @SuppressWarnings("ReferenceEquality") // a changed file is another segment
  public boolean continues(LogView before) {
    return end >= before.end
        && segments.stream()
            .filter(one -> one.baseOffset() <= before.active().baseOffset())
            .allMatch(one -> before.segment(before.floor(one.baseOffset())) == one);
  }

  public List<Segment> segmentList() {
    return segments;
  }

  /**
   * Whether the log has since truncated, replaced or deleted one of these segments. Takes linear
   * time.
   */
  public boolean hasRetiredSegment() {
    return segments.stream().anyMatch(Segment::isRetired);
  }

  /** Read-only descriptions of the segments, made on demand. */
  public List<SegmentInfo> segmentInfos() {
    return new AbstractList<>() {
      @Override
      public SegmentInfo get(int index) {
        return new SegmentInfo(segments.get(index));
      }

      @Override
      public int size() {
        return segments.size();
      }
    };
  }

  /** The total size of the {@code .log} files. */
  public long sizeBytes() {
    return segments.sealedBytes() + endPosition;
  }

  /** See {@link Segment#unconfirmedBytes}, for the active segment. */
  public int unconfirmedBytes() {
    return active().unconfirmedBytes();
  }

  public int segmentCount() {
    return segments.size();
  }

  public Segment segment(int index) {
    return segments.get(index);
  }

  public Segment active() {
    return segments.active();
  }

  /** The last segment whose base offset is at most this; the first one if there is none. */
  public int floor(long offset) {
    if (active().baseOffset() <= offset) {
      return segments.size() - 1;
    }
    int low = 0;
    int high = segments.size() - 1;
    while (low <= high) {
      int middle = (low + high) >>> 1;
      if (segments.get(middle).baseOffset() <= offset) {
        low = middle + 1;
      } else {
        high = middle - 1;
      }
    }
    return Math.max(high, 0);
  }

  /** Bytes of a segment that are published. */
  public int publishedBytes(int index) {
    return index == segments.size() - 1 ? endPosition : segments.get(index).sizeBytes();
  }

  /** The part of a segment that belongs to this view. */
  public Extent extent(int index) {
    return new Extent(publishedBytes(index), endOf(index));
  }

  /** The offset after the last one of a segment. */
  public long endOf(int index) {
    return index == segments.size() - 1 ? end : segments.get(index + 1).baseOffset();
  }

  @Override
  public String toString() {
    return "start "
        + start
        + ", last stable "
        + stable
        + ", high watermark "
        + highWatermark
        + ", end "
        + end;
  }
}
