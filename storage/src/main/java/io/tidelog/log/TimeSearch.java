package io.tidelog.log;

import io.tidelog.record.RecordBatch;
import io.tidelog.segment.Extent;
import io.tidelog.segment.Segment;
import io.tidelog.segment.SoundWalk;
import io.tidelog.segment.WalkWindow;
import java.io.IOException;
import java.util.function.IntPredicate;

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

  /** Searches a batch whose header says that it has the timestamp. */
  @FunctionalInterface
  private interface Claim {
    OffsetAtTime in(SoundWalk walk) throws IOException;
  }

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

  /** The first record below a bound whose timestamp is at or after a time. */
  OffsetAtTime atOrAfter(long timestampMs, ReadUpTo upTo) throws IOException {
    OffsetAtTime found = first(timestampMs, walk -> first(walk, timestampMs));
    return found == null || found.offset() < view.bound(upTo) ? found : OffsetAtTime.NONE;
  }

  private OffsetAtTime first(long timestampMs, Claim claim) throws IOException {
    OffsetAtTime found = OffsetAtTime.NONE;
    for (int i = view.floor(view.localStart());
        i < view.segmentCount() && OffsetAtTime.NONE.equals(found);
        i++) {
      Extent extent = view.extent(i);
      found = ask(view.segment(i), segment -> first(segment, extent, timestampMs, claim));
    }
    return found;
  }

  private OffsetAtTime first(SoundWalk walk, long timestampMs) throws IOException {
    OffsetAtTime byHead = BatchTimes.firstByHead(walk.batch(), timestampMs, view.localStart());
    return byHead != null ? byHead : times.first(walk.soundBatch(), timestampMs, view.localStart());
  }

  private OffsetAtTime first(Segment segment, Extent extent, long timestampMs, Claim claim)
      throws IOException {
    OffsetAtTime found = OffsetAtTime.NONE;
    if (segment.maxTimestamp() >= timestampMs) {
      SoundWalk walk =
          segment.batches().walkForTimestamp(timestampMs, view.localStart(), extent, window);
      while (OffsetAtTime.NONE.equals(found) && walk.next()) {
        if (walk.batch().maxTimestamp() >= timestampMs
            && walk.batch().lastOffset() >= view.localStart()) {
          found = claim.in(walk);
        }
      }
    }
    return found;
  }

  /** The first record that has the largest timestamp of the log. */
  OffsetAtTime latest() throws IOException {
    IntPredicate holdsStart = index -> view.segment(index).baseOffset() < view.localStart();
    OffsetAtTime found = latest(holdsStart);
    // The active segment's largest timestamp may come from a batch that is not in the view.
    found =
        OffsetAtTime.NONE.equals(found)
            ? latest(holdsStart.or(index -> index == view.segmentCount() - 1))
            : found;
    // Any segment's may come from a record that is corrupt or that compaction removed.
    return OffsetAtTime.NONE.equals(found) ? latest(index -> true) : found;
  }

  private OffsetAtTime latest(IntPredicate isToBeRead) throws IOException {
    long largest = RecordBatch.NO_TIMESTAMP;
    boolean isAllRead = true;
    for (int i = view.floor(view.localStart()); i < view.segmentCount(); i++) {
      long from = Math.max(view.localStart(), view.segment(i).baseOffset());
      Extent extent = view.extent(i);
      isAllRead &= isToBeRead.test(i);
      Question<Long> largestOfSegment =
          isToBeRead.test(i)
              ? segment -> largestFrom(from, segment.batches().walkFrom(from, extent))
              : Segment::maxTimestamp;
      Long found = ask(view.segment(i), largestOfSegment);
      if (found == null) {
        return null;
      }
      largest = Math.max(largest, found);
    }
    if (largest < 0) {
      return OffsetAtTime.NONE;
    }
    OffsetAtTime found = atOrAfter(largest, ReadUpTo.LOG_END);
    // Otherwise an unvalidated header has a later timestamp than all of its records.
    return OffsetAtTime.NONE.equals(found) && isAllRead
        ? first(largest, walk -> ofHeader(walk.batch()))
        : found;
  }

  private OffsetAtTime ofHeader(RecordBatch batch) {
    return batch.recordCount() == 0
        ? OffsetAtTime.NONE
        : BatchTimes.ofHeader(batch, view.localStart());
  }

  /** The start offset may be inside a segment, and inside a batch. */
  private long largestFrom(long start, SoundWalk walk) throws IOException {
    long largest = RecordBatch.NO_TIMESTAMP;
    while (walk.next()) {
      if (walk.batch().recordCount() == 0) {
        continue; // Compaction kept it for its producer, with its old timestamp.
      }
      largest =
          Math.max(
              largest,
              walk.batch().baseOffset() >= start
                  ? walk.batch().maxTimestamp()
                  : times.largest(walk.soundBatch(), start));
    }
    return largest;
  }
}
