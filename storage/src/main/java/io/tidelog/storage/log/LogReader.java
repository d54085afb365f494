package io.tidelog.storage.log;

import io.tidelog.disk.WouldBlockException;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.scan.LostOffsetsException;
import io.tidelog.storage.segment.AbortedTransaction;
import io.tidelog.storage.segment.Extent;
import io.tidelog.storage.segment.PrefetchBuffer;
import io.tidelog.storage.segment.Segment;
import io.tidelog.storage.segment.SegmentBatches;
import io.tidelog.storage.view.CachedData;
import io.tidelog.storage.view.LogSlice;
import io.tidelog.storage.view.LogView;
import io.tidelog.storage.view.OffsetOutOfRangeException;
import io.tidelog.storage.view.ReadUpTo;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicReferenceArray;

/**
 * Finds batches by offset in a view. Remembers where recent reads ended, so that a sequential
 * reader needs no lookup. Any number of threads, no lock.
 */
public final class LogReader {
  private static final int MARK_BITS = 4;

  private final String name;
  private final AbortedTransactions aborts;
  private final AtomicReferenceArray<Mark> marks = new AtomicReferenceArray<>(1 << MARK_BITS);

  /**
   * A cached position where a read ended or began.
   *
   * @param offset the offset that a reader will request next, or again
   * @param first the lowest base offset that the batch there may have, or {@link LogPart#AS_FOUND}
   * @param segment the segment that holds the batch
   * @param position the batch's byte position
   */
  private record Mark(long offset, long first, Segment segment, int position) {}

  /**
   * One read.
   *
   * @param offset the first offset wanted
   * @param maxBytes most bytes wanted
   * @param upTo where the read stops
   * @param only null, or the data outside of which the read throws {@link WouldBlockException}
   * @param trusted null, or the data outside of which the read relies on no earlier CRC check
   * @param limit an offset at which the read stops too
   */
  public record Request(
      long offset, int maxBytes, ReadUpTo upTo, CachedData only, CachedData trusted, long limit) {
    Request(long offset, int maxBytes, ReadUpTo upTo, CachedData only) {
      this(offset, maxBytes, upTo, only, null, Long.MAX_VALUE);
    }

    Request from(long later) {
      return new Request(later, maxBytes, upTo, only, trusted, limit);
    }

    public Request below(long lower) {
      return new Request(offset, maxBytes, upTo, only, trusted, lower);
    }

    Request trusting(CachedData cached) {
      return new Request(offset, maxBytes, upTo, only, cached, limit);
    }

    long bound(LogView view) {
      return Math.min(limit, view.bound(upTo));
    }
  }

  /**
   * @param name the log's name, for errors
   */
  LogReader(String name, AbortedTransactions aborts) {
    this.name = name;
    this.aborts = aborts;
  }

  /**
   * Reads whole batches within {@code maxBytes}, or only the first if it is larger. Returns null if
   * the segment was retired meanwhile.
   */
  public LogSlice read(LogView view, Request request) throws IOException {
    if (request.offset < view.localStart() || request.offset > view.end()) {
      throw new OffsetOutOfRangeException(name, request.offset, view.localStart(), view.end());
    }
    return request.offset >= request.bound(view)
        ? LogSlice.EMPTY
        : readFrom(view, view.floor(request.offset), request);
  }

  private LogSlice readFrom(LogView view, int index, Request request) throws IOException {
    Segment segment = view.segment(index);
    int cachedTo =
        request.only == null ? Integer.MAX_VALUE : request.only.cachedTo(segment, request.offset);
    Extent extent = view.extent(index);
    Mark known = marked(segment, request.offset, extent);
    if (cachedTo == 0 && known == null) {
      cachedTo = request.only.probeToward(segment, request.offset, request.maxBytes, extent);
    }
    if (cachedTo == 0 && (known == null || known.position == extent.bytes())) {
      throw new WouldBlockException();
    }
    if (!segment.pin()) {
      return null;
    }
    boolean handedOn = false;
    PrefetchBuffer prefetched = null;
    try {
      prefetched = request.only == null ? null : PrefetchBuffer.tryAcquire(request.maxBytes);
      Mark from = known;
      if (from == null) {
        SegmentBatches batches = segment.batches();
        int position =
            prefetched == null
                ? batches.positionOf(request.offset, extent)
                : batches.positionOf(
                    request.offset, extent, prefetched, request.maxBytes, cachedTo);
        from = markFound(segment, request.offset, position);
      }
      if (from.position == extent.bytes()) {
        return nextSegment(view, index, request);
      }
      int least =
          (int) Math.min((long) from.position + Math.max(1, request.maxBytes), extent.bytes());
      if (least > cachedTo
          && !request.only.probe(segment, request.offset, from.position, least, extent)) {
        throw new WouldBlockException();
      }
      if (request.trusted != null) {
        int coldFrom = Math.max(from.position, request.trusted.cachedTo(segment, request.offset));
        segment.batches().distrust(coldFrom, least);
      }
      SegmentBatches.Boundary end;
      try {
        end = endOf(view, index, from, request, prefetched);
      } catch (LostOffsetsException lost) {
        if (lost.stretch().holds(request.offset) || from.first == LogPart.AS_FOUND) {
          throw lost;
        }
        marks.compareAndSet(slot(request.offset), from, null);
        return readFrom(view, index, request); // as after a duplicated batch
      }
      List<AbortedTransaction> aborted = aborted(view, index, request, end.nextOffset());
      if (aborted == null) {
        return null;
      }
      LogSlice slice =
          LogSlice.pinned(segment, from.position, end.position() - from.position, aborted);
      slice.setHasMore(end.nextOffset() < view.bound(request.upTo));
      handedOn = true;
      if (prefetched != null && slice.adopt(prefetched)) {
        prefetched = null;
      }
      return slice;
    } catch (IOException e) {
      if (segment.isRetired()) {
        return null;
      }
      throw e;
    } finally {
      if (prefetched != null) {
        prefetched.release();
      }
      if (!handedOn) {
        segment.unpin();
      }
    }
  }

  /** The aborted transactions in the range read; null if a segment was retired meanwhile. */
  private List<AbortedTransaction> aborted(LogView view, int index, Request request, long end)
      throws IOException {
    return request.upTo == ReadUpTo.LAST_STABLE_OFFSET
        ? aborts.ofBatches(view, index, request.offset, end)
        : List.of();
  }

  /** Compaction may leave a segment without the last offsets before the next one's base. */
  private LogSlice nextSegment(LogView view, int index, Request request) throws IOException {
    if (index + 1 == view.segmentCount()) {
      throw new IllegalStateException(
          name
              + " has no batch with offset "
              + request.offset
              + ", although its end offset is "
              + view.end());
    }
    if (view.publishedBytes(index) == 0) {
      view.segment(index).maxTimestamp(); // Its indexes may show that it lost data.
    }
    long base = view.segment(index + 1).baseOffset();
    return base >= request.bound(view)
        ? LogSlice.EMPTY
        : readFrom(view, index + 1, request.from(base));
  }

  /**
   * Locates the batch with an offset. A sequential read also knows its lowest valid base offset.
   */
  private Mark start(Segment segment, long offset, Extent extent) throws IOException {
    Mark mark = marked(segment, offset, extent);
    return mark != null
        ? mark
        : markFound(segment, offset, segment.batches().positionOf(offset, extent));
  }

  /** Null if no recent read began or ended at this offset. */
  private Mark marked(Segment segment, long offset, Extent extent) {
    Mark mark = marks.get(slot(offset));
    boolean matches =
        mark != null
            && mark.offset == offset
            && mark.segment == segment
            && mark.position <= extent.bytes();
    return matches ? mark : null;
  }

  private Mark markFound(Segment segment, long offset, int position) {
    Mark found = new Mark(offset, LogPart.AS_FOUND, segment, position);
    marks.set(slot(offset), found);
    return found;
  }

  /** Hashes the offset, so that multiples of a batch's record count spread over the slots. */
  private static int slot(long offset) {
    return (int) (offset * 0x9E3779B97F4A7C15L >>> Long.SIZE - MARK_BITS);
  }

  /**
   * Finds and caches where a read ends, which is at the first corrupt range at the latest.
   *
   * @param buffer null, or where to read the batches if their headers are needed
   */
  private SegmentBatches.Boundary endOf(
      LogView view, int index, Mark from, Request request, PrefetchBuffer buffer)
      throws IOException {
    SegmentBatches batches = view.segment(index).batches();
    Extent extent = view.extent(index);
    long bound = Math.min(request.bound(view), view.endOf(index));
    int wanted = (int) Math.min((long) from.position + request.maxBytes, extent.bytes());
    int sound = batches.soundTo(from.position, from.first, wanted, extent);
    int to = Math.min(sound, endPosition(view, index, bound));
    if (to - from.position > request.maxBytes || to < extent.bytes() && to == sound) {
      int at = Math.min(wanted, to);
      SegmentBatches.Boundary end =
          buffer == null
              ? batches.boundary(from.position, at, sound)
              : batches.boundary(from.position, at, sound, buffer);
      remember(end.nextOffset(), view.segment(index), end.position());
      return end;
    }
    if (to == extent.bytes()) {
      rememberEnd(view, index);
    }
    return new SegmentBatches.Boundary(to, bound);
  }

  /** The position in a segment where a read without a size limit ends. */
  private int endPosition(LogView view, int index, long bound) throws IOException {
    Extent extent = view.extent(index);
    if (bound >= extent.endOffset()) {
      return extent.bytes();
    }
    try {
      int position = start(view.segment(index), bound, extent).position;
      remember(bound, view.segment(index), position);
      return position;
    } catch (LostOffsetsException lost) {
      return lost.stretch().part().from();
    }
  }

  private void rememberEnd(LogView view, int index) {
    if (index + 1 < view.segmentCount()) {
      remember(view.endOf(index), view.segment(index + 1), 0);
    } else {
      remember(view.end(), view.segment(index), view.publishedBytes(index));
    }
  }

  private void remember(long offset, Segment segment, int position) {
    marks.set(slot(offset), new Mark(offset, offset, segment, position));
  }
}
