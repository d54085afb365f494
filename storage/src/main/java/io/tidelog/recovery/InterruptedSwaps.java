package io.tidelog.recovery;

import io.tidelog.disk.Disk;
import io.tidelog.segment.Segment;
import io.tidelog.segment.SegmentFiles;
import io.tidelog.segment.SegmentSwap;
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
 * Ends what a stop has interrupted in a partition directory: a swap of segments ({@link
 * SegmentSwap}), ours or Kafka's. Old logs count as long as they are there, and the new one for the
 * offsets that none of them holds. Only where something is missing in one of them does the other
 * count: a new log that is not whole gives way to what was set aside for it, old ones that are not
 * to a new one that is. What does not count leaves a copy, unless whole logs hold it. Each step can
 * be interrupted again.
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
   * Ends all that there are in a partition directory, before anybody else looks at its logs.
   *
   * @return what lies there afterwards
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
        swap.commit(); // its files were complete before the first of them got this ending
        settle(swap);
      } else if (logs().contains(base) && !drafts.contains(base)) {
        swap.finish();
      } else {
        keepOnlyLog(base);
        swap.undo();
      }
    }
  }

  /** Where an index is left of the old log and nothing else, a draft may hold its records. */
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

  /** The logs in place that hold some of the offsets from one up to another, or might. */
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
   * Whether something is missing in old logs and nothing in the new one, or else less. None takes
   * the place of the last log.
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

  /** Gives the new log its place, which ends where the next one in place begins. */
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

  /** Copies what is not used of the new log, unless the old ones hold it for sure. */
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
   * Gives the logs that were set aside for a new one their names again, the first one last: it says
   * that all are there.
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
