package io.tidelog.log;

import io.tidelog.checkpoint.EpochEntry;
import io.tidelog.checkpoint.LeaderEpochCheckpoint;
import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.disk.Internal;
import io.tidelog.segment.Segment;
import io.tidelog.segment.SegmentFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * Copies one view of a log to another directory, while the log goes on. The copy is what a crash
 * right after a flush would leave. For one thread.
 *
 * <p>Its invariant: <b>the copy has exactly the segments of one view.</b> Segments from different
 * passes of compaction could lack a key, or revive one. To need few descriptors, it copies in
 * rounds, until one round has pinned all that the current view adds.
 */
@Internal
@NullMarked
public final class LogSnapshot {
  private static final int FIRST_PINS = 32;

  private final LogState state;
  private final Disk disk;
  private final Path target;
  private final ByteBuffer buffer;
  private final Set<Segment> copied = new HashSet<>();

  private LogSnapshot(LogState state, Path target, ByteBuffer buffer) {
    this.state = state;
    this.disk = state.disk();
    this.target = target;
    this.buffer = buffer;
  }

  /**
   * Fills an empty directory durably, and returns the offsets of the copy. The log must not be
   * truncated meanwhile.
   *
   * @throws LogClosedException the log is closed or has failed
   */
  public static LogView.Offsets copy(PartitionLog log, Path target, ByteBuffer buffer)
      throws IOException {
    LogState state = log.state();
    Disk disk = state.disk();
    Round last = new LogSnapshot(state, target, buffer).copySegments();
    new LeaderEpochCheckpoint(disk, target).write(last.epochs);
    FileCopy.copyOtherFiles(disk, state.directory(), target, buffer);
    disk.syncDirectory(target);
    return last.view.offsets();
  }

  private record Round(LogView view, List<EpochEntry> epochs) {}

  private Round copySegments() throws IOException {
    int maxPins = FIRST_PINS;
    for (int leftBefore = Integer.MAX_VALUE; ; ) {
      Round round = beginRound();
      dropAllBut(round.view);
      List<Segment> left =
          round.view.segmentList().stream().filter(segment -> !copied.contains(segment)).toList();
      if (left.size() >= leftBefore && left.size() > maxPins) {
        maxPins *= 2; // The log grows faster than the copy.
      }
      leftBefore = left.size();
      if (copyAll(left.subList(0, Math.min(maxPins, left.size())), round.view)
          && left.size() <= maxPins) {
        BrokenInvariant.check(
            copied.equals(Set.copyOf(round.view.segmentList())),
            "a snapshot has the segments of one view");
        return round;
      }
    }
  }

  /** Waits for a swap in progress, whose old segments could not be pinned. */
  private Round beginRound() throws IOException {
    Round[] round = new Round[1];
    state.exclusively(
        () ->
            round[0] =
                new Round(
                    state.view(), state.epochs.between(state.view().start(), Long.MAX_VALUE)));
    return round[0];
  }

  /** Deletes what is incomplete, and the copies of segments that have left the log. */
  private void dropAllBut(LogView view) throws IOException {
    copied.retainAll(Set.copyOf(view.segmentList()));
    Set<Path> kept =
        copied.stream()
            .map(segment -> SegmentFiles.path(target, segment.baseOffset(), ""))
            .collect(Collectors.toSet());
    for (String name : disk.list(target)) {
      if (!kept.contains(target.resolve(name.substring(0, name.indexOf('.'))))) {
        disk.delete(target.resolve(name));
      }
    }
  }

  /** Returns false if one of them has left the log and cannot be read. */
  private boolean copyAll(List<Segment> segments, LogView view) throws IOException {
    List<Segment> pinned = new ArrayList<>();
    try {
      for (Segment segment : segments) {
        if (!segment.pin()) {
          return false;
        }
        pinned.add(segment);
      }
      for (Segment segment : segments) {
        if (!copyOne(segment, view.publishedBytes(view.floor(segment.baseOffset())))) {
          return false;
        }
        copied.add(segment);
      }
      return true;
    } finally {
      for (Segment segment : pinned) {
        segment.unpin();
      }
    }
  }

  private boolean copyOne(Segment segment, int sizeBytes) throws IOException {
    copySideFiles(segment);
    try (DiskFile file =
        disk.create(SegmentFiles.path(target, segment.baseOffset(), SegmentFiles.LOG))) {
      for (int position = 0; position < sizeBytes; position += buffer.limit()) {
        try {
          if (segment.read(
                  buffer.clear().limit(Math.min(buffer.capacity(), sizeBytes - position)), position)
              <= 0) {
            throw new IOException(
                "%s ends at byte %d, expected %d".formatted(segment, position, sizeBytes));
          }
        } catch (IOException e) {
          if (segment.isRetired()) {
            return false; // On Windows, a pin does not keep a deleted file.
          }
          throw e;
        }
        file.write(buffer.flip(), position);
      }
      file.sync();
    }
    return true;
  }

  /** They are read by name, which compaction reuses. Opening the copy rebuilds missing ones. */
  private void copySideFiles(Segment segment) throws IOException {
    boolean areOwn;
    try {
      SegmentCopy.copySideFiles(disk, segment, target, buffer);
      areOwn = !segment.isRetired();
    } catch (NoSuchFileException deletedMeanwhile) {
      areOwn = false;
    }
    for (String suffix : areOwn ? List.<String>of() : SegmentFiles.OWN_SUFFIXES) {
      Path file = SegmentFiles.path(target, segment.baseOffset(), suffix);
      if (disk.exists(file)) {
        disk.delete(file);
      }
    }
  }
}
