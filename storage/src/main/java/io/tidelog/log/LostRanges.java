package io.tidelog.log;

import io.tidelog.checkpoint.LostOffsets;
import io.tidelog.checkpoint.LostRange;
import io.tidelog.checkpoint.MalformedFileException;
import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFullException;
import io.tidelog.disk.Internal;
import io.tidelog.producer.OffsetRange;
import io.tidelog.segment.DamagedStretch;
import io.tidelog.segment.LogPart;
import io.tidelog.segment.LostOffsetsException;
import io.tidelog.segment.Segment;
import io.tidelog.segment.SegmentFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * The offsets that a replica should have and cannot read. Its segments know the corrupt ranges. A
 * missing range looks like a gap left by compaction, so this class keeps those in a file until they
 * are restored or given up. Thread-safe; readers take no lock.
 */
@Internal
public final class LostRanges {
  private final Disk disk;
  private volatile Path directory;
  private volatile List<OffsetRange> missing = List.of();
  private volatile Cached cached;

  /** The result of {@link #all}, and what it was computed from. */
  private record Cached(
      long reports, Object segments, long start, Object missing, List<OffsetRange> ranges) {}

  private LostRanges(Disk disk, Path directory) {
    this.disk = disk;
    this.directory = directory;
  }

  /**
   * Reads the missing ranges of a partition directory.
   *
   * @param names of the directory's files
   */
  public static LostRanges open(Disk disk, Path directory, List<String> names) throws IOException {
    LostRanges lost = new LostRanges(disk, directory);
    if (names.contains(LostOffsets.MISSING_FILE_NAME)) {
      lost.missing = merged(read(LostOffsets.missing(disk, directory)));
    }
    return lost;
  }

  private static List<OffsetRange> read(LostOffsets file) throws IOException {
    try {
      return file.read().stream().map(each -> new OffsetRange(each.start(), each.end())).toList();
    } catch (MalformedFileException gapsAreFoundAgainAtStartup) {
      return List.of();
    }
  }

  /** Durably records a missing range. On a full disk it is only kept in memory. */
  public synchronized void addMissing(long from, long to) throws IOException {
    if (from < to) {
      List<OffsetRange> all = new ArrayList<>(missing);
      all.add(new OffsetRange(from, to));
      save(merged(all));
    }
  }

  /** Forgets the missing offsets outside the log, and those that were given up. */
  public synchronized void retain(OffsetRange log) throws IOException {
    if (missing.isEmpty()) {
      return;
    }
    List<OffsetRange> left = without(without(missing, 0, log.start()), log.end(), Long.MAX_VALUE);
    for (OffsetRange givenUp : read(new LostOffsets(disk, directory))) {
      left = without(left, givenUp.start(), givenUp.end());
    }
    save(left);
  }

  synchronized void removeMissing(long from, long to) throws IOException {
    save(without(missing, from, to));
  }

  /** Records the missing ranges as lost for good, as {@code repair} does, and returns them. */
  synchronized List<OffsetRange> giveUpMissing() throws IOException {
    List<OffsetRange> ranges = missing;
    if (!ranges.isEmpty()) {
      LostOffsets file = new LostOffsets(disk, directory);
      List<OffsetRange> all = new ArrayList<>(read(file));
      all.addAll(ranges);
      write(file, merged(all));
      save(List.of());
    }
    return ranges;
  }

  private void save(List<OffsetRange> next) throws IOException {
    if (!next.equals(missing)) {
      missing = next;
      write(LostOffsets.missing(disk, directory), next);
    }
  }

  private static void write(LostOffsets file, List<OffsetRange> ranges) throws IOException {
    try {
      file.write(ranges.stream().map(each -> new LostRange(each.start(), each.end())).toList());
    } catch (DiskFullException full) {
      // A full disk must not keep the replica from starting or from freeing space.
    }
  }

  /** The log has moved to another directory; it has no missing ranges. */
  void movedTo(Path other) {
    directory = other;
  }

  /** Whether offsets from this one on are missing. */
  boolean isMissingFrom(long offset) {
    List<OffsetRange> now = missing;
    return !now.isEmpty() && now.get(now.size() - 1).end() > offset;
  }

  /** Keeps a read from skipping missing offsets as if they had been compacted. */
  void requirePresent(LogView view, long offset) throws LostOffsetsException {
    if (offset < view.start() || !isMissingFrom(offset)) {
      return;
    }
    for (OffsetRange range : missing) {
      if (range.start() <= offset && offset < range.end()) {
        Segment segment = view.segment(view.floor(offset));
        int size = segment.sizeBytes();
        throw new LostOffsetsException(
            new DamagedStretch(
                segment.path(SegmentFiles.LOG),
                new LogPart(size, size, range.start(), range.end()),
                "records are missing and have not been restored from another replica yet"));
      }
    }
  }

  /**
   * The missing and the known corrupt ranges of a view, by ascending offset.
   *
   * @param reports {@link ReplicaHost#corruptionReports}
   */
  @SuppressWarnings("ReferenceEquality") // both lists are replaced, never changed
  List<OffsetRange> all(LogView view, long reports) {
    List<OffsetRange> nowMissing = missing;
    Cached known = cached;
    if (known != null
        && known.reports == reports
        && known.segments == view.segmentList()
        && known.start == view.start()
        && known.missing == nowMissing) {
      return known.ranges;
    }
    List<OffsetRange> all = new ArrayList<>(nowMissing);
    for (int i = 0; i < view.segmentCount(); i++) {
      for (DamagedStretch corrupt : view.segment(i).batches().damage()) {
        long from = Math.max(corrupt.part().firstOffset(), view.segment(i).baseOffset());
        long to = Math.min(corrupt.part().endOffset(), view.endOf(i));
        if (from < to) {
          all.add(new OffsetRange(from, to));
        }
      }
    }
    List<OffsetRange> ranges =
        without(without(merged(all), 0, view.start()), view.end(), Long.MAX_VALUE);
    cached = new Cached(reports, view.segmentList(), view.start(), nowMissing, ranges);
    return ranges;
  }

  private static List<OffsetRange> merged(List<OffsetRange> ranges) {
    List<OffsetRange> sorted = new ArrayList<>(ranges);
    sorted.sort(Comparator.comparingLong(OffsetRange::start));
    List<OffsetRange> merged = new ArrayList<>();
    for (OffsetRange range : sorted) {
      OffsetRange last = merged.isEmpty() ? null : merged.get(merged.size() - 1);
      if (last != null && range.start() <= last.end()) {
        merged.set(
            merged.size() - 1, new OffsetRange(last.start(), Math.max(last.end(), range.end())));
      } else {
        merged.add(range);
      }
    }
    return List.copyOf(merged);
  }

  static List<OffsetRange> without(List<OffsetRange> ranges, long from, long to) {
    List<OffsetRange> left = new ArrayList<>();
    for (OffsetRange range : ranges) {
      if (range.start() < from) {
        left.add(new OffsetRange(range.start(), Math.min(range.end(), from)));
      }
      if (range.end() > to) {
        left.add(new OffsetRange(Math.max(range.start(), to), range.end()));
      }
    }
    return List.copyOf(left);
  }
}
