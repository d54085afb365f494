package io.tidelog.storage.heal;

import io.tidelog.disk.Disk;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.log.LogClosedException;
import io.tidelog.storage.log.LogHandle;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.segment.Segment;
import io.tidelog.storage.view.LogView;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.NullMarked;

/**
 * Puts an empty segment in the place of each sealed one that another program has deleted, so that
 * the log treats its offsets like those that startup finds missing. Thread-safe.
 *
 * <p>The invariant: <b>the loss is on record before a reader can pass the empty segment.</b> No
 * file is deleted: the transaction index may hold the only trace of an abort.
 */
@NullMarked
public final class DeletedSegments {
  private final PartitionLog log;
  private final LogHandle handle;
  private final AtomicBoolean isQueued = new AtomicBoolean();

  DeletedSegments(PartitionLog log) {
    this.log = log;
    this.handle = log.handle();
  }

  /** Finds the oldest segment's deletion even if nobody reads it, or if its file is still open. */
  public void checkOldest() throws IOException {
    if (isDeleted(log.view(), 0)) {
      replace();
    }
  }

  /** For a reader, which must not wait for the log's locks. Its retry sees the result. */
  void replaceSoon() {
    if (!isQueued.getAndSet(true)) {
      handle.host().later(0, this::replaceQueued);
    }
  }

  private void replaceQueued() {
    isQueued.set(false);
    try {
      replace();
    } catch (LogClosedException _) {
      // The next startup finds what is missing.
    } catch (IOException e) {
      handle.host().noticed(log.topicPartition() + " lacks a segment file: " + e.getMessage());
    }
  }

  void replace() throws IOException {
    LogView before = log.view();
    try {
      handle.betweenFlushes(() -> {
        LogView view = handle.openView();
        for (int i = 0; i < view.segmentCount(); i++) {
          if (isDeleted(view, i)) {
            replace(view, i);
          }
        }
      });
    } finally {
      // A listener may repeat its read, which would come here again without end.
      if (!before.hasSegmentsOf(log.view()) || log.isClosed()) {
        log.notifyListeners();
      }
    }
  }

  private void replace(LogView view, int index) throws IOException {
    view.active().requireFile(); // A volume that is unmounted has lost no records.
    handle.requireSpaceToFinish();
    handle.leaveJournal();
    int next = index + 1;
    while (isDeleted(view, next)) {
      next++;
    }
    // Retention goes by this time, and the present time would hold back all later segments.
    long modifiedMs = view.segment(next).modifiedMs();
    Segment old = view.segment(index);
    long from = Math.max(old.baseOffset(), view.start());
    if (old.sizeBytes() > 0 && from < view.endOf(index)) {
      LogLosses.of(log).wasDeleted(old, new OffsetRange(from, view.endOf(index)));
    }
    old.retire();
    try {
      Segment empty = createEmpty(old, modifiedMs);
      handle.betweenAppends(() -> {
        log.transactions().aborts().reopened(log.view().end());
        LogHealing.of(log).changed();
        handle.publish(log.view().replacing(index, index + 1, empty));
      });
    } catch (IOException e) {
      handle.fail(e); // Readers would wait for the successor of the retired segment.
      throw e;
    }
    old.unpin();
  }

  private Segment createEmpty(Segment old, long modifiedMs) throws IOException {
    Disk disk = handle.disk();
    disk.create(old.path(SegmentFiles.LOG)).close();
    disk.setModifiedMs(old.path(SegmentFiles.LOG), modifiedMs);
    disk.syncDirectory(old.directory());
    return Segment.open(handle.segmentSetting(old.directory()), old.baseOffset());
  }

  /** The flush of a segment that is not durable yet notices its deletion, and closes the log. */
  private boolean isDeleted(LogView view, int index) throws IOException {
    if (index == view.segmentCount() - 1 || view.endOf(index) > log.recoveryPoint()) {
      return false;
    }
    try {
      handle.disk().sizeBytes(view.segment(index).path(SegmentFiles.LOG));
      return false;
    } catch (NoSuchFileException _) {
      return true;
    }
  }
}
