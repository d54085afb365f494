package io.tidelog.storage.segment;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.scan.SoundWalk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** What a {@link SegmentSummary} confirms for a reader that changes no file. */
@NullMarked
public final class SummaryCheck {
  /** A shorter range is scanned, which costs less than the check. */
  public static final int MIN_SAVED_BYTES = IndexCheck.LONG_GAP_BYTES;

  private final SegmentSummary summary;
  private final long nextOffset;

  private SummaryCheck(SegmentSummary summary, long nextOffset) {
    this.summary = summary;
    this.nextOffset = nextOffset;
  }

  /**
   * Empty unless the segment has a summary, and still ends as it did then.
   *
   * @param tail the last batches of the log
   */
  public static Optional<SummaryCheck> of(Disk disk, Path file, DiskFile log, LogPart tail)
      throws IOException {
    Optional<SegmentSummary> summary =
        SegmentSummary.read(disk, file).filter(found -> found.logBytes() == tail.to());
    if (summary.isEmpty()) {
      return Optional.empty();
    }
    SoundWalk walk =
        SoundWalk.ofFew(log, new SoundWalk.Reading(tail, SoundWalk.Trust.ALL, corrupt -> {}));
    while (walk.next()) {
      if (walk.end() == tail.to() && (int) walk.batch().crc() == summary.get().lastCrc()) {
        return Optional.of(new SummaryCheck(summary.get(), walk.batch().nextOffset()));
      }
    }
    return Optional.empty();
  }

  /** The offset after the segment's last batch. */
  public long nextOffset() {
    return nextOffset;
  }

  /**
   * Whether a time index is right from an entry on, and lacks no later entry. Reads those entries.
   *
   * @param entry -1 for the start of the segment
   */
  public boolean confirmsTimes(IndexView index, int entry) throws IOException {
    if (entry < summary.firstEntry() || summary.firstEntry() >= index.timeEntries()) {
      return false;
    }
    long sum = 0;
    for (int i = Math.max(summary.firstEntry(), 0); i < index.timeEntries(); i++) {
      sum += SegmentSummary.hash(i, index.timestamp(i), index.offsetOfTime(i));
    }
    return sum == summary.timesSum();
  }

  /** Whether a transaction index has exactly the aborts of the segment. Reads all entries. */
  public boolean confirmsAborts(TxnIndex index) throws IOException {
    if (summary.abortsSum().isEmpty()) {
      return false;
    }
    index.expectSum(summary.abortsSum().getAsLong());
    index.checkBySum();
    return index.isChecked();
  }
}
