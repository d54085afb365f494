package io.tidelog.storage.log;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.disk.GuardedBy;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.segment.Segment;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Deletes the files of segments that are no longer in any view. It renames them first, and removes
 * them after file.delete.delay.ms. Thread-safe.
 *
 * <p>The invariant: <b>the files of a segment exist, and {@link #open} finds them, while a snapshot
 * wants it.</b>
 */
public final class SegmentDisposal {
  private final Disk disk;
  private final BiConsumer<Long, Runnable> scheduler;
  private final Consumer<String> failures;

  /** The segments that each snapshot in progress wants. */
  @GuardedBy("this")
  private final List<Predicate<Segment>> holders = new ArrayList<>();

  /** What follows the file names of the dropped segments that are still wanted. */
  @GuardedBy("this")
  private final Map<Segment, String> keptEndings = new LinkedHashMap<>();

  @GuardedBy("this")
  private long keptCount;

  /**
   * @param scheduler runs a task after a delay in milliseconds
   */
  SegmentDisposal(Disk disk, BiConsumer<Long, Runnable> scheduler, Consumer<String> failures) {
    this.disk = disk;
    this.scheduler = scheduler;
    this.failures = failures;
  }

  /** The order of the renames. Except with {@code ANY}, each is durable before the next. */
  public enum Order {
    /** The order does not matter. */
    ANY,
    /** A crash may leave the log without its oldest segments, but never with a gap. */
    OLDEST_FIRST,
    /** A crash may leave the log without its newest segments, but never with a gap. */
    NEWEST_FIRST
  }

  /**
   * Renames the files, unpins the segments, and deletes the files later. Readers that hold a pin
   * are unaffected.
   */
  public synchronized void setAside(List<Segment> dropped, Order order, long delayMs)
      throws IOException {
    List<Segment> inOrder = new ArrayList<>(dropped);
    if (order == Order.NEWEST_FIRST) {
      Collections.reverse(inOrder);
    }
    List<Path> aside = new ArrayList<>();
    try {
      for (Segment segment : inOrder) {
        segment.retire();
        List<Path> renamed = rename(segment, "", SegmentFiles.DELETED);
        if (order != Order.ANY) {
          disk.syncDirectory(segment.directory());
        }
        if (isWanted(segment)) {
          keep(segment);
        } else {
          aside.addAll(renamed);
        }
      }
    } finally {
      letGo(dropped);
    }
    scheduler.accept(delayMs, () -> remove(aside));
  }

  /** Renames the files of a segment, the log first, and returns their new paths. */
  private List<Path> rename(Segment segment, String from, String to) throws IOException {
    List<Path> renamed = new ArrayList<>();
    for (String suffix : SegmentFiles.OWN_SUFFIXES) {
      if (disk.exists(segment.path(suffix + from))) {
        disk.rename(segment.path(suffix + from), segment.path(suffix + to));
        renamed.add(segment.path(suffix + to));
      }
    }
    return renamed;
  }

  /** Compaction reuses the usual names, and recovery expects them until the renames are done. */
  @GuardedBy("this")
  private void keep(Segment segment) throws IOException {
    String ending = "." + ++keptCount + SegmentFiles.DELETED;
    rename(segment, SegmentFiles.DELETED, ending);
    keptEndings.put(segment, ending);
  }

  @GuardedBy("this")
  private boolean isWanted(Segment segment) {
    return holders.stream().anyMatch(wants -> wants.test(segment));
  }

  /** Keeps the files of the matching segments that are dropped from now on. */
  public synchronized void hold(Predicate<Segment> wants) {
    holders.add(wants);
  }

  /** Ends a {@link #hold}, and deletes what nobody else wants. */
  public void release(Predicate<Segment> wants) {
    List<Path> files = new ArrayList<>();
    synchronized (this) {
      holders.remove(wants);
      for (Segment segment : List.copyOf(keptEndings.keySet())) {
        if (!isWanted(segment)) {
          String ending = keptEndings.remove(segment);
          SegmentFiles.OWN_SUFFIXES.forEach(suffix -> files.add(segment.path(suffix + ending)));
        }
      }
    }
    if (!files.isEmpty()) {
      scheduler.accept(0L, () -> remove(files));
    }
  }

  /** Opens a file of a held segment, wherever it is now. Empty if the segment has none. */
  public synchronized Optional<DiskFile> open(Segment segment, String suffix) throws IOException {
    try {
      return Optional.of(
          disk.openReadOnly(segment.path(suffix + keptEndings.getOrDefault(segment, ""))));
    } catch (NoSuchFileException absent) {
      return Optional.empty();
    }
  }

  private static void letGo(List<Segment> dropped) throws IOException {
    for (Segment segment : dropped) {
      segment.unpin();
    }
  }

  private void remove(List<Path> files) {
    for (Path file : files) {
      try {
        if (disk.exists(file)) {
          disk.delete(file);
        }
      } catch (IOException e) {
        failures.accept(
            "%s could not be deleted and will be retried at the next startup: %s"
                .formatted(file, e.getMessage()));
      }
    }
  }
}
