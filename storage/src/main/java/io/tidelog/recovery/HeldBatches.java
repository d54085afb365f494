package io.tidelog.recovery;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.segment.LogPart;
import io.tidelog.segment.SegmentFiles;
import io.tidelog.segment.SoundWalk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.NavigableSet;
import java.util.OptionalInt;
import java.util.OptionalLong;

/**
 * What the logs in a partition's folder say of its offsets, by their names and the headers of their
 * batches. These are read only where a number elsewhere is in doubt.
 */
final class HeldBatches {
  private final Disk disk;
  private final Path folder;
  private final NavigableSet<Long> logs;
  private OptionalLong end = OptionalLong.empty();

  HeldBatches(Listing listing) {
    this.disk = listing.disk();
    this.folder = listing.folder();
    this.logs = listing.logs();
  }

  /** The base offsets in the names of the logs. */
  NavigableSet<Long> logs() {
    return logs;
  }

  /** The offset after the last batch. */
  long end() throws IOException {
    if (end.isEmpty()) {
      Last last = lastBefore(Long.MAX_VALUE, logs.last());
      end = OptionalLong.of(Math.max(last.nextOffset, logs.last()));
    }
    return end.getAsLong();
  }

  /** The leader epoch of the last batch that begins before an offset; empty if there is none. */
  OptionalInt epochBefore(long offset) throws IOException {
    for (long base : logs.headSet(offset, false).descendingSet()) {
      Last last = lastBefore(offset, base);
      if (last.nextOffset > base) {
        return OptionalInt.of(last.epoch);
      }
    }
    return OptionalInt.empty();
  }

  /** The last batch of a log that begins before an offset. */
  private record Last(long nextOffset, int epoch) {}

  private Last lastBefore(long offset, long base) throws IOException {
    Last last = new Last(base, -1);
    try (DiskFile log = disk.openReadOnly(SegmentFiles.path(folder, base, SegmentFiles.LOG))) {
      int sizeBytes = (int) Math.min(log.sizeBytes(), Integer.MAX_VALUE);
      LogPart all = new LogPart(0, sizeBytes, base, LogPart.OPEN);
      SoundWalk walk =
          SoundWalk.over(log, new SoundWalk.Reading(all, SoundWalk.Trust.ALL, damage -> {}));
      while (walk.next() && walk.batch().baseOffset() < offset) {
        last = new Last(walk.batch().nextOffset(), walk.batch().leaderEpoch());
      }
    }
    return last;
  }
}
