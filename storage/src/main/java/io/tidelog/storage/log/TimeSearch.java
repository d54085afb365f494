package io.tidelog.storage.log;

import io.tidelog.record.RecordBatch;
import io.tidelog.storage.append.BatchTimes;
import io.tidelog.storage.append.Validation;
import io.tidelog.storage.append.Validations;
import io.tidelog.storage.scan.SoundWalk;
import io.tidelog.storage.scan.WalkWindow;
import io.tidelog.storage.segment.Extent;
import io.tidelog.storage.segment.Segment;
import io.tidelog.storage.view.LogView;
import io.tidelog.storage.view.OffsetAtTime;
import io.tidelog.storage.view.ReadUpTo;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Finds records by timestamp in a view, without a lock. A result is null if a segment was retired
 * meanwhile; the caller then retries on the next view. Not thread-safe.
 */
final class TimeSearch {
  private final LogView view;
  private final BatchTimes times;
  private final WalkWindow window;

  private TimeSearch(LogView view, BatchTimes times, WalkWindow window) {
    this.view = view;
    this.times = times;
    this.window = window;
  }

  /** The search to run. */
  @FunctionalInterface
  interface Wanted {
    OffsetAtTime by(TimeSearch search) throws IOException;
  }

  /** Runs a search with borrowed codecs and buffers. */
  static OffsetAtTime in(LogView view, Validations validations, Wanted wanted) throws IOException {
    try (Validation tools = validations.borrow();
        WalkWindow window = WalkWindow.borrow()) {
      return wanted.by(new TimeSearch(view, tools.times(), window));
    }
  }

  /** A query on a segment, which stays pinned while it runs. */
  @FunctionalInterface
  private interface Question<T> {
    T to(Segment segment) throws IOException;
  }

  /** The last scan for a largest timestamp, so that the next search continues it. */
  static final class Memory {
    private volatile Optional<Scanned> last = Optional.empty();
  }

  /** The first record with the largest timestamp among some offsets of a segment. */
  private record Scanned(Segment segment, long to, OffsetAtTime latest) {}

  /** What a segment's time index says of its largest timestamp. */
  private record Largest(int index, long timestampMs, long offset) {}

  /** Runs a query; returns null if the segment is retired. */
  private static <T> T ask(Segment segment, Question<T> question) throws IOException {
    if (!segment.pin()) {
      return null;
    }
    try {
      return question.to(segment);
    } catch (IOException e) {
      if (segment.isRetired()) {
        return null;
      }
      throw e;
    } finally {
      segment.unpin();
    }
  }

  /**
   * The first record from an offset on, and below a bound, whose timestamp is at or after a time.
   */
  OffsetAtTime atOrAfter(long timestampMs, long fromOffset, ReadUpTo upTo) throws IOException {
    long from = Math.max(fromOffset, view.localStart());
    OffsetAtTime found = OffsetAtTime.NONE;
    for (int i = view.floor(from);
        i < view.segmentCount() && OffsetAtTime.NONE.equals(found);
        i++) {
      Extent extent = view.extent(i);
      found = ask(view.segment(i), segment -> first(segment, extent, timestampMs, from));
    }
    return found == null || found.offset() < view.bound(upTo) ? found : OffsetAtTime.NONE;
  }

  private OffsetAtTime first(SoundWalk walk, long timestampMs, long from) throws IOException {
    OffsetAtTime byHead = BatchTimes.firstByHead(walk.batch(), timestampMs, from);
    return byHead != null ? byHead : times.first(walk.soundBatch(), timestampMs, from);
  }

  private OffsetAtTime first(Segment segment, Extent extent, long timestampMs, long from)
      throws IOException {
    OffsetAtTime found = OffsetAtTime.NONE;
    if (segment.maxTimestamp() >= timestampMs) {
      SoundWalk walk = segment.batches().walkForTimestamp(timestampMs, from, extent, window);
      while (OffsetAtTime.NONE.equals(found) && walk.next()) {
        if (walk.batch().maxTimestamp() >= timestampMs && walk.batch().lastOffset() >= from) {
          found = first(walk, timestampMs, from);
        }
      }
    }
    return found;
  }

  /** The first record that has the largest timestamp of the log. */
  OffsetAtTime latest(Memory memory) throws IOException {
    List<Largest> candidates = new ArrayList<>();
    for (int i = view.segmentCount() - 1; i >= view.floor(view.localStart()); i--) {
      int index = i;
      Largest largest =
          ask(
              view.segment(i),
              segment ->
                  new Largest(index, segment.maxTimestamp(), segment.offsetOfMaxTimestamp()));
      if (largest == null) {
        return null;
      }
      candidates.add(largest);
    }
    candidates.sort(
        Comparator.comparingLong(Largest::timestampMs).reversed().thenComparingInt(Largest::index));
    OffsetAtTime best = OffsetAtTime.NONE;
    for (Largest largest : candidates) {
      Segment next = view.segment(largest.index);
      if (!beats(largest.timestampMs, next.baseOffset(), best)) {
        break;
      }
      OffsetAtTime found = ask(next, segment -> latest(segment, largest, memory));
      if (found == null) {
        return null;
      }
      best = beats(found.timestampMs(), found.offset(), best) ? found : best;
    }
    return best;
  }

  private static boolean beats(long timestampMs, long offset, OffsetAtTime best) {
    return timestampMs > best.timestampMs()
        || (timestampMs == best.timestampMs() && offset < best.offset());
  }

  /**
   * This reads one batch, unless the record with the segment's largest timestamp is deleted,
   * compacted away or corrupt. No index has the second largest, so the segment is then scanned
   * once.
   */
  private OffsetAtTime latest(Segment segment, Largest largest, Memory memory) throws IOException {
    Extent extent = view.extent(largest.index);
    long from = Math.max(view.localStart(), segment.baseOffset());
    Optional<Scanned> known =
        memory.last.filter(last ->
            last.segment == segment
                && last.to <= extent.endOffset()
                && last.latest.offset() >= from);
    long unseen = known.map(Scanned::to).orElse(from);
    if (largest.offset >= unseen) {
      // An append may have raised the largest timestamp since the view was taken.
      long reachedMs =
          largest.offset < extent.endOffset()
              ? largest.timestampMs
              : segment.indexedTimestampBelow(extent.endOffset());
      SoundWalk walk = segment.batches().walkForTimestamp(reachedMs, from, extent, window);
      OffsetAtTime found = latest(walk, OffsetAtTime.NONE, largest);
      if (found.timestampMs() >= reachedMs) {
        return found;
      }
    }
    SoundWalk walk =
        segment.batches().walkForTimestamp(RecordBatch.NO_TIMESTAMP, unseen, extent, window);
    OffsetAtTime found =
        latest(walk, known.map(Scanned::latest).orElse(OffsetAtTime.NONE), largest);
    memory.last = Optional.of(new Scanned(segment, extent.endOffset(), found));
    return found;
  }

  /** Walks until it has found the segment's largest timestamp. */
  private OffsetAtTime latest(SoundWalk walk, OffsetAtTime earlier, Largest largest)
      throws IOException {
    OffsetAtTime best = earlier;
    while (best.timestampMs() < largest.timestampMs && walk.next()) {
      RecordBatch header = walk.batch();
      // Compaction keeps an empty batch for its producer, with its old timestamp.
      if (header.maxTimestamp() > best.timestampMs()
          && header.recordCount() > 0
          && header.lastOffset() >= view.localStart()) {
        OffsetAtTime found = latestOfBatch(walk);
        best = found.timestampMs() > best.timestampMs() ? found : best;
      }
    }
    return best;
  }

  /** The start offset may be inside the batch. */
  private OffsetAtTime latestOfBatch(SoundWalk walk) throws IOException {
    long start = view.localStart();
    if (walk.batch().baseOffset() < start) {
      return first(walk, times.largest(walk.soundBatch(), start), start);
    }
    OffsetAtTime found = first(walk, walk.batch().maxTimestamp(), start);
    // An unvalidated header may have a later timestamp than all of its records.
    return OffsetAtTime.NONE.equals(found) ? BatchTimes.ofHeader(walk.batch(), start) : found;
  }
}
