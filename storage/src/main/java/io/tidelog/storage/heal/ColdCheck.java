package io.tidelog.storage.heal;

import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.segment.Extent;
import io.tidelog.storage.segment.Segment;
import io.tidelog.storage.segment.SegmentBatches;
import io.tidelog.storage.segment.SegmentBatches.Boundary;
import io.tidelog.storage.view.LogView;
import java.io.IOException;
import java.nio.file.NoSuchFileException;

/**
 * Checks once, in steps, what the disk holds of the records that a log has now. That finds
 * corruption in records that nobody reads. The segment reports it to its owner. Not thread-safe.
 */
public final class ColdCheck {
  private final PartitionLog log;
  private final long end;
  private long next;

  /** Null unless the last step has ended inside a segment. A lookup would use the page cache. */
  private Place place;

  private record Place(Segment segment, Boundary boundary) {}

  public ColdCheck(PartitionLog log) {
    this(log, 0, log.view().end());
  }

  /** Checks only the offsets from {@code from} to before {@code end}. */
  public ColdCheck(PartitionLog log, long from, long end) {
    this.log = log;
    this.next = from;
    this.end = end;
  }

  /** Whether some of those records are still in the log, and not checked yet. */
  public boolean hasNext() {
    LogView view = log.view();
    return !log.isClosed() && Math.max(next, view.localStart()) < Math.min(end, view.end());
  }

  /**
   * Checks the next range of batches.
   *
   * @param maxBytes the approximate limit, which the last batch may exceed
   * @return the number of bytes checked, or 0 if nothing is left for now
   */
  public int step(int maxBytes) throws IOException {
    LogView view = log.view();
    next = Math.max(next, view.localStart());
    int index = view.floor(next);
    if (!hasNext()) {
      return 0;
    }
    try {
      return check(view, index, maxBytes);
    } catch (IOException e) {
      if (view.segment(index).isRetired()) {
        return 0;
      }
      if (!(e instanceof NoSuchFileException)) {
        throw e;
      }
      LogHealing.of(log).deletedSegments().replace();
      next = view.endOf(index);
      return 1;
    }
  }

  private int check(LogView view, int index, int maxBytes) throws IOException {
    Segment segment = view.segment(index);
    if (!segment.pin()) {
      return 0;
    }
    try {
      SegmentBatches batches = segment.batches();
      Extent extent = view.extent(index);
      boolean continues = place != null && place.segment == segment;
      Boundary from = continues ? place.boundary : batches.boundaryAt(next, extent);
      Boundary to = batches.checkOnDisk(from, maxBytes, extent);
      if (segment.isRetired()) {
        return 0; // The check may have read its successor.
      }
      boolean isAtEnd = to.position() >= extent.bytes();
      next = isAtEnd ? view.endOf(index) : to.nextOffset();
      place = isAtEnd ? null : new Place(segment, to);
      return Math.max(1, to.position() - from.position());
    } finally {
      segment.unpin();
    }
  }
}
