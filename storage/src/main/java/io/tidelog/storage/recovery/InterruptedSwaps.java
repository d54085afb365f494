package io.tidelog.storage.recovery;

import io.tidelog.disk.Disk;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.segment.Segment;
import io.tidelog.storage.segment.SegmentSwap;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Completes or rolls back the segment swaps ({@link SegmentSwap}) that a shutdown of Tidelog or
 * Kafka interrupted in a partition directory.
 *
 * <p>Old segments that still exist are kept, and the new segment supplies the offsets that none of
 * them holds. There are two exceptions. If the new segment is incomplete, the old ones that were
 * renamed for deletion are restored. If old segments are incomplete, a complete new one replaces
 * them. Discarded data is saved as a {@code .cut} file, unless complete segments hold it. Every
 * step may itself be interrupted.
 */
public final class InterruptedSwaps {
  private final Segment.Setting setting;
  private final Disk disk;
  private final Path directory;
  private final CutCopy copies;

  private InterruptedSwaps(Segment.Setting setting) {
    this.setting = setting;
    this.disk = setting.disk();
    this.directory = setting.directory();
    this.copies = new CutCopy(disk);
  }

  /**
   * Resolves all interrupted swaps. Must run before anything else reads the segments.
   *
   * @return the directory's files afterwards
   */
  public static Listing settle(Segment.Setting setting) throws IOException {
    Listing found = Listing.of(setting.disk(), setting.directory());
    for (String name : found.names()) {
      if (isNew(name)) {
        new InterruptedSwaps(setting).settle();
        return Listing.of(setting.disk(), setting.directory());
      }
    }
    return found;
  }

  private void settle() throws IOException {
    NavigableSet<Long> drafts = bases(SegmentFiles.CLEANED, SegmentFiles.DATA_SUFFIXES);
    NavigableSet<Long> begun = bases(SegmentFiles.SWAP, SegmentFiles.DATA_SUFFIXES);
    begun.addAll(drafts);
    for (long base : begun) {
      SegmentSwap swap = new SegmentSwap(disk, directory, base);
      if (disk.exists(swap.ready(SegmentFiles.LOG))) {
        swap.commit(); // All files were complete before the first was renamed to .swap.
        settle(swap);
      } else if (logs().contains(base) && !drafts.contains(base)) {
        swap.finish();
      } else {
        keepOnlyLog(base);
        swap.undo();
      }
    }
  }

  /** If only an index remains of the old segment, a draft may be the last copy of its records. */
  private void keepOnlyLog(long base) throws IOException {
    Path draft = SegmentFiles.path(directory, base, SegmentFiles.LOG + SegmentFiles.CLEANED);
    Path index = SegmentFiles.path(directory, base, SegmentFiles.OFFSET_INDEX);
    if (!logs().contains(base) && disk.exists(draft) && disk.exists(index)) {
      copies.insteadOf(draft);
    }
  }

  private static boolean isNew(String name) {
    return name.endsWith(SegmentFiles.SWAP) || name.endsWith(SegmentFiles.CLEANED);
  }

  private NavigableSet<Long> bases(String ending, List<String> suffixes) throws IOException {
    List<String> names = disk.list(directory);
    NavigableSet<Long> bases = new TreeSet<>();
    for (String suffix : suffixes) {
      bases.addAll(SegmentFiles.baseOffsets(names, suffix + ending));
    }
    return bases;
  }

  private NavigableSet<Long> logs() throws IOException {
    return bases("", List.of(SegmentFiles.LOG));
  }

  private void settle(SegmentSwap swap) throws IOException {
    long base = swap.baseOffset();
    ClosedLog fresh = ClosedLog.read(disk, directory, base, SegmentFiles.SWAP);
    if (!fresh.isWhole()) {
      putBack(base);
    }
    List<ClosedLog> old = holders(base, fresh.end());
    if (areWorthLess(old, fresh)) {
      giveWay(old, fresh);
      old = List.of();
    }
    if (old.isEmpty() || old.get(0).baseOffset() > base) {
      takePlace(swap, fresh, old);
    } else {
      keepRest(fresh, 0, old);
      swap.undo();
    }
  }

  /** The live segments that hold, or may hold, offsets in {@code [from, to)}. */
  private List<ClosedLog> holders(long from, long to) throws IOException {
    Long before = logs().lower(from);
    List<ClosedLog> holders = new ArrayList<>();
    for (long base :
        logs().subSet(before == null ? from : before, true, Math.max(from + 1, to), false)) {
      ClosedLog log = ClosedLog.read(disk, directory, base, "");
      if (base >= from || log.end() > from) {
        holders.add(log);
      }
    }
    return holders;
  }

  private static boolean areWhole(List<ClosedLog> logs, long end) {
    return !logs.isEmpty()
        && logs.stream().allMatch(ClosedLog::isWhole)
        && logs.get(logs.size() - 1).end() >= end;
  }

  /**
   * Whether the old segments are incomplete, and the new one is complete or extends further. The
   * last segment is never replaced.
   */
  private boolean areWorthLess(List<ClosedLog> old, ClosedLog fresh) throws IOException {
    return !old.isEmpty()
        && !areWhole(old, fresh.end())
        && (fresh.isWhole() || fresh.end() > old.get(old.size() - 1).end())
        && old.get(0).baseOffset() >= fresh.baseOffset()
        && fresh.end() <= logs().last();
  }

  private void giveWay(List<ClosedLog> old, ClosedLog fresh) throws IOException {
    List<Path> kept = new ArrayList<>();
    for (ClosedLog log : old) {
      kept.add(copies.insteadOf(log.file()));
    }
    disk.syncDirectory(directory);
    for (ClosedLog log : old) {
      new SegmentSwap(disk, directory, log.baseOffset()).clear();
    }
    report(fresh, old, "the compacted segment replaces the old ones", kept);
  }

  /** Swaps in the new segment, up to the base offset of the next live one. */
  private void takePlace(SegmentSwap swap, ClosedLog fresh, List<ClosedLog> old)
      throws IOException {
    Long next = logs().higher(swap.baseOffset());
    int used = next == null ? fresh.sizeBytes() : fresh.positionOf(disk, next);
    if (used < fresh.sizeBytes()) {
      keepRest(fresh, used, old);
      swap.keepBefore(next, used, setting);
    } else if (!fresh.isWhole()) {
      report(fresh, old, "it is used because no other copy of its offsets exists", List.of());
    }
    swap.clear();
    swap.finish();
  }

  /** Saves the unused part of the new segment, unless the old ones certainly hold it. */
  private void keepRest(ClosedLog fresh, int from, List<ClosedLog> old) throws IOException {
    if (fresh.isWhole() && areWhole(old, fresh.end())) {
      return;
    }
    List<Path> kept = from < fresh.sizeBytes() ? List.of(copies.of(fresh.file(), from)) : List.of();
    report(fresh, old, "the old segments stay", kept);
  }

  private void report(ClosedLog fresh, List<ClosedLog> old, String outcome, List<Path> kept) {
    String reason =
        Stream.concat(Stream.of(fresh), old.stream())
            .flatMap(log -> log.damage().stream())
            .map(each -> each.file() + " at byte " + each.part().from() + ": " + each.finding())
            .findFirst()
            .orElse(fresh.file() + "  ends after the segments that it should replace");
    setting
        .repairs()
        .accept(
            "%s; compaction was interrupted before it swapped in %s: %s%s"
                .formatted(reason, fresh.file().getFileName(), outcome, CutCopy.describe(kept)));
  }

  /**
   * Restores the segments that were renamed for deletion in a swap. The first one is restored last,
   * because its presence means that all of them are there.
   */
  private void putBack(long base) throws IOException {
    Long next = logs().ceiling(base);
    Deque<Long> aside = new ArrayDeque<>();
    long end = base;
    for (long old :
        bases(SegmentFiles.DELETED, List.of(SegmentFiles.LOG))
            .subSet(base, true, next == null ? base + 1 : next, false)) {
      if (old >= end) {
        aside.push(old);
        end = ClosedLog.read(disk, directory, old, SegmentFiles.DELETED).end();
      }
    }
    for (long old : aside) {
      new SegmentSwap(disk, directory, old).putBack();
    }
  }
}
