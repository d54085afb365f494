package io.tidelog.storage.segment;

import io.tidelog.storage.scan.CorruptLogException;
import io.tidelog.storage.scan.WalkWindow;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.NullMarked;

/**
 * The slow work on a segment's indexes: opens, confirms and rebuilds them while appends continue.
 * Its monitor is the index lock, which is taken before the segment's monitor that appends need.
 */
@NullMarked
final class IndexUpkeep {
  private final Segment segment;
  private final Segment.Setting setting;
  private final AtomicLong lostFrom = new AtomicLong(-1);

  IndexUpkeep(Segment segment, Segment.Setting setting) {
    this.segment = segment;
    this.setting = setting;
  }

  /** Gives the segment its indexes, unless another thread has done so. */
  synchronized void open() throws IOException {
    try {
      synchronized (segment) {
        if (!segment.hasIndexes()) {
          SegmentIndexes opened =
              SegmentIndexes.open(
                  setting, segment.baseOffset(), segment.file(), segment.sizeBytes());
          opened.foundAbortsSum().ifPresent(segment.aborted()::expectSum);
          segment.use(opened);
        }
      }
    } catch (CorruptLogException damage) {
      repairIndexes(damage);
    }
  }

  /** Checks the end of the time index against the batch headers. */
  synchronized void confirmByScanning() throws IOException {
    try (WalkWindow window = WalkWindow.borrow()) {
      if (!segment.indexes().isConfirmed()) {
        segment.indexes().confirmByScanning(segment.sizeBytes(), window);
        segment.writeSummary();
      }
    } catch (CorruptLogException damage) {
      repairIndexes(damage);
    }
  }

  /** Searches again, because an append or a rebuild in progress can make an entry look wrong. */
  synchronized int searchAlone(SegmentIndexes.Search question, long key, WalkWindow window)
      throws IOException {
    SegmentIndexes current = segment.indexes();
    try {
      return searchBesideAppends(question, current, key, window);
    } catch (CorruptLogException damage) {
      repairIndexes(damage);
    }
    return searchBesideAppends(question, segment.indexes(), key, window);
  }

  /**
   * An append adds its entries before it moves the end. So an entry is wrong only if no append has
   * overlapped the search, or if it fails twice.
   */
  private int searchBesideAppends(
      SegmentIndexes.Search question, SegmentIndexes current, long key, WalkWindow window)
      throws IOException {
    CorruptLogException earlier = null;
    while (true) {
      int logBytes = sizeBetweenAppends();
      try {
        return question.in(current, key, logBytes, window);
      } catch (CorruptLogException found) {
        boolean isRepeated =
            earlier != null
                && earlier.position() == found.position()
                && earlier.file().equals(found.file());
        if (isRepeated || sizeBetweenAppends() == logBytes) {
          throw found;
        }
        earlier = found;
        window.forget();
      }
    }
  }

  private int sizeBetweenAppends() {
    synchronized (segment) {
      return segment.sizeBytes();
    }
  }

  /** Rebuilds the indexes from the {@code .log}. Appends wait only for its last part. */
  synchronized void repairIndexes(CorruptLogException damage) throws IOException {
    SegmentIndexes fresh = SegmentIndexes.inMemory(setting, segment.baseOffset(), segment.file());
    long end = segment.baseOffset();
    int from = 0;
    segment.beforeScan();
    do {
      requireInService();
      int to = segment.sizeBytes();
      end = fresh.noteAll(segment.batches().between(from, to)).orElse(end);
      from = to;
    } while (segment.sizeBytes() - from > Segment.CATCH_UP_BYTES);
    synchronized (segment) {
      requireInService();
      end = fresh.noteAll(segment.batches().between(from, segment.sizeBytes())).orElse(end);
      install(fresh, end, damage);
    }
  }

  private void requireInService() throws NoSuchFileException {
    if (segment.isRetired()) {
      throw new NoSuchFileException(
          segment.toString(), null, "the segment was deleted or replaced");
    }
  }

  private void install(SegmentIndexes fresh, long endOffset, CorruptLogException damage)
      throws IOException {
    LostTail lost =
        segment.isActive()
            ? null
            : LostTail.keep(setting, segment.baseOffset(), segment.sizeBytes(), endOffset);
    if (lost != null) {
      lostFrom.set(lost.endOffset());
    }
    segment.closeIndexHandles();
    fresh.replaceFiles();
    if (!segment.isActive()) {
      segment.complete(fresh);
    }
    segment.use(fresh);
    setting
        .repairs()
        .accept(
            lost != null
                ? lost.describe(segment)
                : damage.getMessage() + "; the indexes were rebuilt from the segment");
  }

  /** See {@link Segment#takeLostTail}. */
  long takeLostTail() {
    return lostFrom.getAndSet(-1);
  }
}
