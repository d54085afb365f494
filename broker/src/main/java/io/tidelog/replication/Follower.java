package io.tidelog.replication;

import static io.tidelog.replication.ReplicaReader.BEYOND_ANY_LOG;

import io.tidelog.disk.DiskFullException;
import io.tidelog.disk.WouldBlockException;
import io.tidelog.record.InvalidBatchException;
import io.tidelog.storage.epoch.EpochEnd;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.heal.LogLosses;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.log.FencedLogException;
import io.tidelog.storage.log.LogClosedException;
import io.tidelog.storage.log.NoRoomException;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.log.RemoteEnd;
import io.tidelog.storage.loss.LossState.End;
import io.tidelog.storage.replica.CompactedCopy;
import io.tidelog.storage.replica.LogReplica;
import io.tidelog.storage.scan.CorruptLogException;
import io.tidelog.storage.view.LogChangedException;
import io.tidelog.storage.view.LogView;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A follower of a partition in one leader epoch: decides what to fetch, and applies the responses
 * to the log. It has no network code. One thread at a time calls it: a fetcher, or for the steps
 * that may sync, a job of the log. {@link #begin}, {@link #close}, {@link #setInIsr}, {@link #lag}
 * and {@link #isOutOfSpace} may be called from any thread.
 *
 * <p>The leader assumes that a follower has everything below its fetch offset. So a follower does
 * not fetch past a lost range that the leader could supply, and with fsync durability its fetch
 * offset covers only what it has synced. The healer restores the range.
 */
public final class Follower {
  private static final Logger LOG = LoggerFactory.getLogger(Follower.class);

  private final PartitionLog log;
  private final int leaderEpoch;

  /** What {@link #fetchOffset} returned, until the log is changed; then -1. */
  private long requestedOffset = -1;

  /**
   * How far the leader has shown that it can read the offsets of a stale compacted log, or -1 if
   * the log is not stale. The log may have their last valid copy, so it is deleted only afterwards.
   */
  private long checkedTo = -1;

  /**
   * Where the log has diverged, if it cannot be truncated there. It is then checked up to that
   * offset and deleted, like a stale one.
   */
  private OptionalLong divergedAt = OptionalLong.empty();

  /**
   * The offsets that the leader counts to an earlier epoch than this log did, until a response
   * shows whether it has a batch there. A replica never learns an epoch whose batches were all
   * compacted before it copied them, so a gap there is no sign of another history.
   *
   * <p>The invariant: the loss is on record before the truncation, and only that gap withdraws it.
   */
  private Optional<OffsetRange> disputed = Optional.empty();

  /** Whether the log has reached the leader's end, which {@link #sync} has yet to record. */
  private boolean hasFoundEnd;

  /**
   * The highest offset that it has fetched, or has asked about; -1 at first. It asks only about a
   * later tail, because a question does not withdraw what an earlier fetch has claimed.
   */
  private long claimedTo = -1;

  private String problem;
  private volatile long leaderHighWatermark = -1;
  private volatile boolean isInIsr;
  private volatile boolean isOutOfSpace;
  private volatile String stallReason;
  private volatile boolean isClosed;

  /** What the fetcher does next for this partition. */
  public enum Next {
    FETCH,
    /** Fetch again after replica.fetch.backoff.ms; {@link #problem} says why. */
    BACK_OFF,
    /** Ask the leader for its earliest and latest offsets, and call {@link #onLeaderOffsets}. */
    LIST_OFFSETS,
    /** Find the remote segment before the leader's local log, and call {@link #onRemoteEnd}. */
    ASK_REMOTE,
    /** The leader epoch has ended. */
    STOP
  }

  private Follower(PartitionLog log, int leaderEpoch) {
    this.log = log;
    this.leaderEpoch = leaderEpoch;
  }

  /**
   * Makes a replica a follower in a leader epoch.
   *
   * @throws FencedLogException the replica has led in this epoch or has seen a later one
   */
  public static Follower begin(PartitionLog log, int leaderEpoch) {
    LogReplica.of(log).becomeFollower(leaderEpoch);
    return new Follower(log, leaderEpoch);
  }

  public PartitionLog log() {
    return log;
  }

  public int leaderEpoch() {
    return leaderEpoch;
  }

  /** Sets what the metadata says. */
  public void setInIsr(boolean isMember) {
    if (isInIsr != isMember) {
      isInIsr = isMember;
      log.notifyListeners();
    }
  }

  /**
   * Whether its position can change only by a response, or with a call of the log's listeners. A
   * corrupt range that is found later then holds committed offsets, for which it does not go back.
   */
  public boolean isAtRest() {
    LogView view = log.view();
    return isInIsr
        && view.highWatermark() == view.end()
        && position() == view.end()
        && LogHealing.of(log).ranges().isEmpty()
        && !log.logStart().hasPlan();
  }

  public boolean isClosed() {
    return isClosed;
  }

  // ---- The request

  /** The offset to fetch. It can change without a response, when a read finds a corrupt range. */
  public long fetchOffset() {
    requestedOffset = wantedOffset();
    if (requestedOffset != BEYOND_ANY_LOG) {
      claimedTo = Math.max(claimedTo, requestedOffset);
    }
    return requestedOffset;
  }

  /**
   * A fetch at the start of a lost tail could admit this replica before it has dropped the tail.
   */
  private long wantedOffset() {
    long position = position();
    boolean asks = !isInIsr && position > claimedTo && hasLostUncommittedTail(position);
    return asks ? BEYOND_ANY_LOG : position;
  }

  /** The offset from which it needs the leader's records. */
  public long position() {
    OffsetRange awaited = awaitedRange();
    long end = Math.min(unchecked(), log.syncs().durableEnd());
    return awaited == null ? end : Math.min(awaited.start(), end);
  }

  private long unchecked() {
    return checkedTo < 0 ? Long.MAX_VALUE : Math.max(checkedTo, log.view().start());
  }

  private boolean isChecking() {
    return position() == unchecked() && unchecked() < log.view().end();
  }

  /**
   * The first lost range that this replica must not claim, or null. It may claim what the leader
   * lacks too. A member of the ISR is already counted for the committed offsets, and would hold up
   * producers if it stopped for them.
   */
  private OffsetRange awaitedRange() {
    List<OffsetRange> ranges = LogHealing.of(log).ranges();
    for (int i = 0; i < ranges.size(); i++) {
      OffsetRange range = ranges.get(i);
      LogHealing.Search search = LogHealing.of(log).search();
      boolean isCounted = isInIsr && range.end() <= log.view().highWatermark();
      if (!isCounted && !(search.leaderEpoch() == leaderEpoch && search.covers(range))) {
        return range;
      }
    }
    return null;
  }

  /**
   * The leader epoch of the record before {@link #fetchOffset}; -1 if there is none. An epoch in
   * which this replica led and wrote nothing does not count: no truncation could remove it.
   */
  public int lastFetchedEpoch() {
    long wanted = requestedOffset >= 0 ? requestedOffset : wantedOffset();
    long offset = wanted == BEYOND_ANY_LOG ? log.view().end() : wanted;
    return offset > log.view().start() ? log.epochAt(offset - 1) : -1;
  }

  public long logStartOffset() {
    return log.view().start();
  }

  /** Whether {@link #sync} must come before the next fetch. */
  public boolean mustSync() {
    return log.syncs().awaitsSync() || log.syncs().isFlushDue() || hasFoundEnd || mustSaveStart();
  }

  /** It may have missed a DeleteRecords, and is about to be electable. */
  private boolean mustSaveStart() {
    return !isInIsr && log.logStart().hasPlan();
  }

  /**
   * Makes durable what the next fetch will claim. Call it after all partitions of a response, so
   * that they share a write of the checkpoint.
   */
  public Next sync() throws IOException {
    return run(() -> {
      boolean isAtEnd = hasFoundEnd;
      hasFoundEnd = false;
      if (log.syncs().awaitsSync()) {
        log.syncs().syncRecordsHere();
      }
      log.flushIfDue();
      if (isAtEnd) {
        LogHealing.of(log).endIsKnown();
      }
      if (mustSaveStart()) {
        log.logStart().applyPlan();
      }
      return Next.FETCH;
    });
  }

  // ---- The response

  /**
   * Applies the leader's response for this partition.
   *
   * @param fetchOffset the offset in the request
   * @throws IOException the disk has failed
   */
  public Next onFetch(long fetchOffset, FetchResponseData.PartitionData response)
      throws IOException {
    return onFetch(fetchOffset, response, true);
  }

  /**
   * Like {@link #onFetch}, for a response that needs no sync: plain records, or an error. A
   * response that leads to {@link Next#LIST_OFFSETS} or {@link Next#ASK_REMOTE} is rejected once at
   * most.
   *
   * @throws WouldBlockException for any other response; nothing was changed
   */
  public Next tryOnFetch(long fetchOffset, FetchResponseData.PartitionData response)
      throws IOException {
    boolean maySync =
        switch (Errors.forCode(response.errorCode())) {
          case NONE ->
              checkedTo >= 0
                  || disputed.isPresent()
                  || isOutOfSpace
                  || fetchOffset != log.view().end()
                  || response.divergingEpoch().epoch() >= 0
                  || LogReplica.of(log).isBusy();
          case CORRUPT_MESSAGE -> true;
          default -> false;
        };
    if (maySync || LogHealing.of(log).hasOpenEnd()) {
      throw new WouldBlockException();
    }
    return onFetch(fetchOffset, response, false);
  }

  private Next onFetch(long fetchOffset, FetchResponseData.PartitionData response, boolean mayBlock)
      throws IOException {
    try {
      return run(() -> apply(fetchOffset, response, mayBlock));
    } catch (CorruptLogException e) {
      if (log.isClosed() || LogHealing.of(log).ranges().isEmpty()) {
        throw e;
      }
      return backOff(e.getMessage()); // The corrupt range is known now.
    }
  }

  private Next apply(long fetchOffset, FetchResponseData.PartitionData response, boolean mayBlock)
      throws IOException {
    if (log.syncs().awaitsSync() || fetchOffset != wantedOffset()) {
      return Next.FETCH;
    }
    Errors error = Errors.forCode(response.errorCode());
    boolean isFromLeader =
        error == Errors.NONE
            || error == Errors.CORRUPT_MESSAGE
            || error == Errors.OFFSET_OUT_OF_RANGE
            || error == Errors.OFFSET_MOVED_TO_TIERED_STORAGE;
    if (isFromLeader && LogHealing.of(log).hasOpenEnd()) {
      dropOpenEnd();
      if (fetchOffset != wantedOffset()) {
        return Next.FETCH;
      }
    }
    if (isFromLeader && fetchOffset == BEYOND_ANY_LOG) {
      claimedTo = position();
      return leaderLacksTail(response) ? dropTail() : Next.FETCH;
    }
    if (error != Errors.NONE) {
      return onError(error, LostRangeTag.of(response));
    }
    if (response.divergingEpoch().epoch() >= 0) {
      return onDivergence(response.divergingEpoch());
    }
    leaderHighWatermark = response.highWatermark();
    ByteBuffer records =
        response.records() instanceof MemoryRecords memory ? memory.buffer() : null;
    if (records != null && disputed.isPresent()) {
      settleDispute(disputed.get(), fetchOffset, records);
    }
    if (isChecking()) {
      if (records != null && records.hasRemaining()) {
        checkedTo = Math.max(fetchOffset, CompactedCopy.validEnd(records));
        return checkedTo > fetchOffset
            ? afterCheck(LostRangeTag.of(response) != null)
            : noBatchAt(fetchOffset);
      }
      return Next.FETCH;
    }
    if (fetchOffset != log.view().end()) {
      return hasLostUncommittedTail(fetchOffset)
          ? dropTail()
          : backOff("it waits until its own lost offsets are restored");
    }
    if (records != null && records.hasRemaining()) {
      boolean isChecked = checkedTo >= 0;
      checkedTo = -1;
      boolean isInSync = isInIsr && fetchOffset >= response.highWatermark();
      CompactedCopy.Source leader = ExpiryTag.sourceOf(response, leaderEpoch);
      if (LogReplica.of(log).compactedCopy().isStale(records, isInSync, leader)) {
        if (LostRangeTag.of(response) != null) {
          return backOff("its log is stale, but may have offsets that the leader has lost");
        }
        if (isChecked) {
          return copyAgain(response.logStartOffset());
        }
        checkedTo = Math.max(0, response.logStartOffset());
        return Next.FETCH;
      }
      if (divergedBelow(response.logStartOffset(), records)) {
        if (!mayBlock) {
          throw new WouldBlockException();
        }
        return restartAt(response.logStartOffset(), "the leader's first batch overlaps it");
      }
      if (isOutOfSpace) {
        LogReplica.of(log).compactedCopy().forgetRestarts();
        followStart(response.logStartOffset()); // That may free the space.
      }
      LogReplica.of(log).compactedCopy().willCopy(leader, mayBlock);
      LogReplica.of(log).appendAsFollower(leaderEpoch, records, mayBlock);
      if (log.view().end() == fetchOffset) {
        return noBatchAt(fetchOffset);
      }
    }
    isOutOfSpace = false;
    if (log.view().end() >= response.highWatermark()) {
      if (isInIsr) {
        LogReplica.of(log).compactedCopy().forgetRestarts();
      }
      // A new leader's high watermark may be below records that are committed.
      hasFoundEnd =
          LogHealing.of(log).end() != End.KNOWN && (isInIsr || log.latestEpoch() == leaderEpoch);
    }
    LogReplica.of(log).raiseHighWatermark(leaderEpoch, response.highWatermark());
    log.logStart().plan(Math.min(response.logStartOffset(), log.view().highWatermark()));
    return Next.FETCH;
  }

  /**
   * Such a follower can join the ISR. But the leader may never have had those records, so if it
   * were elected, it would wait for them until an operator gives them up.
   */
  private boolean hasLostUncommittedTail(long fetchOffset) {
    OffsetRange tail = LogHealing.of(log).rangeAfter(log.view().end() - 1);
    return tail != null
        && tail.start() == fetchOffset
        && !isChecking()
        && fetchOffset >= Math.max(leaderHighWatermark, log.view().highWatermark());
  }

  /** The high watermark counts too, because the epoch of a lost tail can be a guess. */
  private boolean leaderLacksTail(FetchResponseData.PartitionData response) {
    FetchResponseData.EpochEndOffset leaders = response.divergingEpoch();
    long reached = Math.max(leaders.endOffset(), response.highWatermark());
    return leaders.epoch() >= 0 && reached <= position();
  }

  private Next dropTail() throws IOException {
    LogHealing.of(log).doubtEnd();
    dropOpenEnd();
    return Next.FETCH;
  }

  private Next noBatchAt(long offset) {
    return backOff("the leader sent no complete batch at offset " + offset);
  }

  /**
   * The leader knows where the log ends. Until it leads, it may need this replica's evidence for
   * that. If this replica is elected before it has caught up, it asks the others again.
   *
   * <p>The invariant: only unreadable offsets are truncated, and only after the log has recorded
   * that its end is unknown.
   */
  private void dropOpenEnd() throws IOException {
    if (!LogHealing.of(log).isEndUnknown()) {
      throw new IllegalStateException(log.topicPartition() + " would forget that it lost its end");
    }
    OffsetRange tail = LogHealing.of(log).rangeAfter(log.view().end() - 1);
    if (tail != null) {
      LOG.info("{}: {} are missing, and are fetched again", log.topicPartition(), tail.describe());
      LogReplica.of(log).truncateAsFollower(leaderEpoch, tail.start());
    }
    LogHealing.of(log).closeEnd();
  }

  /**
   * The leader has no epochs below its log start offset, so it cannot report a divergence there.
   * The logs have diverged if this one ends at that offset and the leader's first batch begins
   * before it.
   */
  private boolean divergedBelow(long leaderStart, ByteBuffer records) {
    LogView view = log.view();
    return view.end() == leaderStart
        && view.start() < view.end()
        && records.remaining() >= Long.BYTES
        && records.getLong(records.position()) < leaderStart;
  }

  /** Only for a log that has no record from the leader's log start offset on. */
  private Next restartAt(long leaderStart, String reason) throws IOException {
    LOG.info(
        "{}: restarting the log at offset {}, where the leader's begins; it ended at {}, and {}",
        log.topicPartition(),
        leaderStart,
        log.view().end(),
        reason);
    LogReplica.of(log).restartAt(leaderEpoch, leaderStart);
    divergedAt = OptionalLong.empty();
    return Next.FETCH;
  }

  private Next copyAgain(long leaderStart) throws IOException {
    LOG.warn(
        "{} ends at offset {}, and the leader may have removed later tombstones and markers (delete.retention.ms). The log is deleted and copied again.",
        log.topicPartition(),
        log.view().end());
    LogReplica.of(log).restartAt(leaderEpoch, Math.max(0, leaderStart));
    LogReplica.of(log).compactedCopy().restarted();
    return Next.FETCH;
  }

  /**
   * @param lacking null unless the leader lets this replica continue after offsets that it has lost
   */
  private Next onError(Errors error, LostRangeTag lacking) throws IOException {
    if (error == Errors.OFFSET_OUT_OF_RANGE) {
      return Next.LIST_OFFSETS;
    }
    if (error == Errors.OFFSET_MOVED_TO_TIERED_STORAGE) {
      return Next.ASK_REMOTE;
    }
    if (error == Errors.CORRUPT_MESSAGE
        && lacking != null
        && isChecking()
        && lacking.end() > position()) {
      checkedTo = lacking.end();
      return afterCheck(false);
    }
    long end = log.view().end();
    if (error == Errors.CORRUPT_MESSAGE
        && lacking != null
        && position() == end
        && lacking.end() > end) {
      LOG.warn(
          "{}: the leader has lost {}. This replica continues after them, and records them as missing.",
          log.topicPartition(),
          new OffsetRange(end, lacking.end()).describe());
      LogReplica.of(log).skipLostAsFollower(leaderEpoch, lacking.leaderEpoch(), lacking.end());
      return Next.FETCH;
    }
    return backOff("the leader responded with " + error.name());
  }

  /** The logs agree at most up to where the first of them ends the epoch that the leader names. */
  private Next onDivergence(FetchResponseData.EpochEndOffset leaders) throws IOException {
    EpochEnd own = log.endOfEpoch(leaders.epoch());
    long offset =
        own.endOffset() < 0 ? leaders.endOffset() : Math.min(own.endOffset(), leaders.endOffset());
    if (offset < 0 || offset >= log.view().end()) {
      return backOff(
          "the leader reports a divergence at offset %d, but the log ends at %d"
              .formatted(offset, log.view().end()));
    }
    if (offset < leaders.endOffset()) {
      disputed =
          LogLosses.of(log).hasRestarted() || log.view().highWatermark() > leaders.endOffset()
              ? Optional.empty()
              : Optional.of(new OffsetRange(offset, leaders.endOffset()));
      LogLosses.of(log)
          .willReplaceFrom(offset); // Records of an earlier epoch return in their place.
    }
    return truncate(
        offset, "the leader ends epoch " + leaders.epoch() + " at " + leaders.endOffset());
  }

  private void settleDispute(OffsetRange range, long fetchOffset, ByteBuffer records)
      throws IOException {
    OptionalLong next = CompactedCopy.batchFrom(range.start(), records);
    if (next.isEmpty()) {
      return;
    }
    if (fetchOffset <= range.start() && next.getAsLong() >= range.end()) {
      LogLosses.of(log).wasNotReplaced(range);
    }
    disputed = Optional.empty();
  }

  private void followStart(long leaderStart) throws IOException {
    LogView view = log.view();
    long start = Math.min(leaderStart, view.highWatermark());
    if (start > view.start()) {
      log.advanceStart(start);
    }
  }

  /**
   * Continues after {@link Next#LIST_OFFSETS}.
   *
   * @param leaderStart the leader's log start offset
   * @param leaderEnd its log end offset
   */
  public Next onLeaderOffsets(long leaderStart, long leaderEnd) throws IOException {
    return run(() -> reposition(leaderStart, leaderEnd));
  }

  private Next reposition(long leaderStart, long leaderEnd) throws IOException {
    long position = position();
    if (leaderStart < 0 || leaderEnd < 0) {
      return backOff("the leader did not report its offsets");
    }
    if (leaderEnd < position) {
      return truncate(leaderEnd, "the leader's log ends there");
    } else if (leaderStart >= log.view().end() && leaderStart > position) {
      return restartAt(leaderStart, "the leader has deleted the next records");
    } else if (leaderStart > position) { // The leader has deleted the lost range.
      LogReplica.of(log).raiseHighWatermark(leaderEpoch, leaderStart);
      followStart(leaderStart);
    } else {
      return backOff(
          "the leader has offsets %d to %d, but sent nothing for offset %d in epoch %d"
              .formatted(leaderStart, leaderEnd, position, lastFetchedEpoch()));
    }
    return afterCheck(false);
  }

  /** Continues after {@link Next#ASK_REMOTE}. */
  public Next onRemoteEnd(long leaderStart, RemoteEnd remote) throws IOException {
    return run(() -> {
      long last = remote.offset() - 1;
      int epoch = remote.epochs().get(remote.epochs().size() - 1).epoch();
      if (log.view().end() > last && log.epochAt(last) == epoch) {
        // The controller may count on its later records.
        return backOff("it waits until its own lost offsets are restored");
      }
      LOG.info(
          "{}: continuing at offset {}, after a remote segment; the log ended at {}",
          log.topicPartition(),
          remote.offset(),
          log.view().end());
      LogReplica.of(log).restartAfter(leaderEpoch, leaderStart, remote);
      return Next.FETCH;
    });
  }

  /**
   * Deletes a diverged log that has been checked. No fetch reaches the divergence, or the leader
   * could take this replica for caught up.
   *
   * @param leaderLacksOffsets whether the leader has yet to ask this replica for a lost range
   */
  private Next afterCheck(boolean leaderLacksOffsets) throws IOException {
    if (divergedAt.isEmpty() || unchecked() < divergedAt.getAsLong()) {
      return Next.FETCH;
    }
    if ((leaderLacksOffsets || isInIsr) && log.view().start() < divergedAt.getAsLong()) {
      checkedTo = 0;
      return backOff("its log has diverged, but may have offsets that the leader needs");
    }
    LOG.warn(
        "{}: the partition has lost its committed records from offset {} on, and compaction has removed earlier ones in their favor. The log is deleted and copied again.",
        log.topicPartition(),
        divergedAt.getAsLong());
    LogReplica.of(log).restartAt(leaderEpoch, Math.min(log.view().start(), divergedAt.getAsLong()));
    divergedAt = OptionalLong.empty();
    checkedTo = -1;
    return Next.FETCH;
  }

  private Next truncate(long offset, String reason) throws IOException {
    if (LogReplica.of(log).compactedCopy().dependsOn(offset)) {
      divergedAt = OptionalLong.of(offset);
      checkedTo = 0;
      return Next.FETCH;
    }
    divergedAt = OptionalLong.empty();
    LogView before = log.view();
    LogReplica.of(log).truncateAsFollower(leaderEpoch, offset);
    String line =
        "%s: truncated from offset %d to %d (high watermark %d), because %s"
            .formatted(
                log.topicPartition(),
                before.end(),
                log.view().end(),
                before.highWatermark(),
                reason);
    if (log.view().end() < before.highWatermark()) {
      LOG.warn("{}. The truncated records include committed ones.", line);
    } else {
      LOG.info("{}", line);
    }
    return Next.FETCH;
  }

  private Next backOff(String reason) {
    problem = reason;
    return Next.BACK_OFF;
  }

  /** Work on the log. */
  @FunctionalInterface
  private interface Step {
    Next run() throws IOException;
  }

  private Next run(Step step) throws IOException {
    try {
      problem = null;
      requestedOffset = -1;
      return isClosed ? Next.STOP : step.run();
    } catch (FencedLogException | LogClosedException ended) {
      return Next.STOP;
    } catch (InvalidBatchException | NoRoomException | DiskFullException | LogChangedException e) {
      isOutOfSpace |= e instanceof NoRoomException || e instanceof DiskFullException;
      log.markChanged();
      return log.isClosed() ? Next.STOP : backOff(e.getMessage());
    }
  }

  /** Why the last result was {@link Next#BACK_OFF}; otherwise null. */
  public String problem() {
    return problem;
  }

  /** Why fetches keep failing; null while they work. Any thread may ask. */
  public String stallReason() {
    return stallReason;
  }

  public void setStallReason(String reason) {
    stallReason = reason;
  }

  /** Whether a write has failed on a full disk, and no append has succeeded since. */
  public boolean isOutOfSpace() {
    return isOutOfSpace;
  }

  /** How far the log ends below the leader's high watermark; -1 before the first response. */
  public long lag() {
    long highWatermark = leaderHighWatermark;
    return highWatermark < 0 ? -1 : Math.max(0, highWatermark - log.view().end());
  }

  /** Whether it is outside the ISR, and not known to have caught up. Any thread may ask. */
  public boolean isCatchingUp() {
    return !isInIsr && lag() != 0;
  }

  /** Ends the role. Responses that are still under way change nothing. */
  public void close() {
    isClosed = true;
    LogReplica.of(log).resign(leaderEpoch);
  }
}
