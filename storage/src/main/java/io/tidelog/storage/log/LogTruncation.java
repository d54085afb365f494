package io.tidelog.storage.log;

import io.tidelog.storage.checkpoint.TieredMarker;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.segment.Segment;
import io.tidelog.storage.view.LogView;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Removes the end of a log, or all of it, together with its leader epochs and producer state. Call
 * it {@linkplain LogHandle#exclusively exclusively}.
 *
 * <p>Its invariant: <b>the checkpoints are lowered before a file changes, and the removal is
 * durable before the next append.</b> A disk failure halfway closes the log.
 */
@NullMarked
public final class LogTruncation {
  private final LogState state;
  private final LogAppender appender;
  private final LogStart logStart;
  private final LogTransactions transactions;
  private final Healing healing;

  LogTruncation(
      LogState state,
      LogAppender appender,
      LogStart logStart,
      LogTransactions transactions,
      Healing healing) {
    this.state = state;
    this.appender = appender;
    this.logStart = logStart;
    this.transactions = transactions;
    this.healing = healing;
  }

  /** Truncates to the batch boundary at or before an offset. */
  public void truncate(long offset) throws IOException {
    state.checkIsExclusive();
    LogView before = state.view();
    if (offset < before.localStart()) {
      throw logStart.outOfRange(offset, before.end());
    }
    if (offset >= before.end()) {
      return;
    }
    if (state.replication.isReplica()) {
      state.requireSpaceToFinish();
    }
    state.leaveJournal();
    TruncationPlan plan = TruncationPlan.of(before, offset);
    LogView after = plan.view();
    logStart.withdrawPlan();
    state.flusher.truncateTo(after.end(), after.active().baseOffset());
    state.callbacks.lowerSavedRecoveryPoint();
    state.callbacks.beforeTruncation(after.end());
    logStart.checkPlanIsBelow(after.highWatermark());
    state.publishTruncated(after);
    try {
      Segment[] remaining = truncateFiles(before, after);
      state.publish(state.viewOf(remaining, after.start(), after.highWatermark(), after.end()));
      if (plan.fileEnd() < after.end()) {
        appender.roll(); // Offsets below the log start offset must not be assigned again.
      }
      state.lost.remove(OffsetRange.from(after.end()));
      healing.changed();
      if (after.highWatermark() < before.highWatermark()) {
        state.replication.lowerSavedHighWatermark(); // The old one would cover the next appends.
      }
    } catch (IOException e) {
      state.fail(e);
      throw e;
    }
  }

  /**
   * Each step is durable before the next, so a crash cannot leave truncated data behind new
   * appends.
   *
   * @return the remaining segments; the last one is reopened as the active segment
   */
  private Segment[] truncateFiles(LogView before, LogView after) throws IOException {
    state.disposal.setAside(
        List.of(Arrays.copyOfRange(before.segments(), after.segmentCount(), before.segmentCount())),
        SegmentDisposal.Order.NEWEST_FIRST,
        state.settings().fileDeleteDelayMs());
    Segment old = after.active();
    old.seal(); // Writes the index entries that are only in memory.
    old.aborted().writeIfPossible();
    old.retire();
    transactions.aborts().reopened(after.end());
    Segment reopened =
        Segment.openActive(state.segmentSetting(before.directory()), old.baseOffset());
    try {
      int keptBytes = after.publishedBytes(after.segmentCount() - 1);
      old.handOverFrom(keptBytes, reopened);
      reopened.truncateTo(keptBytes);
      reopened.aborted().truncateTo(after.end());
      old.batches().damage().stream()
          .filter(range -> range.part().to() <= reopened.sizeBytes())
          .forEach(reopened.batches()::keep);
      reopened.syncLog();
      state.epochs.truncateTo(after.end(), after.start());
      state.epochs.save();
      Segment[] remaining = after.segments().clone();
      remaining[remaining.length - 1] = reopened;
      state.producers.restoreFromHeaders(
          List.of(remaining),
          new OffsetRange(after.localStart(), after.end()),
          state.producerCutoffMs(),
          state.host()::repaired);
      state.disk().syncDirectory(before.directory());
      old.unpin();
      return remaining;
    } catch (IOException e) {
      reopened.unpin();
      throw e;
    }
  }

  /** A crash leaves a prefix of the old log, or an empty log at the old or the new start offset. */
  public void restart(long offset) throws IOException {
    restart(offset, new RemoteEnd(offset, List.of(), null));
  }

  /** Like {@link #restart(long)}, with the offsets from {@code start} on in a remote store. */
  public void restart(long start, RemoteEnd remote) throws IOException {
    state.checkIsExclusive();
    LogView before = state.view();
    long offset = remote.offset();
    state.requireSpaceToFinish();
    state.leaveJournal();
    logStart.withdrawPlan();
    state.flusher.truncateTo(before.start(), 0);
    state.callbacks.saveRecoveryPoint();
    state.callbacks.beforeTruncation(Math.min(start, before.start()));
    try {
      state.disposal.setAside(
          before.segmentList(),
          SegmentDisposal.Order.NEWEST_FIRST,
          state.settings().fileDeleteDelayMs());
      state.producers.clear();
      state.epochs.truncateTo(0);
      state.epochs.save();
      state.lost.remove(OffsetRange.from(0));
      healing.changed();
      state.disk().syncDirectory(before.directory());
      state.flusher.truncateTo(start, 0);
      state.callbacks.saveRecoveryPoint();
      logStart.checkpoint(start);
      if (remote.producers() != null) { // Durable before the segment that depends on them.
        state.producers.putSnapshot(offset, remote.producers());
        state.epochs.prepend(remote.epochs());
        state.epochs.advanceTo(start);
        state.epochs.save();
      }
      if (start < offset) {
        new TieredMarker(state.disk(), before.directory()).create();
      }
      Segment empty = state.createSegment(offset);
      if (remote.producers() != null) {
        state.producers.restore(
            List.of(empty),
            new OffsetRange(offset, offset),
            state.producerCutoffMs(),
            state.host()::repaired);
      }
      transactions.aborts().reopened(offset);
      logStart.checkPlanIsBelow(offset);
      state.publishRestarted(state.viewOf(new Segment[] {empty}, start, offset, offset));
      empty.syncLog();
      state.disk().syncDirectory(before.directory());
      state.flusher.restarted(state.view());
      transactions.doubtTransactions();
      state.replication.lowerSavedHighWatermark();
    } catch (IOException e) {
      state.fail(e);
      throw e;
    } finally {
      logStart.endPending();
    }
  }
}
