package io.tidelog.storage.readonly;

import io.tidelog.record.RecordBatch;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.scan.SoundWalk;
import io.tidelog.storage.scan.WalkWindow;
import io.tidelog.storage.segment.IndexView;
import io.tidelog.storage.segment.SummaryCheck;
import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * What a search for a time may skip in a segment. An entry of the time index counts only if the log
 * confirms it. Only a summary shows that no entry is missing after it.
 *
 * @param rest the bytes in which the time can occur
 * @param skippedMs the largest timestamp before them is at most this, which a batch has; or -1
 */
@NullMarked
record TimeHint(LogPart rest, long skippedMs) {

  static TimeHint of(ListedSegment segment, OpenedSegment opened, long timestampMs) {
    TimeHint none = new TimeHint(opened.whole(), RecordBatch.NO_TIMESTAMP);
    try {
      if (opened.index().isEmpty()) {
        return none;
      }
      IndexView index = opened.index().get();
      int entry = listed(opened, index, index.floorByTimestamp(timestampMs - 1, probe -> {}));
      if (entry >= 0 && !isConfirmed(opened, index, entry)) {
        return none;
      }
      TimeHint hint =
          entry < 0
              ? none
              : new TimeHint(opened.restFrom(index.offsetOfTime(entry)), index.timestamp(entry));
      // The next entry was added with the first offset entry at or after its batch.
      boolean isLast = entry + 1 == index.timeEntries();
      LogPart far = opened.restFrom(isLast ? Long.MAX_VALUE : index.offsetOfTime(entry + 1) - 1);
      Optional<SummaryCheck> summary =
          far.from() - hint.rest.from() > SummaryCheck.MIN_SAVED_BYTES
              ? segment.summary(opened)
              : Optional.empty();
      return summary.isPresent() && summary.get().confirmsTimes(index, entry)
          ? new TimeHint(far, hint.skippedMs)
          : hint;
    } catch (IOException unusableIndex) {
      return none;
    }
  }

  /** The last entry up to this one that precedes the listed end of a growing segment. */
  private static int listed(OpenedSegment opened, IndexView index, int entry) throws IOException {
    long last = opened.lastIndexed();
    if (entry < 0 || index.offsetOfTime(entry) <= last) {
      return entry;
    }
    int low = -1;
    for (int high = entry; high - low > 1; ) {
      int middle = (low + high) / 2;
      if (index.offsetOfTime(middle) <= last) {
        low = middle;
      } else {
        high = middle;
      }
    }
    return low;
  }

  /** Whether the batch that an entry of the time index names has the entry's timestamp. */
  static boolean isConfirmed(OpenedSegment opened, IndexView index, int entry) throws IOException {
    long offset = index.offsetOfTime(entry);
    try (WalkWindow window = WalkWindow.borrow()) {
      SoundWalk walk = LargeBatches.walk(window, opened.file(), opened.restFrom(offset));
      while (walk.next()) {
        if (walk.batch().lastOffset() >= offset) {
          return walk.batch().maxTimestamp() == index.timestamp(entry);
        }
      }
      return false;
    }
  }
}
