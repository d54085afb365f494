package io.tidelog.storage.view;

import io.tidelog.disk.NullChannel;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.segment.Extent;
import io.tidelog.storage.segment.Segment;
import io.tidelog.storage.segment.SegmentBatches;
import java.io.IOException;
import java.nio.channels.WritableByteChannel;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;

/**
 * The parts of a log that can be read without waiting: what was appended, {@linkplain #load loaded}
 * or {@linkplain #probe found in the page cache} in the last two seconds. All other data counts as
 * cold. Any number of threads; only {@link #load} takes a lock. If two add a range at once, one
 * range is lost, which costs another load.
 *
 * <p>What it loads may come from the disk, so it checks those batches whatever is known of them.
 */
public final class CachedData {
  private static final long TRUSTED_MS = 2000;
  private static final long APPEND_STEP_MS = TRUSTED_MS / 4;

  /** Readers at more places of one log replace each other's ranges. */
  private static final int MAX_RANGES = 8;

  /** A lookup reads batch headers a little before and after the data that it returns. */
  private static final int MARGIN_BYTES = 8 << 10;

  /** A read that starts this far after a range still continues it. */
  private static final int MAX_GAP_BYTES = 256 << 10;

  private static final int STEP_BYTES = 1 << 20;

  /**
   * A probe takes about a hundredth of the time to send its bytes, so it costs less than its first
   * read.
   */
  private static final long READS_PER_PROBE = 64;

  private static final int MAX_PROBE_BYTES = 64 << 20;

  /** Each probe also opens and maps the file, so it grows to this with what its reader has used. */
  private static final int GROWN_PROBE_BYTES = 16 << 20;

  /** The reader waits for the read-ahead, so a slow disk gets less of it. */
  private static final long MAX_READ_AHEAD_MS = 3;

  private static final Range[] NO_RANGES = {};

  private final InstantSource clock;
  private volatile Appends appends;
  private volatile Range[] ranges = NO_RANGES;

  /** The ranges that {@link #readAhead} extends now. A second thread would only repeat the work. */
  private final List<Range> growing = new CopyOnWriteArrayList<>();

  /**
   * All offsets from {@code from} on were appended since {@code sinceMs}; the next pair follows.
   */
  private record Appends(long from, long sinceMs, long nextFrom, long nextSinceMs) {}

  /**
   * Whole batches that are loaded and CRC-checked.
   *
   * @param sinceMs when its first bytes were loaded
   * @param isProbed whether its last bytes were found in the page cache, not loaded
   */
  private record Range(
      Segment segment,
      long fromOffset,
      int from,
      long toOffset,
      int to,
      long sinceMs,
      boolean isProbed) {
    static Range empty(Segment segment, long offset, int position, long nowMs) {
      return new Range(segment, offset, position, LogPart.AS_FOUND, position, nowMs, false);
    }

    Range upTo(SegmentBatches.Boundary end, boolean wasProbed) {
      return new Range(
          segment, fromOffset, from, end.nextOffset(), end.position(), sinceMs, wasProbed);
    }

    /** Whether an offset follows within so many bytes, if the records keep their average size. */
    boolean endsWithin(long gapBytes, long offset) {
      return offset >= toOffset
          && (double) (offset - toOffset) * (to - from)
              < (double) gapBytes * (toOffset - fromOffset);
    }

    boolean beginsLike(Range other) {
      return other != null
          && segment == other.segment
          && from == other.from
          && sinceMs == other.sinceMs;
    }
  }

  public CachedData(InstantSource clock) {
    this.clock = clock;
  }

  /** Call this under the log's lock, before an append at this offset. */
  public void appending(long offset, long nowMs) {
    Appends last = appends;
    if (last == null || !isWithin(TRUSTED_MS / 2, last.nextSinceMs, nowMs)) {
      appends = new Appends(offset, nowMs, offset, nowMs);
    } else if (nowMs - last.nextSinceMs >= APPEND_STEP_MS) {
      appends = new Appends(last.nextFrom, last.nextSinceMs, offset, nowMs);
    }
  }

  /**
   * The position up to which a segment is cached, starting at the batch with this offset; 0 if that
   * batch is cold.
   */
  public int cachedTo(Segment segment, long offset) {
    long nowMs = clock.millis();
    Appends last = appends;
    if (last != null && offset >= last.from && isWithin(TRUSTED_MS, last.sinceMs, nowMs)) {
      return Integer.MAX_VALUE;
    }
    int to = 0;
    for (Range range : ranges) {
      if (range.segment == segment
          && offset >= range.fromOffset
          && offset < range.toOffset
          && isWithin(TRUSTED_MS, range.sinceMs, nowMs)) {
        to = Math.max(to, range.to);
      }
    }

    return to;
  }

  private static boolean isWithin(long spanMs, long sinceMs, long nowMs) {
    return nowMs >= sinceMs && nowMs - sinceMs < spanMs;
  }

  /**
   * Loads a slice into the page cache. If the slice continues a loaded range, this also reads ahead
   * by the length of that range, so a sequential reader needs few loads and a random one wastes
   * nothing. Readers that reach the end of a range together wait here for one load.
   *
   * @param offset the offset for which the slice was read
   * @return the number of bytes read ahead
   */
  public synchronized int load(LogView view, LogSlice slice, long offset, int maxAheadBytes) {
    long nowMs = clock.millis();
    int start = slice.position();
    int end = start + slice.sizeBytes();
    Extent extent = extentOf(view, slice);
    Range continued = continuedBy(slice.segment(), offset, start, nowMs);
    if (continued != null && continued.to - end >= Math.max(STEP_BYTES, slice.sizeBytes())) {
      return 0;
    }
    if ((continued == null || continued.isProbed)
        && probe(slice.segment(), offset, start, end, extent)) {
      return 0; // Nothing is cold. A loaded range would start a read-ahead.
    }
    Range range =
        continued != null ? continued : Range.empty(slice.segment(), offset, start, nowMs);
    int loadedTo = Math.max(end, range.to);
    long ahead = Math.min(maxAheadBytes, range.to - range.from);
    int target = (int) Math.min(loadedTo + ahead, extent.bytes());
    slice.segment().batches().distrust(range.to, start); // Its read has checked the slice itself.
    slice.segment().batches().distrust(loadedTo, target);
    try (WritableByteChannel sink = NullChannel.open()) {
      range = extend(range, end, target, extent, sink);
      replace(continued, range, nowMs);
    } catch (IOException e) {
      // The reader gets this error when it reaches the failing bytes.
    }
    return Math.max(0, range.to - loadedTo);
  }

  /** A segment that has left the log is still sent, but needs no read-ahead. */
  private static Extent extentOf(LogView view, LogSlice slice) {
    int end = slice.position() + slice.sizeBytes();
    int index = view.floor(Math.max(slice.segment().baseOffset(), view.segment(0).baseOffset()));
    boolean isInLog = view.segment(index) == slice.segment() && view.publishedBytes(index) >= end;
    return isInLog ? view.extent(index) : new Extent(end, LogPart.OPEN);
  }

  /** Whether the reader of a slice has used up half of what {@link #readAhead} would load. */
  public boolean needsReadAhead(LogView view, LogSlice slice, long offset, int maxAheadBytes) {
    Range range = loadedBefore(slice, offset);
    if (range == null) {
      return false;
    }
    int end = slice.position() + slice.sizeBytes();
    return range.to - end < aheadBytes(range, slice, maxAheadBytes) / 2
        && range.to < extentOf(view, slice).bytes()
        && growing.stream().noneMatch(range::beginsLike);
  }

  /**
   * Loads the data after a slice while its reader goes on. Each step is readable at once, and a
   * reader that overtakes it waits only for its own pages.
   */
  public void readAhead(
      LogView view, LogSlice slice, long offset, int maxAheadBytes, BooleanSupplier mustStop) {
    Range range = loadedBefore(slice, offset);
    if (range == null) {
      return;
    }
    Extent extent = extentOf(view, slice);
    long end = slice.position() + slice.sizeBytes();
    int target = (int) Math.min(end + aheadBytes(range, slice, maxAheadBytes), extent.bytes());
    Range first = range;
    growing.add(first);
    try (WritableByteChannel sink = NullChannel.open()) {
      while (range.to < target && !mustStop.getAsBoolean()) {
        int to = range.to + Math.min(STEP_BYTES, target - range.to);
        range.segment.batches().distrust(range.to, to);
        Range longer = extend(range, to, to, extent, sink);
        replace(range, longer, clock.millis());
        range = longer;
      }
    } catch (IOException e) {
      // The reader gets this error when it reaches the failing bytes.
    } finally {
      growing.remove(first);
    }
  }

  /** The loaded range that holds a slice and an earlier one; null if there is none. */
  private Range loadedBefore(LogSlice slice, long offset) {
    Range range = continuedBy(slice.segment(), offset, slice.position(), clock.millis());
    return range != null && !range.isProbed && range.from < slice.position() ? range : null;
  }

  /** It grows with what the reader has used, so a slow reader gets little. */
  private static int aheadBytes(Range range, LogSlice slice, int maxAheadBytes) {
    return Math.min(maxAheadBytes, slice.position() + slice.sizeBytes() - range.from);
  }

  /**
   * Asks the page cache for the bytes of a read, and of the next reads of that size.
   *
   * @param from where the batch with this offset begins
   * @return whether the read finds all that it needs
   */
  public boolean probe(Segment segment, long offset, int from, int least, Extent extent) {
    long nowMs = clock.millis();
    Range continued = continuedBy(segment, offset, from, nowMs);
    Range range =
        continued != null && continued.to >= from
            ? continued
            : Range.empty(segment, offset, from, nowMs);
    long ahead = Math.max(probeBytes(least - from), Math.min(GROWN_PROBE_BYTES, from - range.from));
    int to = (int) Math.min(least + ahead, extent.bytes());
    if (least - range.to > MAX_PROBE_BYTES
        || to <= range.to
        || !segment.isCached(range.to, to, MARGIN_BYTES)) {
      return false;
    }
    SegmentBatches batches = segment.batches();
    try {
      range =
          range.upTo(
              batches.boundary(range.to, to, batches.soundTo(range.to, range.toOffset, to, extent)),
              true);
    } catch (IOException furtherOn) {
      return false; // The reader gets this error when it reaches the failing bytes.
    }
    if (range.to < least || range.to > to) {
      return false;
    }
    replace(continued, range, nowMs);
    return true;
  }

  /**
   * Probes from the end of a range, for a read that starts shortly after it at an unknown position.
   * Readers that share a partition overtake each other like this.
   *
   * @return the same as {@link #cachedTo}
   */
  public int probeToward(Segment segment, long offset, int maxBytes, Extent extent)
      throws IOException {
    for (Range range : ranges) {
      if (range.segment == segment
          && isWithin(TRUSTED_MS, range.sinceMs, clock.millis())
          && range.endsWithin(probeBytes(maxBytes) / 2, offset)
          && segment.pin()) {
        try {
          int least = (int) Math.min((long) range.to + maxBytes, extent.bytes());
          return probe(segment, range.toOffset, range.to, least, extent)
              ? cachedTo(segment, offset)
              : 0;
        } finally {
          segment.unpin();
        }
      }
    }
    return 0;
  }

  private static long probeBytes(int readBytes) {
    return Math.min(MAX_PROBE_BYTES, Math.max(STEP_BYTES, READS_PER_PROBE * readBytes));
  }

  /** Null if a read from here continues no range. */
  private Range continuedBy(Segment segment, long offset, int position, long nowMs) {
    for (Range range : ranges) {
      if (range.segment == segment
          && offset >= range.fromOffset
          && position - range.to <= MAX_GAP_BYTES
          && isWithin(TRUSTED_MS, range.sinceMs, nowMs)) {
        return range;
      }
    }
    return null;
  }

  /** Does nothing if another thread has extended the range further. */
  private void replace(Range old, Range next, long nowMs) {
    List<Range> kept = new ArrayList<>();
    for (Range range : ranges) {
      if (range.beginsLike(next) && range.to > next.to) {
        return;
      }
      if (!range.beginsLike(old) && isWithin(TRUSTED_MS, range.sinceMs, nowMs)) {
        kept.add(range);
      }
    }
    kept.add(next);
    ranges = kept.subList(Math.max(0, kept.size() - MAX_RANGES), kept.size()).toArray(NO_RANGES);
  }

  /** Loads and checks batches up to {@code least}, and on to {@code most} while there is time. */
  private Range extend(Range first, int least, int most, Extent extent, WritableByteChannel sink)
      throws IOException {
    Segment segment = first.segment;
    SegmentBatches batches = segment.batches();
    Range range = first;
    int loaded = transfer(segment, Math.max(0, range.to - MARGIN_BYTES), least, extent, sink);
    long beganMs = clock.millis();
    while (range.to < least
        || (range.to < most && isWithin(MAX_READ_AHEAD_MS, beganMs, clock.millis()))) {
      int to = range.to < least ? least : range.to + Math.min(STEP_BYTES, most - range.to);
      loaded = transfer(segment, loaded, to, extent, sink);
      int valid = batches.soundTo(range.to, range.toOffset, to, extent);
      range = range.upTo(batches.boundary(range.to, Math.min(to, valid), valid), false);
      loaded = transfer(segment, loaded, range.to, extent, sink);
    }
    return range;
  }

  /** Returns the position up to which the segment is loaded now. */
  private static int transfer(
      Segment segment, int from, int to, Extent extent, WritableByteChannel sink)
      throws IOException {
    long end = Math.min((long) to + MARGIN_BYTES, extent.bytes());
    int at = from;
    while (at < end) {
      long sent = segment.transferTo(at, end - at, sink);
      if (sent <= 0) {
        throw new IOException(segment + " ends at byte " + at + ", expected " + extent.bytes());
      }
      at += (int) sent;
    }
    return at;
  }
}
