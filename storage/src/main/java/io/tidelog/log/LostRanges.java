package io.tidelog.log;

import io.tidelog.checkpoint.LostOffsets;
import io.tidelog.checkpoint.LostRange;
import io.tidelog.checkpoint.MalformedFileException;
import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFullException;
import io.tidelog.disk.Internal;
import io.tidelog.producer.OffsetRange;
import io.tidelog.segment.DamagedStretch;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * The offsets that a replica should have and cannot read. Its segments know the corrupt ranges. A
 * missing range looks like a gap left by compaction, so this class keeps those in a file until they
 * are restored or given up. A range without an end says that the log may have been longer.
 *
 * <p>Thread-safe; readers take no lock.
 */
@Internal
public final class LostRanges {
  /** No log reaches this offset. A range that includes it says that the log's end is unknown. */
  static final long UNKNOWN_END = Long.MAX_VALUE - 1;

  private final Disk disk;
  private volatile Path directory;
  private volatile List<OffsetRange> missing = List.of();

  /** What a repair or a sole replica has recorded as lost. */
  private volatile List<OffsetRange> accepted = List.of();

  /** The missing ranges, and the accepted ones while another replica may have them. */
  private volatile List<OffsetRange> unreadable = List.of();

  private volatile boolean isSole = true;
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
    if (names.contains(LostOffsets.FILE_NAME)) {
      lost.accepted = merged(read(new LostOffsets(disk, directory)));
    }
    lost.unreadable = lost.missing;
    return lost;
  }

  private static List<OffsetRange> read(LostOffsets file) throws IOException {
    try {
      return file.read().stream().map(each -> new OffsetRange(each.start(), each.end())).toList();
    } catch (MalformedFileException gapsAreFoundAgainAtStartup) {
      return List.of();
    }
  }

  /** Records a missing range that startup has found. On a full disk it is only kept in memory. */
  public synchronized void addMissing(long from, long to) throws IOException {
    if (from < to) {
      save(with(missing, List.of(new OffsetRange(from, to))), accepted);
    }
  }

  /** Durably records a range as missing, before the log lacks it. */
  public synchronized void willMiss(long from, long to) throws IOException {
    List<OffsetRange> next = with(missing, List.of(new OffsetRange(from, to)));
    write(LostOffsets.missing(disk, directory), next);
    set(next, accepted);
  }

  /** Forgets the ranges outside the log. Accepted offsets are not missing as well. */
  public synchronized void retain(OffsetRange log) throws IOException {
    boolean isEndUnknown = isEndUnknown();
    List<OffsetRange> left = without(without(missing, 0, log.start()), log.end(), Long.MAX_VALUE);
    for (OffsetRange range : accepted) {
      left = without(left, range.start(), range.end());
    }
    if (isEndUnknown) {
      left = with(left, List.of(new OffsetRange(log.end(), Long.MAX_VALUE)));
    }
    save(left, without(accepted, log.end(), Long.MAX_VALUE));
  }

  /** These offsets were restored or truncated. */
  synchronized void remove(long from, long to) throws IOException {
    save(without(missing, from, to), without(accepted, from, to));
  }

  /** Returns the missing ranges that a sole replica has accepted as lost. */
  synchronized List<OffsetRange> setSole(boolean sole, long logEnd) throws IOException {
    List<OffsetRange> givenUp = sole ? without(missing, logEnd, Long.MAX_VALUE) : List.of();
    if (sole != isSole || (sole && !missing.isEmpty())) {
      isSole = sole;
      save(sole ? List.of() : missing, with(accepted, givenUp));
    }
    return givenUp;
  }

  private void save(List<OffsetRange> nextMissing, List<OffsetRange> nextAccepted)
      throws IOException {
    boolean changesMissing = !nextMissing.equals(missing);
    boolean changesAccepted = !nextAccepted.equals(accepted);
    set(nextMissing, nextAccepted);
    try {
      if (changesAccepted) {
        write(new LostOffsets(disk, directory), nextAccepted);
      }
      if (changesMissing) {
        write(LostOffsets.missing(disk, directory), nextMissing);
      }
    } catch (DiskFullException full) {
      // A full disk must not keep the replica from starting or from freeing space.
    }
  }

  private void set(List<OffsetRange> nextMissing, List<OffsetRange> nextAccepted) {
    missing = nextMissing;
    accepted = nextAccepted;
    unreadable = isSole ? nextMissing : with(nextMissing, nextAccepted);
  }

  private static void write(LostOffsets file, List<OffsetRange> ranges) throws IOException {
    file.write(ranges.stream().map(each -> new LostRange(each.start(), each.end())).toList());
  }

  boolean isSole() {
    return isSole;
  }

  List<OffsetRange> accepted() {
    return accepted;
  }

  boolean isEndUnknown() {
    List<OffsetRange> now = missing;
    return !now.isEmpty() && now.get(now.size() - 1).end() == Long.MAX_VALUE;
  }

  /** The log has moved to another directory; it has no missing ranges. */
  void movedTo(Path other) {
    directory = other;
  }

  /** The first missing range that ends after an offset, or null. */
  public OffsetRange missingAfter(long offset) {
    List<OffsetRange> now = unreadable;
    for (int i = 0; i < now.size(); i++) {
      if (now.get(i).end() > offset) {
        return now.get(i);
      }
    }
    return null;
  }

  /**
   * The missing and the known corrupt ranges of a view, by ascending offset.
   *
   * @param reports {@link ReplicaHost#corruptionReports}
   */
  @SuppressWarnings("ReferenceEquality") // both lists are replaced, never changed
  List<OffsetRange> all(LogView view, long reports) {
    List<OffsetRange> nowMissing = unreadable;
    Cached known = cached;
    if (known != null
        && known.reports == reports
        && known.segments == view.segmentList()
        && known.start == view.localStart()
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
        without(without(merged(all), 0, view.localStart()), view.end(), Long.MAX_VALUE);
    cached = new Cached(reports, view.segmentList(), view.localStart(), nowMissing, ranges);
    return ranges;
  }

  private static List<OffsetRange> with(List<OffsetRange> ranges, List<OffsetRange> others) {
    List<OffsetRange> all = new ArrayList<>(ranges);
    all.addAll(others);
    return merged(all);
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

  /** The parts of some ranges that lie inside others. */
  public static List<OffsetRange> within(List<OffsetRange> ranges, List<OffsetRange> others) {
    List<OffsetRange> parts = new ArrayList<>();
    for (OffsetRange other : others) {
      parts.addAll(without(without(ranges, 0, other.start()), other.end(), Long.MAX_VALUE));
    }
    return merged(parts);
  }

  /** The parts of some ranges that lie outside {@code [from, to)}. */
  public static List<OffsetRange> without(List<OffsetRange> ranges, long from, long to) {
    if (ranges.isEmpty() || from >= to) {
      return ranges;
    }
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
