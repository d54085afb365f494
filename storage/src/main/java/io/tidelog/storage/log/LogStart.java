package io.tidelog.storage.log;

import io.tidelog.disk.DiskFullException;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.view.BrokenInvariant;
import io.tidelog.storage.view.LogView;
import io.tidelog.storage.view.OffsetOutOfRangeException;
import java.io.IOException;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.NullMarked;

/**
 * Advances the log start offset, and deletes the segments below it. Thread-safe. The invariants:
 *
 * <ul>
 *   <li>A start offset is in the checkpoint and in the leader epochs before anybody sees it, and
 *       before a segment below it is deleted, unless a full disk needs the space.
 *   <li>The checkpoint may be ahead of the leader epochs, but only by committed records that are to
 *       be deleted. Recovery then takes the lower offset.
 *   <li>A truncation durably withdraws the plan first, so that it hides no later append.
 * </ul>
 */
@NullMarked
public final class LogStart {
  private static final long RETRY_MS = 10_000;

  private final LogState state;
  private final LogAppender appender;
  private final Healing healing;

  private final AtomicBoolean isPlanQueued = new AtomicBoolean();

  /** A new log start offset that is being checkpointed and is not published yet. */
  private volatile OptionalLong pending = OptionalLong.empty();

  /** The records below it are to be deleted. Changed between appends. */
  private volatile long planned;

  LogStart(LogState state, LogAppender appender, Healing healing) {
    this.state = state;
    this.appender = appender;
    this.healing = healing;
  }

  /** The log start offset that a checkpoint must hold: the current one, or a pending newer one. */
  public long toSave() {
    OptionalLong saving = pending; // Read first: it is cleared only after the view is published.
    long start = saving.orElse(state.view().start());
    // After a clean shutdown, the checkpoint must agree with the leader epochs.
    return state.isClosed() ? start : Math.max(start, planned);
  }

  // ---- Advance

  void advance(long offset) throws IOException {
    long before = state.view().start();
    state.betweenFlushes(() -> saveAndPublishStart(offset));
    if (state.view().start() != before) {
      state.notifyListeners();
    }
  }

  private void saveAndPublishStart(long offset) throws IOException {
    LogView now = state.openView();
    if (offset > now.highWatermark() || offset < 0) {
      throw outOfRange(offset, now.highWatermark());
    }
    try {
      if (offset > now.start()) {
        saveStart(offset);
        publishStart(offset);
      }
    } finally {
      endPending();
    }
  }

  int dropSegmentsBelow(long offset) throws IOException {
    return state.deleteSegments(() -> dropBelow(offset));
  }

  private int dropBelow(long offset) throws IOException {
    state.requireOpen();
    state.betweenAppends(() -> rollIfAllBelow(offset));
    LogView now = state.view();
    int count = 0;
    while (count < now.segmentCount() - 1
        && now.endOf(count) <= Math.min(offset, now.highWatermark())) {
      count++;
    }
    try {
      if (count > 0) {
        dropOldest(now, count);
      }
      return count;
    } finally {
      endPending();
    }
  }

  private void rollIfAllBelow(long offset) throws IOException {
    try {
      LogView now = state.view();
      if (offset >= now.end() && now.active().sizeBytes() > 0 && now.highWatermark() == now.end()) {
        appender.roll();
      }
    } catch (DiskFullException full) {
      // The sealed segments can still be deleted, which frees space.
    }
  }

  private void dropOldest(LogView now, int count) throws IOException {
    long firstKept = now.segment(count).baseOffset();
    long start = Math.max(now.start(), firstKept);
    SegmentDisposal.Order order = SegmentDisposal.Order.ANY;
    long delayMs = state.settings().fileDeleteDelayMs();
    try {
      saveStart(start);
    } catch (DiskFullException full) {
      // A full disk must be able to free space. The first remaining file name then gives the start.
      order = SegmentDisposal.Order.OLDEST_FIRST;
      delayMs = 0; // Until the checkpoint is written, a startup reports the segments as missing.
    }
    publishStart(start);
    state.betweenAppends(() -> {
      state.producers.dropSnapshotsBelow(firstKept);
      state.publish(state.view().withoutOldest(count));
    });
    state.disposal.setAside(now.segmentList().subList(0, count), order, delayMs);
  }

  /** Comes before publishing, so that a start offset that anyone has seen survives a crash. */
  private void saveStart(long start) throws IOException {
    checkpoint(start);
    state.epochs.saveFrom(start);
  }

  /** Writes an offset to the checkpoint, and keeps it there until {@link #endPending}. */
  void checkpoint(long start) throws IOException {
    pending = OptionalLong.of(start);
    state.marker.offsetsMoved();
    state.callbacks.saveStart();
  }

  void endPending() {
    pending = OptionalLong.empty();
    state.marker.offsetsMoved();
  }

  private void publishStart(long start) {
    boolean advances = start > state.view().start();
    state.betweenAppends(() -> {
      LogView before = state.view();
      OffsetRange lostRange =
          state.lost.restores() ? state.lost.all(before).firstAfter(before.localStart()) : null;
      state.publish(before.withStart(start));
      state.epochs.advanceTo(start);
      if (lostRange != null && lostRange.start() < start) {
        // Their markers may be in the range, and will never be restored now.
        state.producers.endTransactionsBelow(start);
        state.advanceHighWatermark(state.view().highWatermark());
      }
    });
    if (advances) {
      healing.deletedBelow(start);
    }
  }

  OffsetOutOfRangeException outOfRange(long offset, long bound) {
    return new OffsetOutOfRangeException(
        state.topicPartition().toString(), offset, state.view().start(), bound);
  }

  // ---- Plan first, and advance later

  /**
   * Announces that the records below an offset are to be deleted, without touching the disk. The
   * next write of the checkpoint includes it, so many logs that plan first share one write. Has no
   * effect above the high watermark.
   */
  public void plan(long offset) {
    if (offset > state.view().start()) {
      state.betweenAppends(() -> {
        if (offset <= state.view().highWatermark()) {
          setPlanned(Math.max(planned, offset));
        }
      });
    }
  }

  private void setPlanned(long offset) {
    planned = offset;
    state.marker.offsetsMoved();
  }

  /** Whether the log has yet to advance to an offset of {@link #plan}. */
  public boolean hasPlan() {
    return planned > state.view().start() && !state.isClosed();
  }

  /**
   * Writes the checkpoint with the offset of {@link #plan}. All logs of a data directory share that
   * file, so the flushes of this one must not wait for it.
   */
  public void savePlan() throws IOException {
    try {
      if (hasPlan()) {
        state.callbacks.saveStart();
      }
    } catch (DiskFullException full) {
      dropSegmentsBelow(planned); // That frees the space for a retry.
      if (hasPlan()) {
        throw full;
      }
    }
  }

  /** Like {@link #advance}, after {@link #plan}. A failure is retried in the background. */
  public void advanceAfterPlan(long offset) throws IOException {
    try {
      applyPlan();
      advance(offset);
    } finally {
      applyPlanSoon(); // After a failure the checkpoint may have the offset already.
    }
  }

  /** Advances to the offset of {@link #plan}, unless a truncation has withdrawn it. */
  public void applyPlan() throws IOException {
    savePlan(); // Outside the lock, for which a flush may wait.
    if (hasPlan()) {
      state.betweenFlushes(() -> saveAndPublishStart(planned));
      state.notifyListeners();
    }
  }

  /** Runs {@link #applyPlan} in the background until it succeeds. */
  public void applyPlanSoon() {
    if (hasPlan() && !isPlanQueued.getAndSet(true)) {
      state.host().later(0, this::saveQueuedStart);
    }
  }

  private void saveQueuedStart() {
    orRetryStart(() -> {
      savePlan();
      state.syncs.add(() -> orRetryStart(this::applyQueuedStart));
    });
  }

  private void applyQueuedStart() throws IOException {
    applyPlan();
    isPlanQueued.set(false);
    applyPlanSoon();
  }

  private void orRetryStart(LogHandle.Change<IOException> step) {
    try {
      step.run();
    } catch (LogClosedException closedMeanwhile) {
      // The plan has ended with the log.
    } catch (IOException e) {
      String failed = ": saving the log start offset failed and will be retried: ";
      state.host().noticed(state.topicPartition() + failed + e.getMessage());
      state.host().later(RETRY_MS, this::saveQueuedStart);
    }
  }

  void withdrawPlan() throws IOException {
    long withdrawn = planned;
    setPlanned(0);
    try {
      if (withdrawn > state.view().start()) {
        state.callbacks.saveStart();
      }
    } catch (IOException e) {
      setPlanned(withdrawn);
      throw e;
    }
  }

  /** Call it before the high watermark is lowered. */
  void checkPlanIsBelow(long highWatermark) {
    BrokenInvariant.check(
        planned <= highWatermark, "planned start offset <= high watermark", planned, highWatermark);
  }
}
