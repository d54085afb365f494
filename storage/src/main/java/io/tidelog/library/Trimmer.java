package io.tidelog.library;

import io.tidelog.storage.log.LogClosedException;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.store.CompactionOutlook;
import io.tidelog.storage.store.Compactor;
import io.tidelog.storage.view.LogView;
import io.tidelog.storage.view.SegmentInfo;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Deletes segments of one log ahead of the store's periodic retention: those that its options no
 * longer keep, and those that all cursors have passed. Thread-safe.
 */
final class Trimmer {
  private final PartitionLog log;
  private final Shared shared;
  private final Cursors cursors;
  private final AtomicBoolean isQueued = new AtomicBoolean();

  private volatile boolean deletesWhenRead;

  Trimmer(PartitionLog log, Shared shared, Cursors cursors, boolean deletesWhenRead) {
    this.log = log;
    this.shared = shared;
    this.cursors = cursors;
    this.deletesWhenRead = deletesWhenRead;
  }

  void setDeletesWhenRead(boolean deletes) {
    deletesWhenRead = deletes;
  }

  /** A cursor has committed, or was deleted. */
  void cursorsMoved() {
    if (deletesWhenRead && hasSealedSegmentBelow(cursors.lowestCommitted())) {
      trimSoon();
    }
  }

  private boolean hasSealedSegmentBelow(long offset) {
    List<SegmentInfo> segments = log.segmentInfos();
    return segments.size() > 1 && segments.get(1).baseOffset() <= offset;
  }

  /** Deletes sealed segments in the background. */
  void trimSoon() {
    if (!isQueued.getAndSet(true)) {
      shared.inBackground(() -> {
        isQueued.set(false);
        trimSealed();
      });
    }
  }

  void trimSealed() {
    List<SegmentInfo> segments = log.segmentInfos();
    trimBelow(segments.get(segments.size() - 1).baseOffset());
  }

  /** A log at its cap cannot wait until half of it is dirty. */
  void compactSoon() throws IOException {
    if (log.settings().compacts()) {
      log.rollIfNotEmpty();
      Compactor compactor = shared.store().compactor();
      if (compactor.outlook(log.topicPartition()).filter(Trimmer::needsRequest).isPresent()) {
        compactor.compact(log.topicPartition());
      }
    }
  }

  private static boolean needsRequest(CompactionOutlook outlook) {
    return outlook.progress() == CompactionOutlook.Progress.NONE
        && outlook.uncleanable().isEmpty()
        && outlook.plan().firstDirtyOffset() < outlook.plan().firstUncleanableOffset();
  }

  /** For an append that lacks space: also deletes the active segment, if it is read or deleted. */
  void trimNow() {
    trimBelow(Long.MAX_VALUE);
  }

  private void trimBelow(long limit) {
    shared.store().enforceRetention(log);
    long read = Math.min(limit, cursors.lowestCommitted());
    LogView view = log.view();
    boolean isAllRead = read >= view.end() && view.sizeBytes() > 0;
    try {
      if (Math.min(limit, view.start()) >= view.end() && view.sizeBytes() > 0) {
        log.dropSegmentsBelow(view.end());
      } else if (deletesWhenRead && (isAllRead || hasSealedSegmentBelow(read))) {
        cursors.deleteReadSegments(limit);
      }
    } catch (LogClosedException closedMeanwhile) {
      // The next commit after opening deletes them.
    } catch (IOException e) {
      shared.warn(
          "Deleting the read records of %s failed and will be retried: %s"
              .formatted(log.topicPartition(), e.getMessage()));
    }
  }
}
