package io.tidelog.storage.move;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.storage.checkpoint.EpochEntry;
import io.tidelog.storage.checkpoint.LeaderEpochCheckpoint;
import io.tidelog.storage.filecache.FileCache;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.log.LogClosedException;
import io.tidelog.storage.log.LogHandle;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.segment.Segment;
import io.tidelog.storage.view.LogView;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/**
 * Copies one view of a log to another directory, while the log goes on. The copy is what a crash
 * right after a flush would leave. The log must not be truncated meanwhile. For one thread.
 *
 * <p>Its invariant: <b>the copy has exactly the segments of the view that was marked last.</b> The
 * log keeps their files for it, also if retention or compaction drops them.
 */
@NullMarked
public final class LogSnapshot {
  private final PartitionLog log;
  private final LogHandle handle;
  private final Predicate<Segment> wants = this::wants;

  private List<EpochEntry> epochs = List.of();
  private volatile LogView view;

  /** Until then, a later mark may need any segment. */
  private volatile boolean isFixed;

  private LogSnapshot(PartitionLog log) {
    this.log = log;
    this.handle = log.handle();
    this.view = log.view();
  }

  /** Makes the log keep files until {@link #release}. Waits only for a swap in progress. */
  public static LogSnapshot hold(PartitionLog log) throws IOException {
    LogHandle handle = log.handle();
    LogSnapshot snapshot = new LogSnapshot(log);
    handle.disposal().hold(snapshot.wants);
    if (log.view().hasRetiredSegment()) {
      handle.betweenFlushes(() -> {}); // The files of this view may be gone already.
    }
    return snapshot;
  }

  /** Chooses the log's present state. Takes no lock, and counts only if it {@link #isCurrent}. */
  public void mark() {
    view = log.view();
    epochs = handle.epochs().between(view.start(), Long.MAX_VALUE);
  }

  /** Whether no record was appended or deleted since the mark. */
  public boolean isCurrent() {
    LogView now = log.view();
    return now.end() == view.end() && now.start() == view.start();
  }

  /** Makes the last mark final. */
  public void fix() {
    isFixed = true;
  }

  private boolean wants(Segment segment) {
    return !isFixed || view.segment(view.floor(segment.baseOffset())) == segment;
  }

  public LogView.Offsets offsets() {
    return view.offsets();
  }

  /**
   * Fills an empty directory, as durably as the given disk syncs.
   *
   * @throws LogClosedException the log is closed or has failed
   */
  public void copyTo(Disk disk, Path target, ByteBuffer buffer) throws IOException {
    int last = view.segmentCount() - 1;
    for (int i = 0; i <= last; i++) {
      log.requireOpen();
      copy(disk, view.segment(i), view.publishedBytes(i), target, buffer);
    }
    reindexLast(disk, target);
    new LeaderEpochCheckpoint(disk, target).write(epochs);
    FileCopy.copyOtherFiles(disk, log.directory(), target, buffer);
    disk.syncDirectory(target);
    log.requireOpen(); // Otherwise nothing has protected the files.
  }

  private void copy(Disk disk, Segment segment, int sizeBytes, Path target, ByteBuffer buffer)
      throws IOException {
    for (String suffix : SegmentFiles.OWN_SUFFIXES) {
      Path copy = SegmentFiles.path(target, segment.baseOffset(), suffix);
      boolean isLog = suffix.equals(SegmentFiles.LOG);
      Optional<DiskFile> found = handle.disposal().open(segment, suffix);
      if (found.isPresent()) {
        try (DiskFile file = found.get()) {
          FileCopy.copy(disk, file, isLog ? sizeBytes : file.sizeBytes(), copy, buffer);
        }
      } else if (isLog) {
        throw new NoSuchFileException(segment.toString());
      }
    }
    Path producers = segment.path(SegmentFiles.SNAPSHOT);
    try {
      FileCopy.copy(disk, producers, target.resolve(producers.getFileName()), buffer);
    } catch (NoSuchFileException rebuiltFromTheLog) {
      // The first segment has none, and a dropped one has lost it.
    }
  }

  /** The original's index files lack buffered entries, and have those of later appends. */
  private void reindexLast(Disk disk, Path target) throws IOException {
    Segment.Setting setting =
        new Segment.Setting(
            disk,
            target,
            log.settings().indexIntervalBytes(),
            handle.nowMs(),
            corruption -> {},
            FileCache.forTool());
    Segment copy = Segment.open(setting, view.active().baseOffset());
    try {
      copy.recover(view.end(), view.end(), batch -> {});
      copy.seal();
      copy.syncIndexes();
    } finally {
      copy.unpin();
    }
  }

  /** Lets the log delete the files that it has kept. */
  public void release() {
    handle.disposal().release(wants);
  }
}
